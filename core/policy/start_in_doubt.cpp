#include "policy/start_in_doubt.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <vector>

#include "cluster/dependents.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/unfit_node.hpp"

namespace mainstay::policy {

std::string start_in_doubt(const cluster::state& state, const std::string& moved) {
    if (state.alarms.empty()) return {};
    auto halted = cluster::all_active_dependents(state, moved);
    halted.insert(halted.begin(), moved);
    for (const auto& name : halted)
        if (!cluster::failed_to_add(state, name).empty() || cluster::has_unproven_check(state, name) ||
            is_adding_a_part(state, name))
            return name;
    return {};
}

bool is_adding_a_part(const cluster::state& state, const std::string& package) {
    return cluster::slow_step_warning(state, package).contains(which_is_new);
}

std::string stranded_follower(const cluster::state& state, const std::string& package, node_id node) {
    std::multimap<std::string_view, const package_config*> followers;
    for (const auto& other : state.config.packages)
        for (const auto& link : other.dependencies)
            if (link.up && link.location == dependency_config::place::same_node && !other.everywhere())
                followers.emplace(link.package, &other);
    for (std::vector<std::string_view> left{package}; !left.empty();) {
        auto found = followers.extract(left.back());
        if (!found) {
            left.pop_back();
            continue;
        }
        const auto& config = *found.mapped();
        const auto& item = state.packages.at(config.name);
        if (!item.switching && !item.wish.to_run()) continue;
        if (!config.may_run_on(state.node_name(node)) || item.node_off.contains(node) ||
            cluster::is_unfit(state, config.name, node))
            return config.name;
        left.push_back(config.name);
    }
    return {};
}

bool may_find_mount_point_busy(const cluster::state& state, const std::string& package, node_id node) {
    return !state.alarms.empty() &&
           state.alarms.contains(package + ' ' + cluster::stray_event + ' ' + state.node_name(node)) &&
           !state.find_package(package)->filesystems.empty();
}

std::string copy_of_service_on(const cluster::state& state, const std::string& package, node_id node) {
    const auto alarm = state.alarms.find(cluster::stray_alarm(package, state.node_name(node)));
    const bool tells = alarm != state.alarms.end() && alarm->second.text.contains(cluster::stray_service);
    return tells ? alarm->second.text : "";
}

std::string unready_need(const cluster::state& state, const std::string& package, node_id node) {
    if (state.alarms.empty()) return {};
    for (const auto& link : state.find_package(package)->dependencies) {
        if (!link.up) continue;
        auto there = state.instances(*state.find_package(link.package));
        std::erase_if(there, [&](const auto& name) {
            const auto& item = state.packages.at(name);
            return item.phase != cluster::package_phase::running || !at_place(link.location, item.owner, node);
        });
        auto is_unready = [&state](const auto& name) { return cluster::unready_since(state, name).has_value(); };
        if (!there.empty() && std::all_of(there.begin(), there.end(), is_unready)) return there.front();
    }
    return {};
}

bool is_likely_to_fail_on(const cluster::state& state, const std::string& moved, node_id node) {
    const auto& all = state.config.packages;
    if (state.alarms.empty() &&
        std::all_of(all.begin(), all.end(), [](const auto& item) { return item.generic_resources.empty(); }))
        return false;
    std::vector<std::string> together{moved};
    auto add = [&](const std::string& name) {
        auto found = state.packages.find(name);  // a multi-node package is not found, and does not move
        if (found != state.packages.end() && found->second.active() && found->second.owner != node &&
            std::count(together.begin(), together.end(), name) == 0)
            together.push_back(name);
    };
    for (std::size_t i = 0; i < together.size(); ++i) {
        const auto name = together[i];  // NOLINT(performance-unnecessary-copy-initialization): the list grows below
        if (cluster::is_unfit(state, name, node) || cluster::has_failed_start(state, name, node) ||
            may_find_mount_point_busy(state, name, node) || !cluster::why_halt_fails(state, name).empty() ||
            !awaited_resource(state, name, node).empty() || !start_in_doubt(state, name).empty() ||
            !copy_of_service_on(state, name, node).empty() || !unready_need(state, name, node).empty())
            return true;
        // A package on another node that needs this one is halted too, and starts again where it is.
        for (const auto& other : cluster::all_active_dependents(state, name))
            if (!cluster::why_halt_fails(state, other).empty() ||
                !awaited_resource(state, other, state.packages.at(other).owner).empty())
                return true;
        for (const auto& package : state.config.packages)
            for (const auto& link : package.dependencies) {
                if (!link.up || link.location != dependency_config::place::same_node) continue;
                if (package.name == name) add(link.package);
                if (link.package == name) add(package.name);
            }
    }
    return false;
}

// The package's own monitor may set a generic resource at each start. But then it is up where the package runs now.
std::string awaited_resource(const cluster::state& state, const std::string& package, node_id node) {
    auto lacks_on = [&](node_id where) {
        for (const auto& lack : state.lacks(*state.find_package(package), where))
            if (lack.what == cluster::report::during_resource_down) return lack.text;
        return std::string();
    };
    const auto& now = state.packages.at(package);
    bool is_never_set = now.phase == cluster::package_phase::running && !lacks_on(now.owner).empty();
    return is_never_set ? lacks_on(node) : "";
}

}  // namespace mainstay::policy
