// Chooses the receivers of beats. In a small cluster each node beats to all others. In a large one that would cost the
// square of its size. Learners need not hear each other: a node is lost when the leader and a majority of the voters
// don't hear it. So voters beat to all, and a learner beats only to the voters and the leader.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/turn.hpp"

namespace mainstay::node {

[[nodiscard]] bool is_large(const view& now);
[[nodiscard]] bool beat_to_each_other(const view& now, node_id one, node_id other);

// The nodes that get this node's beats; nothing = all.
[[nodiscard]] std::optional<std::vector<std::string>> audience_of(const view& now);

// This node hears `other`. Or the two don't beat to each other, and a voter says that it hears `other`.
[[nodiscard]] bool seems_there(const view& now, node_id other);

}  // namespace mainstay::node
