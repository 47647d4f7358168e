// fence_limit: many fences in a short time mean that something else is wrong, so the leader stops fencing for a while.
// An administrator's fence and a tie-break are never held back.
#pragma once

#include <optional>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// How long the leader fences nobody at least; nothing if it may fence. `more`: fences that are not in the log yet.
[[nodiscard]] std::optional<duration> fencing_pause(const state& now, wall_time at, std::size_t more = 0);

}  // namespace mainstay::cluster
