// While upsd is down, any user of this machine can take its port and report an empty battery.
#pragma once

#include <string>

namespace mainstay::ups_nut {

// Why the other end of this connection is not believed. Empty if it is, or if it is on another machine.
[[nodiscard]] std::string against_listener(int socket);

}  // namespace mainstay::ups_nut
