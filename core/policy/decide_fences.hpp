// Decides which node is fenced now, and which node asks the devices.
#pragma once

#include "policy/decide.hpp"

namespace mainstay::policy {

void decide_fences(const cluster::state& state, const view& seen, outcome& out);

}  // namespace mainstay::policy
