// The lease of this node may end, and the node is reset unless its packages are down soon after that. This kills the
// servers of a stop that would come too late. It waits for that moment in a thread of its own, as long as it exists.
#pragma once

#include <string>
#include <thread>

namespace mainstay::systemd_unit {

[[nodiscard]] std::jthread hurry_when_late(std::string unit);

}  // namespace mainstay::systemd_unit
