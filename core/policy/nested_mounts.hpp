// Would the halt of a package take a file system away from another package?
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::policy {

// Returns a package that has a file system inside one of this active package, and does not halt before it. Or empty.
[[nodiscard]] std::string package_mounted_inside(const cluster::state& state, const std::string& package);

// The refusal of a move of the active package, or empty.
[[nodiscard]] std::string against_ending_inner_mount(const cluster::state& state, const std::string& package);

// The same for a halt. It is not refused if the inner package could not be halted first.
[[nodiscard]] std::string against_halting_outer_mount(const cluster::state& state, const std::string& package);

}  // namespace mainstay::policy
