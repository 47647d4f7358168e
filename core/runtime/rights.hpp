// The daemon runs as root and reads data from networks, so it keeps only the rights that it uses.
#pragma once

#include "base/result.hpp"

namespace mainstay::runtime {

// This applies to the calling thread, to the threads that it starts later, and to every program that they run.
result<void> keep_needed_rights();

// False if the option hidepid of /proc hides the processes of root from this one.
[[nodiscard]] bool sees_all_processes();

}  // namespace mainstay::runtime
