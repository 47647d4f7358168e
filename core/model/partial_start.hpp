// An administrator may start only some kinds of the parts of a package (SG 7.2). The manual calls these kinds steps.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "model/parts.hpp"

namespace mainstay {

// The kinds of parts that the package has, in the order of a start.
[[nodiscard]] std::vector<part_kind> steps_of(const package_config& package);

// "volume_group, filesystem"
[[nodiscard]] std::string listed(const std::vector<part_kind>& steps);
// Those of the package that are not among `taken`.
[[nodiscard]] std::vector<part_kind> steps_left_out(const package_config& package, const std::vector<part_kind>& taken);

// Those up to and including `last` (empty = all of them) but for `without`, by name: `address`, or as Serviceguard
// calls the module, sg/package_ip. Errors are sentences: a name that is none, or none of the package's, one that is
// left out and comes after `last`, nothing left to do, or nothing left out.
[[nodiscard]] result<std::vector<part_kind>> chosen_steps(const package_config& package, const std::string& last,
                                                          const std::vector<std::string>& without);

}  // namespace mainstay
