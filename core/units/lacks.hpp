// Does this machine lack a unit, a program or a file without which a unit can't do its work?
#pragma once

#include <string>

#include "units/settings.hpp"

namespace mainstay::units {

// Returns the first lack, such as "a.timer needs a.service, which is missing", or empty. A unit that is missing itself
// is not reported. Programs below the directories `coming` are not missed, because a mount may bring them. With "/"
// among these, only the system's own directories for programs count.
[[nodiscard]] std::string lack_of(const std::string& unit, word_list coming, const settings_source& settings_of);

}  // namespace mainstay::units
