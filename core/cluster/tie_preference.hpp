// Says which half of the voters need not wait in a tie (R3). The nodes and the forecast of a split both ask here.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cluster/state.hpp"
#include "consensus/types.hpp"

namespace mainstay::cluster {

// A half of halted nodes comes last, because it would run nothing afterwards. Else the half that runs more package
// weight is preferred, then the half with the lowest node number. Both lists are ascending and have no node in common.
[[nodiscard]] bool preferred_in_tie(const state& now, const std::vector<node_id>& half,
                                    const std::vector<node_id>& silent);

// Clients could not reach an active package on that node: its cable is pulled, or its switch is dead. `down`: the
// monitored subnets that the node has lost.
[[nodiscard]] bool serves_nobody(const state& now, const std::string& node, const std::set<std::string>& down);
// The same, by the subnets that the log has as down.
[[nodiscard]] bool has_said_it_serves_nobody(const state& now, node_id node);

// How long a half waits before it breaks a tie. The preferred half goes first, then the other half. A single node that
// serves nobody comes after both. Each has `turn` for its try.
[[nodiscard]] duration wait_in_tie(const state& now, consensus::tie_break kind, bool is_preferred, bool comes_last,
                                   duration turn);

}  // namespace mainstay::cluster
