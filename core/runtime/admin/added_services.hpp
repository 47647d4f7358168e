// A service that is added to a running package starts at once. Without its program it would take the package down.
#pragma once

#include <vector>

#include "cluster/state.hpp"
#include "model/rules/programs.hpp"

namespace mainstay::runtime {

// Makes such a program required on the nodes that run the package, unless a new script may bring it.
void require_added_services(const cluster::state& now, std::vector<named_program>& programs);

}  // namespace mainstay::runtime
