// The weight of a package, in thousandths (SG 5.8): its own weight of that name, else the cluster's default for it.
#pragma once

#include <cstdint>
#include <string>

#include "model/config.hpp"

namespace mainstay {

// If neither gives a weight of that name, it is 1 for package_limit, which every package has, and 0 for other names.
[[nodiscard]] std::uint64_t weight_of(const cluster_config& cluster, const package_config& package,
                                      const std::string& name);

// The sum over all names; a package without any weight counts 1. It serves to compare the halves of a split.
[[nodiscard]] std::uint64_t weight_of(const cluster_config& cluster, const package_config& package);

}  // namespace mainstay
