// Could a change of the configuration take a running package down, because it can't be tried first?
#pragma once

#include "cluster/state.hpp"
#include "model/problem.hpp"

namespace mainstay::runtime {

// Only a package that runs can try a changed check without harm, so that change is refused in the middle of a move.
// Warns of a new time limit that the last start or halt would have missed.
[[nodiscard]] problems against_untried_settings(const cluster::state& now, const configuration& wanted);

}  // namespace mainstay::runtime
