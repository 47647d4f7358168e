// Which node may run a package, and which one does (SG 5.4, configured_node).
#include <algorithm>

#include "cluster/staying.hpp"
#include "cluster/stray_words.hpp"
#include "cluster/unfit_node.hpp"
#include "model/value.hpp"
#include "policy/decide.hpp"
#include "policy/next_nodes.hpp"

namespace mainstay::policy {

using cluster::node_status;

namespace {

// Says where a server of the package has been found since it went down; or empty. A start on `node` would make a
// second copy, unless it takes one over. An older alarm does not count: the administrator has been told of that copy
// while the package ran, and the status has promised its failover all the same.
std::string server_started_outside(const cluster::state& state, const package_config& config,
                                   const cluster::package_state& item, node_id node) {
    if (state.alarms.empty() || item.active() || config.everywhere()) return {};
    std::string found;
    for (const auto& [id, other] : state.nodes) {
        const auto alarm = state.alarms.find(cluster::stray_alarm(config.name, other.name));
        if (alarm == state.alarms.end() || !cluster::tells_of_stray_server(alarm->second.text)) continue;
        auto says = [&alarm](const char* words) { return alarm->second.text.contains(words); };
        const bool can_take_over =
            !says(cluster::stray_service) && !says(cluster::outside_of_systemd) && !says(cluster::and_its_server);
        if (can_take_over && id == node) return {};
        const auto off = item.node_off.find(id);
        const bool was_tried =
            id == item.owner || (off != item.node_off.end() && off->second.when > alarm->second.since &&
                                 off->second.reason.starts_with(to_string(cluster::report::start_exit_2)));
        const bool takeover_failed = can_take_over && was_tried && item.proof == cluster::proof_kind::start_failed;
        if (alarm->second.since <= item.phase_by.when && !takeover_failed) continue;
        found = "its server was seen on " + other.name + " outside of Mainstay, so a start would make a second copy";
        if (other.status != node_status::up) found += cluster::stray_as_last_heard(other.name);
    }
    return found;
}

}  // namespace

std::string flag_text(const cluster::provenance& by) {
    return by.actor + (by.reason.empty() ? "" : " (" + by.reason + ")");
}

std::string pin_text(const cluster::state& state, const cluster::pin& item) {
    return "pinned to " + state.node_name(item.node) + " by " + item.by.actor +
           (item.by.reason.empty() ? "" : " (" + item.by.reason + ")");
}

verdict judge(const cluster::state& state, const std::string& package, node_id node) {
    auto item = state.packages.find(package);
    const auto* config = state.find_package(package);
    if (item == state.packages.end() || config == nullptr) return {false, "not configured"};
    return judge(state, *config, item->second, node);
}

verdict judge(const cluster::state& state, const package_config& config, const cluster::package_state& item,
              node_id node) {
    auto host = state.nodes.find(node);
    if (host == state.nodes.end()) return {false, "not configured"};
    const auto& found = host->second;
    if (auto detached = state.detached.find(node); detached != state.detached.end())
        return {false, "detached by " + flag_text(detached->second.by), obstacle::detached, true};
    switch (found.status) {
        case node_status::unseen:
            return {false, "has not joined yet", obstacle::unseen};
        case node_status::lost:
            if (cluster::has_left(state, node))
                return {false, "has left, halted by " + flag_text(found.halted_by), obstacle::lost};
            if (cluster::has_left_unhalted(state, node)) return {false, "has left", obstacle::lost};
            return {false, "lost: " + found.status_by.reason, obstacle::lost};
        case node_status::fenced:
            return {false, "fenced: " + found.status_by.reason, obstacle::lost};
        default:
            break;
    }
    if (found.halted) return {false, "halted by " + flag_text(found.halted_by), obstacle::halted};
    if (cluster::has_said_it_stops(state, node)) return {false, found.status_by.reason, obstacle::halted};
    if (state.lacks_power(node)) return {false, "on battery", obstacle::battery};
    // A package that runs there may stay, because that daemon could not read an order to halt.
    if (state.too_old(node))
        return {false, "too old for the cluster's feature level: install the newer version", obstacle::too_old, true};
    auto off = item.node_off.find(node);
    if (off != item.node_off.end())
        return {false, "switching disabled by " + flag_text(off->second), obstacle::switching, true};
    const auto* pin = config.everywhere() ? nullptr : state.find_pin(config.name);
    if (pin != nullptr && pin->node != node) return {false, pin_text(state, *pin), obstacle::pinned, true};
    if (auto disk = cluster::disk_held_outside(state, config, item); !disk.empty())
        return {false, std::move(disk), obstacle::lacks, true};
    if (auto copy = server_started_outside(state, config, item, node); !copy.empty())
        return {false, std::move(copy), obstacle::lacks, true};
    if (item.maintained) {
        if (item.maintained->node == node) return {true, "in the cluster, in maintenance", obstacle::none};
        return {false, "in maintenance on " + state.node_name(item.maintained->node), obstacle::maintenance};
    }
    auto lacks = state.lacks_to_start(config, node);
    if (!lacks.empty()) return {false, std::move(lacks), obstacle::lacks, true, state.subnets_untold(config, node)};
    if (cluster::gets_no_log(state, node))
        return {true, "does not confirm the log: only if no other node can run it", obstacle::none};
    if (found.power_away) return {true, "on battery: only if no other node can run it", obstacle::none};
    return {true, "in the cluster, switching on", obstacle::none};
}

choice choose(const cluster::state& state, const std::string& package) {
    plan made(state);
    const auto* item = made.find(package);
    if (item == nullptr) return {{}, "not configured"};
    return {item->where, made.reason(*item)};
}

node_id next_node(const cluster::state& state, const std::string& package) {
    plan made(state);
    return next_nodes(state, made).of(package);
}

}  // namespace mainstay::policy
