// Tells what a new configuration would do to running packages, before it is applied. No decision depends on this.
#pragma once

#include <string>
#include <vector>

#include "cluster/state.hpp"
#include "model/config.hpp"
#include "model/problem.hpp"

namespace mainstay::cluster {

// Returns one line for each thing that happens or is put off, in their order: `package web on n1: halts service probe`.
[[nodiscard]] std::vector<std::string> effects_on_packages(const state& now, const configuration& wanted);
// What the administrator has to do by hand after this change.
[[nodiscard]] problems warnings_of_change(const state& now, const configuration& wanted);

}  // namespace mainstay::cluster
