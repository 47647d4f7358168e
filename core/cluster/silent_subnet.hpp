// A switch port may pass nothing while its link looks up. A heartbeat link in the same subnet shows that.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// Returns a heartbeat link that is down on `node`, and that shares its subnet with an address of the package; or empty.
// Only the heartbeat port may be blocked. So the package may still start there, but other nodes come first.
[[nodiscard]] std::string silent_link_of(const state& current, const package_config& package, node_id node);

}  // namespace mainstay::cluster
