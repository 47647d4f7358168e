// The daemon runs as root, and reads what comes from networks: it keeps only the rights that it uses.
#pragma once

#include "base/result.hpp"

namespace mainstay::runtime {

// For this thread, those that it starts from now on, and every program that they run.
result<void> keep_needed_rights();

}  // namespace mainstay::runtime
