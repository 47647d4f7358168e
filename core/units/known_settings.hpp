// Which settings of a unit give no user a right of root's? systemd has hundreds, and each version adds some. A list of
// the dangerous ones would never be complete, so this lists the others.
#pragma once

#include <string>

#include "units/settings.hpp"

namespace mainstay::units {

// Returns the first setting in these lines of a unit's file that is neither harmless nor judged by `rights`, such as
// "SupplementaryGroups=". Returns an empty text if there is none.
[[nodiscard]] std::string first_unknown_setting(const word_list& lines, bool runs_as_root);

}  // namespace mainstay::units
