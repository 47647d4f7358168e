// Keeps the heartbeat port from other users while no daemon has it, as in a reload or an upgrade. A server that may
// bind low ports could take it in that moment, and the node would hear nobody.
#pragma once

#include <cstdint>
#include <vector>

#include "guard/unique_fd.hpp"

namespace mainstay::guard {

// Binds the UDP port on all addresses, with sockets that receive nothing. Only our own user can still bind it, with
// SO_REUSEPORT. A port that is taken already is left out; the heartbeat link reports that.
// It also reserves machine::spare_port, for fencing devices and arbitrators.
[[nodiscard]] std::vector<unique_fd> reserve_port(std::uint16_t port);

}  // namespace mainstay::guard
