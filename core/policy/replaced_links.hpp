// Decides when to undo a change of the heartbeat links because some nodes can't reach each other over the new ones
// (D15).
#pragma once

#include <optional>

#include "policy/decide.hpp"

namespace mainstay::policy {

// Returns nothing if there is still time, or no change to undo. `look_again` is set to when the answer may change.
[[nodiscard]] std::optional<cluster::links_back> take_links_back(const cluster::state& state, const view& seen,
                                                                 time_point& look_again);

}  // namespace mainstay::policy
