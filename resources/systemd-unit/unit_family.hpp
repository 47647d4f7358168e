// What belongs to a unit, beside its main process: other units, and processes that its stop leaves behind.
#pragma once

#include <string>
#include <vector>

#include "unit_manager.hpp"

namespace mainstay::systemd_unit {

// The unit itself is the last. Before it come those that `systemctl stop` would end with it, and the sockets and timers
// that would start one of them again.
[[nodiscard]] std::vector<std::string> units_to_stop(unit_manager& systemd, const std::string& unit);

// The units that start and stop with it. Debian's postgresql.service has nothing else.
[[nodiscard]] std::vector<std::string> parts_of(unit_manager& systemd, const std::string& unit);

// KillMode=process leaves children alive. False if they survive SIGKILL.
[[nodiscard]] bool end_leftovers(unit_manager& systemd, const std::string& unit);

}  // namespace mainstay::systemd_unit
