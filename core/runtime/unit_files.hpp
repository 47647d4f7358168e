// Is a unit of systemd installed on this machine, and is it enabled at boot? Read from systemd's folders.
#pragma once

#include <string>

#include "model/rules/programs.hpp"

namespace mainstay::runtime {

[[nodiscard]] program_seen look_at_unit(const std::string& unit);

}  // namespace mainstay::runtime
