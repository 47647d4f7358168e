// While upsd is down, any user of this machine can take its port and report an empty battery.
#pragma once

#include <chrono>
#include <string>

namespace mainstay::ups_nut {

// Returns why we don't trust the other end of this connection. Empty if we do, or if it is on another machine.
[[nodiscard]] std::string against_listener(int socket, std::chrono::steady_clock::time_point deadline);

}  // namespace mainstay::ups_nut
