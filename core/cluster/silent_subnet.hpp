// A switch port may pass nothing while its link looks up. A heartbeat link in the same subnet shows that.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// Returns a heartbeat link that is down on `node`, and that shares its subnet with an address of the package; or empty.
// The addresses of packages that have to run beside it count too.
// Only the heartbeat port may be blocked. So the package may still start there, but other nodes come first.
[[nodiscard]] std::string silent_link_of(const state& current, const package_config& package, node_id node);

// The same, for a package that could stay where it is. Two nodes can't tell at which end a link is broken. So an alarm
// of either one counts for both, unless the other one has reported that a monitored subnet is down.
[[nodiscard]] std::string doubtful_link_of(const state& current, const package_config& package, node_id node);

// An address of the package itself is in the subnet that the link has on that node.
[[nodiscard]] bool has_address_beside(const state& current, const package_config& package, const std::string& link,
                                      node_id node);

[[nodiscard]] bool has_subnet_down(const state& current, const package_config& package, node_id node);

// Returns a package that is meant to run beside this one, and could not follow it to `node` because a monitored subnet
// is down there; or empty.
[[nodiscard]] std::string partner_without_subnet(const state& current, const package_config& package, node_id node);

}  // namespace mainstay::cluster
