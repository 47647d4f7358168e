// A service or a subnet that is added to a running package counts at once. If the node lacks it, the package would
// fail.
#pragma once

#include <vector>

#include "cluster/state.hpp"
#include "model/rules/programs.hpp"

namespace mainstay::runtime {

// Makes such a program required on the nodes that run the package, unless a new script may bring it.
void require_added_services(const cluster::state& now, std::vector<named_program>& programs);

// The subnets that running packages would begin to monitor, to be looked for on the nodes that run them.
[[nodiscard]] std::vector<named_program> added_subnets(const cluster::state& now, const configuration& wanted);

}  // namespace mainstay::runtime
