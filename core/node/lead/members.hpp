// The leader chooses the voters: it takes in learners, proposes the next voter set, and hands the lead on (R7, R8).
#pragma once

#include <set>

#include "node/lead/arbitrators.hpp"

namespace mainstay::node {

[[nodiscard]] bool founders_come(const view& now);
// For a node that leaves, and has nothing active since `quiet_since`.
[[nodiscard]] bool vote_is_awaited(const view& now, time_point quiet_since);
// The leader has only its serial cable left, and this node is at the other end, with a majority on its network.
[[nodiscard]] bool should_relieve_leader(const view& now);
// The leader's part of each turn. Its beats renew leases since `acknowledges_since`. It keeps in `lenders` the nodes
// that have given their vote up for a detach.
void tend_members(turn& now, arbitrators& arbiters, time_point acknowledges_since, std::set<node_id>& lenders);

}  // namespace mainstay::node
