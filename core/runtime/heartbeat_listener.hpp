// Does a cluster send heartbeats to this machine, while no daemon runs here?
#pragma once

#include <string>
#include <vector>

namespace mainstay::runtime {

// Listens for about a second on this UDP port. Returns the address of a machine that sends from the same port, or
// empty.
[[nodiscard]] std::string sender_of_heartbeats(const std::vector<std::string>& addresses, unsigned port);

}  // namespace mainstay::runtime
