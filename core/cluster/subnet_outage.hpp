// When a switch restarts, all nodes lose their subnet together. No node could serve the clients, so a halt would only
// add the restart of the servers to the outage. Serviceguard halts such packages; here they stay where they run.
#pragma once

#include <functional>
#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// The ports of a switch come back one after the other. A package waits so long for its own.
inline constexpr duration ports_return_within{10'000'000};
// Nodes that lose a subnet together report that within this time, if all of them run packages.
inline constexpr duration reports_differ{500'000};

[[nodiscard]] bool is_subnet_down_on(const state& current, node_id node, const std::string& subnet);
// No node that is up has the subnet, and another one has lost it together with `node`.
[[nodiscard]] bool is_subnet_out_everywhere(const state& current, node_id node, const std::string& subnet);
// That may still turn out to be so, because the nodes that seem to have the subnet would not report its loss at once.
[[nodiscard]] bool may_be_out_everywhere(const state& current, node_id node, const std::string& subnet);

// True if the package runs on `node`, lacks subnets there, and may wait for each of them. It waits only for a subnet of
// its own ip_address lines, and only while `is_out` says so.
[[nodiscard]] bool waits_for_its_subnets(const state& current, const package_config& package, node_id node,
                                         const std::function<bool(const std::string& subnet)>& is_out);

}  // namespace mainstay::cluster
