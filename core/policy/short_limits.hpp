// Did the last start or halt of a package take longer than its time limit allows now?
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::policy {

// Both return a sentence about the instance, or empty.
[[nodiscard]] std::string start_limit_too_short(const cluster::state& state, const std::string& instance);
[[nodiscard]] std::string halt_limit_too_short(const cluster::state& state, const std::string& instance);

}  // namespace mainstay::policy
