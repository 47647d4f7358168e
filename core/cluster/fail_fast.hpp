// Says which failures reset a node (SG 4.9). The node and the forecast both ask here.
#pragma once

#include "cluster/log/commands.hpp"
#include "model/config_package.hpp"

namespace mainstay::cluster {

// True with node_fail_fast_enabled if the failure may leave something that nobody can end. Never in maintenance (SG
// 7.2).
[[nodiscard]] bool resets_node(const package_config& package, bool maintained, report how);

// The package's failover_limit; 0 = none. A multi-node package that fails fast has a fixed one for each node. Else one
// typo would reset all nodes again and again.
[[nodiscard]] std::uint32_t failovers_allowed(const package_config& package);

}  // namespace mainstay::cluster
