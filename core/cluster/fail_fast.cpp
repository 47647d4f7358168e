#include "cluster/fail_fast.hpp"

#include <algorithm>

namespace mainstay::cluster {

bool resets_node(const package_config& package, bool maintained, report how) {
    bool left = how == report::start_exit_2 || how == report::start_timeout || how == report::halt_timeout ||
                how == report::failing_fast;
    return package.node_fail_fast && left && !maintained;
}

std::uint32_t failovers_allowed(const package_config& package) {
    constexpr std::uint32_t after_resets = 3;
    if (!package.everywhere()) return package.failover_limit;
    auto fails_fast = [](const auto& service) { return service.fail_fast; };
    return package.node_fail_fast || std::any_of(package.services.begin(), package.services.end(), fails_fast)
               ? after_resets
               : 0;
}

}  // namespace mainstay::cluster
