// When a switch restarts, all nodes lose their subnet. No node could serve the clients, so a halt would only add the
// restart of the servers to the outage. Serviceguard halts such packages; here they stay where they run.
#pragma once

#include <string>
#include <vector>

#include "cluster/state.hpp"

namespace mainstay::policy {

// The ports of a switch come back one after the other. A package waits so long for its own.
inline constexpr duration ports_return_within{10'000'000};
// Nodes that lose a subnet together report that within this time, if all of them run packages.
inline constexpr duration reports_differ{500'000};

[[nodiscard]] bool is_subnet_down_on(const cluster::state& state, node_id node, const std::string& subnet);
[[nodiscard]] bool has_another_node_the_subnet(const cluster::state& state, node_id node, const std::string& subnet);
// Other nodes seem to have the subnet, but none of them would report its loss at once.
[[nodiscard]] bool may_be_out_everywhere(const cluster::state& state, node_id node, const std::string& subnet);

// The subnets that a running or starting package lacks on its node, if it may wait for all of them. It waits only for a
// subnet of its own ip_address lines.
[[nodiscard]] std::vector<std::string> awaited_subnets(const cluster::state& state, const package_config& package);
// True if another node might start the active package. Other packages are not considered.
[[nodiscard]] bool has_a_way_out(const cluster::state& state, const package_config& package);

}  // namespace mainstay::policy
