#include "cluster/state.hpp"

#include <algorithm>

#include "cluster/configuration.hpp"
#include "cluster/staying.hpp"

namespace mainstay::cluster {

const package_config* state::find_package(const std::string& name) const {
    auto package = std::string_view(name).substr(0, name.find('@'));
    for (const auto& item : config.packages)
        if (item.name == package) return &item;
    return nullptr;
}

bool state::being_fenced(node_id node) const {
    auto fence = fences.find(node);
    if (fence == fences.end() || fence->second.done) return false;
    auto executor = nodes.find(fence->second.request.executor);
    return executor != nodes.end() && executor->second.status == node_status::up &&
           executor->second.boot == fence->second.request.executor_boot;
}

bool names_device(const fence_result& result, const std::string& device) {
    return (", " + result.device + ",").contains(", " + device + ",");
}

bool is_off_at_once(const state& current, const fence_result& result) {
    if (result.outcome != fence_outcome::off_confirmed) return false;
    auto fence = std::find_if(current.fences.begin(), current.fences.end(),
                              [&result](const auto& item) { return item.second.request.id == result.id; });
    if (fence == current.fences.end()) return true;
    auto levels = fence_levels(current.config.cluster, current.node_name(fence->first));
    return levels.empty() || std::all_of(levels.front().begin(), levels.front().end(),
                                         [&result](const auto* device) { return names_device(result, device->name); });
}

std::string package_of(const std::string& instance) { return instance.substr(0, instance.find('@')); }

std::string instance_name(const package_config& package, const std::string& node) {
    return package.everywhere() ? package.name + "@" + node : package.name;
}

std::vector<std::string> state::instances(const package_config& package) const {
    if (!package.everywhere()) return {package.name};
    std::vector<std::string> list;
    for (node_id node : node_list(package)) list.push_back(instance_name(package, node_name(node)));
    return list;
}

std::vector<node_id> state::candidates(const std::string& instance, const package_config& package) const {
    if (!package.everywhere()) return node_list(package);
    auto node = find_node(instance.substr(instance.find('@') + 1));
    return node ? std::vector<node_id>{node} : std::vector<node_id>{};
}

node_id state::find_node(const std::string& name) const {
    auto found = ids.find(name);
    return found == ids.end() ? node_id{} : found->second;
}

std::string state::node_name(node_id node) const {
    auto found = nodes.find(node);
    return found == nodes.end() ? "node#" + std::to_string(node.value) : found->second.name;
}

log_index state::boot_of(node_id node) const {
    auto found = machine_boots.find(node);
    return found == machine_boots.end() ? log_index{} : found->second;
}

node_id state::reader_of(const event_source& source) const {
    std::vector<std::string> names = source.nodes;
    if (names.empty())
        for (const auto& item : config.cluster.nodes) names.push_back(item.name);
    auto unable = blind.find(source.name);
    node_id first;
    for (const auto& name : names) {
        auto found = nodes.find(find_node(name));
        if (found == nodes.end() || found->second.status != node_status::up || too_old(found->first)) continue;
        if (unable == blind.end() || !unable->second.contains(found->first)) return found->first;
        if (!first) first = found->first;
    }
    return first;
}

const power_state* state::battery_of(node_id node) const {
    auto host = nodes.find(node);
    if (power.empty() || host == nodes.end()) return nullptr;
    for (const auto& item : config.cluster.nodes) {
        if (item.power_source.empty() || item.name != host->second.name) continue;
        auto found = power.find(item.power_source);
        bool known = found != power.end() && found->second.on_battery && found->second.entry > boot_of(node);
        return known ? &found->second : nullptr;
    }
    return nullptr;
}

bool state::lacks_power(node_id node) const {
    auto host = nodes.find(node);
    if (host == nodes.end() || !host->second.power_away) return false;
    const auto* battery = battery_of(node);
    if (battery == nullptr || battery->low) return battery != nullptr;
    return std::any_of(config.cluster.event_sources.begin(), config.cluster.event_sources.end(), [&](const auto& item) {
        bool feeds = std::any_of(config.cluster.nodes.begin(), config.cluster.nodes.end(), [&](const auto& each) {
            return each.name == host->second.name && each.power_source == item.name;
        });
        return feeds && item.on_battery_action == event_source::action::halt;
    });
}

std::string state::node_names(const std::vector<node_id>& list) const {
    std::string text;
    for (auto item : list) text += (text.empty() ? "" : ", ") + node_name(item);
    return text;
}

timings state::times() const {
    auto joined = config.cluster;
    std::erase_if(joined.nodes, [this](const auto& item) {
        auto found = nodes.find(find_node(item.name));
        return found == nodes.end() || found->second.feature_level == 0;
    });
    return timings_of(joined);
}

void state::remember_times() {
    auto most = longest(times());
    lease_max = most.lease;
    member_timeout_max = most.member_timeout;
    halt_timeout_max = most.halt_timeout;
}

timings state::longest(timings now) const {
    now.lease = std::max(now.lease, lease_max);
    now.member_timeout = std::max(now.member_timeout, member_timeout_max);
    now.halt_timeout = std::max(now.halt_timeout, halt_timeout_max);
    return now;
}

std::vector<node_id> state::node_list(const package_config& package) const {
    std::vector<node_id> list;
    bool all = package.nodes.empty() || std::count(package.nodes.begin(), package.nodes.end(), "*") > 0;
    if (all) {
        for (const auto& node : config.cluster.nodes) list.push_back(find_node(node.name));
    } else {
        for (const auto& name : package.nodes) list.push_back(find_node(name));
    }
    return list;
}

const pin* state::find_pin(const std::string& package) const {
    auto found = pins.find(package);
    return found == pins.end() ? nullptr : &found->second;
}

std::string state::against_pin(const std::string& package, node_id node) const {
    const auto* held = find_pin(package);
    if (held == nullptr || held->node == node) return {};
    return "it is pinned to " + node_name(held->node) + " by " + held->by.actor +
           (held->by.reason.empty() ? "" : " (" + held->by.reason + ")") + ": hactl package unpin " + package +
           " first";
}

std::string state::site_of(node_id node) const {
    for (const auto& item : config.cluster.nodes)
        if (!item.site.empty() && find_node(item.name) == node) return item.site;
    return {};
}

std::string state::current_site(const std::string& package) const {
    auto found = packages.find(package);
    return found == packages.end() || !found->second.owner ? std::string() : site_of(found->second.owner);
}

bool state::across_sites(const package_config& package, node_id node) const {
    if (package.failover_policy != package_config::failover::site_preferred_manual) return false;
    const auto* held = find_pin(package.name);
    if (held != nullptr && held->node == node) return false;
    auto current = current_site(package.name);
    return !current.empty() && site_of(node) != current;
}

bool state::parts_may_change(const package_state& item) const {
    return item.phase == package_phase::running && !item.failing && item.wish.halt_by.empty();
}

const partial_start* state::runs_partly(const std::string& instance) const {
    auto found = partial_starts.find(instance);
    auto item = packages.find(instance);
    bool runs = found != partial_starts.end() && item != packages.end() && item->second.active() &&
                item->second.generation == found->second.generation;
    return runs ? &found->second : nullptr;
}

bool state::may_host(node_id node) const {
    auto found = nodes.find(node);
    return found != nodes.end() && found->second.status == node_status::up && !found->second.halted &&
           !lacks_power(node) && !too_old(node) && !is_detached(node);
}

bool state::gives_vote_up(node_id node) const {
    if (!nodes.contains(node)) return false;
    return cluster::gives_vote_up(*this, node, longest_stay(*this, [](node_id) { return true; }));
}

std::string state::against_touching(const std::string& instance) const {
    auto found = packages.find(instance);
    if (found == packages.end() || !found->second.active() || !is_detached(found->second.owner)) return {};
    auto where = node_name(found->second.owner);
    return "it is detached on " + where + ": hactl node attach " + where;
}

std::uint32_t state::common_feature_level() const {
    auto level = nodes.empty() ? 0U : nodes.begin()->second.feature_level;
    for (const auto& [id, item] : nodes) level = std::min(level, item.feature_level);
    return level;
}

bool state::too_old(node_id node) const {
    auto found = nodes.find(node);
    return found != nodes.end() && found->second.boot && found->second.feature_level < feature_level;
}

bool is_package_entry(const command& item) {
    return std::holds_alternative<package_start>(item.body) || std::holds_alternative<package_halt>(item.body);
}

bool is_silent_detached(const state& current, node_id node) {
    auto found = current.nodes.find(node);
    return current.is_detached(node) && found != current.nodes.end() && found->second.status != node_status::up;
}

std::optional<state> decode_state(std::string_view in) {
    auto value = decode<state>(in);
    if (!value || !complete(*value, nullptr)) return std::nullopt;
    return value;
}

std::string asked_by(const std::string& node, const std::string& about) {
    return about.empty() ? node : node + " for " + about;
}

std::string device_alarm(const std::string& device, const std::string& node, const std::string& about) {
    return device + " " + device_event + " " + asked_by(node, about);
}

bool is_unproven(const state& current, node_id node) {
    auto known = current.nodes.find(node);
    auto fence = current.fences.find(node);
    // The result of a fence says nothing about a later life, nor about a detached node.
    return known != current.nodes.end() && known->second.status == node_status::lost && !current.is_detached(node) &&
           fence != current.fences.end() && fence->second.request.boot.machine == known->second.boot.machine &&
           fence->second.done && fence->second.result.outcome != fence_outcome::off_confirmed &&
           fence->second.result.outcome != fence_outcome::cancelled;
}

bool has_unproven_packages(const state& current, node_id node) {
    return is_unproven(current, node) &&
           std::any_of(current.packages.begin(), current.packages.end(),
                       [node](const auto& item) { return item.second.active() && item.second.owner == node; });
}

std::string wrong_device_alarm(const std::string& device, const std::string& node) {
    return "wrong_device " + device + (node.empty() ? "" : " " + node);  // older snapshots name no node
}

bool is_wrong_device_alarm(const std::string& subject, const std::string& device) {
    return (subject + ' ').starts_with(wrong_device_alarm(device, "") + ' ');
}

bool is_distrusted(const state& current, const std::string& device) {
    auto found = current.alarms.lower_bound(wrong_device_alarm(device, ""));
    return found != current.alarms.end() && is_wrong_device_alarm(found->first, device);
}

bool fences_in_vain(const state& current, const stonith_device& device) {
    if (is_distrusted(current, device.name)) return true;
    // A device may be silent about one node only, such as that node's own BMC. That says nothing about other nodes.
    auto silent_about = [&](const std::string& target) {
        return std::any_of(current.nodes.begin(), current.nodes.end(), [&](const auto& item) {
            return current.alarms.contains(device_alarm(device.name, item.second.name, target));
        });
    };
    return std::any_of(current.nodes.begin(), current.nodes.end(), [&](const auto& item) {
        const auto& name = item.second.name;
        return device.covers(name) && has_unproven_packages(current, item.first) && !silent_about(name);
    });
}

bool device_fails(const state& current, const std::string& device, const std::string& from, const std::string& target) {
    return current.alarms.contains(device_alarm(device, from)) ||
           current.alarms.contains(device_alarm(device, from, target));
}

std::string link_alarm(const std::string& link, const std::string& node) {
    return link + " " + link_event + " " + node;
}

std::string stray_alarm(const std::string& package, const std::string& node) {
    return package + " " + stray_event + " " + node;
}

std::string arbitrator_alarm(const std::string& arbitrator, const std::string& node) {
    return arbitrator + " " + arbitrator_event + " " + node;
}

}  // namespace mainstay::cluster
