// Finds out whether a BMC answers at all. ipmitool needs many seconds for that, and does not say what the network said.
#pragma once

#include <chrono>
#include <string>

namespace mainstay::ipmi {

using clock = std::chrono::steady_clock;

// Returns why no answer came, or an empty text. A host name is not tried, because its lookup has no time limit.
[[nodiscard]] std::string knock(const std::string& host, const std::string& port, clock::time_point deadline);

}  // namespace mainstay::ipmi
