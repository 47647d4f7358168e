// Is a unit of systemd installed on this machine, and is it enabled at boot? Read from systemd's folders.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "model/rules/programs.hpp"

namespace mainstay::runtime {

// `family` has the parts that systemd has named. The files may not show all of them.
[[nodiscard]] program_seen look_at_unit(const std::string& unit, std::set<std::string> family = {});
// The real name of the unit, and the units that start and stop with it.
[[nodiscard]] std::set<std::string> family_of_unit(const std::string& unit);
// This number changes when a unit is installed, and at each `systemctl daemon-reload`.
[[nodiscard]] std::int64_t last_change_of_units();
[[nodiscard]] bool is_active_and_disabled(const std::string& unit);
// The first file below /etc, /run or /usr/local that systemd reads and a user may change, or nothing.
[[nodiscard]] std::string any_unit_of_a_user();

}  // namespace mainstay::runtime
