// Could a change of the configuration make a server run twice? Former parts end only some time after the change.
#pragma once

#include "cluster/state.hpp"
#include "model/problem.hpp"

namespace mainstay::runtime {

// Returns an error for each script or command that one change takes from an active package and gives to another one.
// Also for a script that goes together with a variable. Warns of a new service while one of another package is still
// ending.
[[nodiscard]] problems against_handing_over(const cluster::state& now, const configuration& wanted);

// A node looks for the stray parts of only those packages that it may run.
[[nodiscard]] problems about_strays_left_behind(const cluster::state& now, const configuration& wanted);

// Refuses a new service_cmd that ends with &. Warns of one that another package has already.
[[nodiscard]] problems about_new_commands(const configuration& in_force, const configuration& wanted);

}  // namespace mainstay::runtime
