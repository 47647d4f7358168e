// The configuration of one simulated cluster, drawn at random: nodes, tie-break, devices, packages that need each
// other.
#pragma once

#include <string>
#include <vector>

#include "sim/dice.hpp"

namespace mainstay::sim {

struct random_configuration {
    std::string text;  // canonical keywords, as `hactl cluster check` would be given
    std::size_t packages = 0;
    std::string spare;  // one more package, for an administrator to add
    // The subnet and the resources that packages may depend on.
    static constexpr const char* subnet = "10.1.0.0/24";
    static constexpr const char* simple_resource = "lun";   // before_package_start, up or down
    static constexpr const char* valued_resource = "load";  // during_package_start, up below 50
};

// If given, `conditions` draws the subnets and resources that packages depend on. `sites` draws the sites of the nodes,
// and which packages use a site policy.
[[nodiscard]] random_configuration draw_configuration(dice& random, const std::vector<std::string>& names,
                                                      dice* conditions, dice* sites = nullptr,
                                                      std::size_t packages_max = 4);

}  // namespace mainstay::sim
