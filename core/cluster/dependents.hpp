// Which packages does a halt or a restart of one package reach?
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// The active packages that need `instance`, directly or not. The nearest come first.
[[nodiscard]] inline std::vector<std::string> all_active_dependents(const state& now, const std::string& instance) {
    auto all = now.active_dependents(instance);
    for (std::size_t i = 0; i < all.size(); ++i)
        for (auto& name : now.active_dependents(all[i]))
            if (std::count(all.begin(), all.end(), name) == 0) all.push_back(std::move(name));
    return all;
}

}  // namespace mainstay::cluster
