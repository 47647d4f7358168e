// Would a package that serves fail its next start? It must not be halted then, unless somebody asks for just that.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/service_warnings.hpp"

namespace mainstay::policy {

// Returns such a package among `moved` and those that halt with it, or empty.
[[nodiscard]] inline std::string start_in_doubt(const cluster::state& state, const std::string& moved) {
    if (state.alarms.empty()) return {};
    std::vector<std::string> halted{moved};
    for (std::size_t i = 0; i < halted.size(); ++i) {
        if (!cluster::failed_to_add(state, halted[i]).empty() || cluster::fails_changed_check(state, halted[i]))
            return halted[i];
        for (auto& name : state.active_dependents(halted[i]))
            if (std::count(halted.begin(), halted.end(), name) == 0) halted.push_back(std::move(name));
    }
    return {};
}

}  // namespace mainstay::policy
