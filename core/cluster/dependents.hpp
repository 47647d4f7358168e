// Which packages does a halt or a restart of one package reach?
#pragma once

#include <algorithm>
#include <map>
#include <set>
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

// The packages in maintenance that `package` needs. They have to leave maintenance before it can.
[[nodiscard]] inline std::vector<std::string> needed_in_maintenance(const state& now, const std::string& package) {
    std::vector<std::string> all;
    const auto* config = now.find_package(package);
    if (config == nullptr) return all;
    for (const auto& link : config->dependencies)
        if (const auto needed = now.packages.find(link.package);
            link.up && needed != now.packages.end() && needed->second.maintained)
            all.push_back(link.package);
    return all;
}

// The other failover packages that a move of `package` can reach: they need a moved one, or are taken along by it.
[[nodiscard]] inline std::set<std::string> tied_packages(const state& now, const std::string& package) {
    std::multimap<std::string, std::string> ties;
    for (const auto& each : now.config.packages)
        for (const auto& link : each.dependencies)
            if (link.up && now.packages.contains(each.name) && now.packages.contains(link.package)) {
                ties.emplace(link.package, each.name);
                if (link.location == dependency_config::place::same_node) ties.emplace(each.name, link.package);
            }
    std::set<std::string> all;
    for (std::vector left{package}; !left.empty();) {
        auto [tie, end] = ties.equal_range(left.back());
        left.pop_back();
        for (; tie != end; ++tie)
            if (tie->second != package && all.insert(tie->second).second) left.push_back(tie->second);
    }
    return all;
}

}  // namespace mainstay::cluster
