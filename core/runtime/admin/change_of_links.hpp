// What else may change together with the heartbeat links.
#pragma once

#include "cluster/state.hpp"
#include "model/problem.hpp"

namespace mainstay::runtime {

// A change of the heartbeat links may take itself back. Returns an error for what would be lost or wrong then.
[[nodiscard]] problems against_change_beside_links(const cluster::state& now, const configuration& wanted);

}  // namespace mainstay::runtime
