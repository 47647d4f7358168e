// What this node knows besides the log: who is there, who votes, and which devices answer. The status and the forecasts
// start from it. The daemon adds what it knows of the single heartbeat links.
#pragma once

#include "node/node.hpp"
#include "policy/forecast.hpp"
#include "policy/protection.hpp"

namespace mainstay::node {

// True if the node still has the store of this voter. With another store it is not that voter (R7).
[[nodiscard]] bool has_store(const cluster::state& state, const consensus::voter& item);

[[nodiscard]] policy::standing standing_of(const node& core, time_point now, wall_time wall);
[[nodiscard]] policy::outset outset_of(const node& core, time_point now, wall_time wall);

}  // namespace mainstay::node
