// Can the guard tell the processes of all packages apart? A brand has only a short hash of the package's name.
#pragma once

#include "model/rules/check.hpp"

namespace mainstay::runtime {

// An error for two packages with the same brand, or a warning if both are in force already.
[[nodiscard]] problems against_alike_names(const configuration& in_force, const configuration& wanted);

}  // namespace mainstay::runtime
