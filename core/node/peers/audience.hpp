// Chooses the receivers of beats. In a small cluster each node beats to all others. In a large one that would cost the
// square of its size. Learners need not hear each other: a node is lost when the leader and a majority of the voters
// don't hear it. So voters beat to all, and a learner beats only to the voters and the leader.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/turn.hpp"

namespace mainstay::node {

[[nodiscard]] bool is_large(const view& now);
[[nodiscard]] bool beat_to_each_other(const view& now, node_id one, node_id other);

// A beat of one is passed on to the other if the way between them is broken. In a large cluster a learner needs that
// only with the leader.
[[nodiscard]] bool is_worth_relaying(const view& now, node_id one, node_id other);

// Says who gets this beat.
void choose_audience(const view& now, publish_beat& out);

// The learners of a large cluster that nothing waits for: they start or halt no package, fence nobody, and have no
// request on its way.
[[nodiscard]] std::vector<node_id> bystanders(const view& now, const std::function<bool(node_id)>& has_asked);

// This node hears `other`. Or the two don't beat to each other, and a voter says that it hears `other`.
[[nodiscard]] bool seems_there(const view& now, node_id other);

}  // namespace mainstay::node
