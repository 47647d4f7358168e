#include "cluster/change_effects.hpp"

#include <algorithm>
#include <set>

#include "model/links_in_use.hpp"
#include "model/syntax/changes.hpp"
#include "model/timing.hpp"
#include "model/value.hpp"

namespace mainstay::cluster {

namespace {

std::string step_text(const part& item, bool start) {
    auto name = name_of(item);
    if (is_script(item.kind)) return "runs " + name + (start ? " start" : " stop");
    switch (item.kind) {
        case part_kind::volume_group:
            return "activates " + name;
        case part_kind::file_system:
            return "mounts file system " + item.name;
        case part_kind::address:
            return start ? "adds " + name : "takes " + name + " away";
        default:
            return (start ? "starts " : "halts ") + name;
    }
}

// The order is that of next_step() in node/packages/steps.cpp: storage comes first, then old parts end, then new ones
// start.
std::vector<std::string> steps_of_change(const package_config& from, const package_config& to) {
    std::vector<std::string> lines;
    auto add = [&lines](const std::vector<part>& parts, while_running which, bool start) {
        for (const auto& item : parts)
            if (about(item.kind).changes == which) lines.push_back(step_text(item, start));
    };
    auto coming = parts_only_in(to, from);
    auto going = parts_only_in(from, to);
    std::reverse(going.begin(), going.end());
    add(coming, while_running::may_come, true);
    add(going, while_running::may_come_and_go, false);
    add(coming, while_running::may_come_and_go, true);
    return lines;
}

// This must agree with prune_pins() in log/pins.cpp.
bool keeps_pin(const package_config* package, const configuration& wanted, const std::string& node) {
    if (package == nullptr || package->everywhere()) return false;
    const auto& nodes = wanted.cluster.nodes;
    bool stays = std::any_of(nodes.begin(), nodes.end(), [&node](const auto& item) { return item.name == node; });
    return stays && package->may_run_on(node);
}

problems about_removed_addresses(const state& now, const configuration& wanted) {
    problems found;
    for (const auto& package : wanted.packages) {
        const auto* before = now.find_package(package.name);
        const auto item = now.packages.find(package.name);
        if (before == nullptr || item == now.packages.end() || !item->second.active()) continue;
        if (package.services.empty() && package.resources.empty() && package.external_scripts.empty()) continue;
        // An address that only gets another subnet is added again at once.
        for (const auto& going : parts_only_in(*before, package))
            if (going.kind == part_kind::address &&
                !std::ranges::contains(package.addresses, going.name, &package_address::address))
                found.push_back({problem::level::warning, package.where, "ip_address",
                                 "package " + package.name + " loses " + name_of(going) +
                                     ", and its servers are not restarted. If their own settings name that address, "
                                     "change those on each node, then halt and start the package"});
    }
    return found;
}

}  // namespace

std::vector<std::string> effects_on_packages(const state& now, const configuration& wanted) {
    std::vector<std::string> list;
    for (const auto& [name, item] : now.packages) {
        const auto* from = now.find_package(name);
        const auto* to = find_package(wanted, package_of(name));
        if (from == nullptr || to == nullptr || !item.active()) continue;
        auto say = [&, head = "package " + package_of(name) + " on " + now.node_name(item.owner) +
                              ": "](const std::string& text) { list.push_back(head + text); };
        for (const auto& line : steps_of_change(*from, *to)) say(line);
        // New storage uses its own settings at once, so they are not listed here.
        for (const auto& keyword : differing(*from, without_added_storage(*to, *from)))
            if (auto when = counts_from(keyword); !when.empty()) say(keyword + " counts from " + std::string(when));
    }
    // This must agree with add_instances() in log/configuration.cpp, for a cluster that runs.
    for (const auto& package : wanted.packages)
        if (now.find_package(package.name) == nullptr && package.type != package_config::kind::system_multi_node)
            list.push_back("package " + package.name + ": does not start by itself, hactl package enable " +
                           package.name + " starts it");
    for (const auto& [name, pin] : now.pins)
        if (!keeps_pin(find_package(wanted, name), wanted, now.node_name(pin.node)))
            list.push_back("package " + name + ": its pin to " + now.node_name(pin.node) + " ends");
    auto halt_timeout = timings_of(wanted.cluster).halt_timeout;
    auto former = now.longest(now.times()).halt_timeout;
    if (halt_timeout < former && halt_timeout != now.times().halt_timeout)
        list.push_back("cluster: a failover without a fence still waits for the former lease_halt_timeout " +
                       duration_text(former) + ", until hactl cluster halt and hactl cluster run");
    return list;
}

problems warnings_of_change(const state& now, const configuration& wanted) {
    auto found = about_removed_addresses(now, wanted);
    if (!now.formed() || !links_are_replaced(now.config.cluster, wanted.cluster)) return found;
    for (const auto& node : wanted.cluster.nodes)
        if (const auto id = now.find_node(node.name); id && now.nodes.at(id).status != node_status::up)
            found.push_back({problem::level::warning, node.where, "node_name",
                             node.name + " is not up, and will not learn of the new heartbeat links. Copy the new "
                                         "cluster.conf to it before you start its service"});
    return found;
}

}  // namespace mainstay::cluster
