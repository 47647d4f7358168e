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
// The steps of the package that are not among `taken`.
[[nodiscard]] std::vector<part_kind> steps_left_out(const package_config& package, const std::vector<part_kind>& taken);

// Returns the steps up to and including `last` (empty = all), except `without`. A step has our name (`address`) or that
// of Serviceguard's module (sg/package_ip). These are errors, each a sentence: an unknown name, a step that the package
// lacks, a step in `without` that comes after `last`, nothing left to do, and nothing left out.
[[nodiscard]] result<std::vector<part_kind>> chosen_steps(const package_config& package, const std::string& last,
                                                          const std::vector<std::string>& without);

}  // namespace mainstay
