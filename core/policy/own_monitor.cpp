#include "policy/own_monitor.hpp"

#include <limits>

#include "model/criterion.hpp"

namespace mainstay::policy {

namespace {

bool is_needed_on(const cluster::state& state, const std::string& resource, node_id node) {
    for (const auto& [name, item] : state.packages)
        for (const auto& each : state.find_package(name)->generic_resources)
            if (each.name == resource && (each.before_start || (item.active() && item.owner == node))) return true;
    return false;
}

std::string value_for_down(const generic_resource_config& resource) {
    if (!resource.up_when) return "down";
    for (std::int32_t value : {0, resource.up_when->value})
        if (!meets(*resource.up_when, value)) return std::to_string(value);
    return std::to_string(std::numeric_limits<std::int32_t>::max());
}

}  // namespace

std::optional<std::int32_t> value_by_own_monitor(const cluster::state& state, const std::string& instance,
                                                 const generic_resource_config& resource) {
    const auto& item = state.packages.at(instance);
    const auto values = state.resources.find(resource.name);
    if (resource.before_start || state.find_package(instance)->services.empty() || values == state.resources.end() ||
        !values->second.contains(item.owner))
        return std::nullopt;
    const auto& [value, by] = values->second.at(item.owner);
    const bool is_up = resource.up_when ? meets(*resource.up_when, value) : value == 1;
    const bool was_there = by.when > item.start_by.when && (item.active() || by.when <= item.phase_by.when);
    return is_up && was_there && by.actor != cluster::decided_by ? std::optional(value) : std::nullopt;
}

std::vector<cluster::resource_set> values_to_take_back(const cluster::state& state) {
    std::vector<cluster::resource_set> out;
    if (state.resources.empty()) return out;
    for (const auto& [name, item] : state.packages) {
        const auto node = state.nodes.find(item.owner);
        if (item.active() || node == state.nodes.end() || node->second.status != cluster::node_status::up) continue;
        for (const auto& resource : state.find_package(name)->generic_resources)
            if (value_by_own_monitor(state, name, resource) && !is_needed_on(state, resource.name, item.owner))
                out.push_back({resource.name, node->second.name, value_for_down(resource)});
    }
    return out;
}

}  // namespace mainstay::policy
