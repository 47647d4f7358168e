// Folding a configuration: which nodes and packages there are from now on, and what may not change while
// something runs (SG 3.11).
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/change_refusals.hpp"
#include "cluster/configuration.hpp"
#include "cluster/fold.hpp"
#include "cluster/leaving_parts.hpp"
#include "model/syntax/changes.hpp"
#include "model/timing.hpp"

namespace mainstay::cluster {

namespace {

// Only lines about other nodes have changed, as when one joins.
bool switches_as_before(const std::vector<stonith_device>& devices, const stonith_device& former,
                        const std::string& node) {
    auto for_node = [&node](stonith_device device) {
        std::erase_if(device.node_params, [&node](const auto& item) { return item.first != node; });
        return device;
    };
    return std::any_of(devices.begin(), devices.end(),
                       [&](const auto& item) { return same_values(for_node(item), for_node(former)); });
}

// Where a node has lines of its own (its outlet, its BMC), only those say which machine is switched.
bool may_be_corrected(const std::vector<stonith_device>& devices, const stonith_device& former,
                      const std::string& node) {
    for (const auto& item : devices) {
        if (item.name != former.name || !item.covers(node)) continue;
        auto only_target = former;
        only_target.plugin = item.plugin;
        only_target.node_params = item.node_params;
        if (!former.node_params.contains(node)) only_target.params = item.params;
        return !switches_as_before({only_target}, former, node);
    }
    return true;
}

// That a device has switched a node off says nothing of what it does since it was changed: the name goes, and with it
// the word that this device has been seen to work.
void forget_what_it_did(state& state, const configuration& former) {
    const auto& notifiers = state.config.cluster.notifiers;
    for (const auto& one : former.cluster.notifiers)
        if (std::none_of(notifiers.begin(), notifiers.end(),
                         [&one](const auto& item) { return same_values(item, one); }))
            state.alarms.erase(notifier_alarm(one.name));
    const auto& devices = state.config.cluster.stonith;
    for (const auto& device : former.cluster.stonith) {
        bool was_wrong = is_distrusted(state, device.name);
        for (const auto& node : former.cluster.nodes)
            if (!state.nodes.contains(state.find_node(node.name)) || may_be_corrected(devices, device, node.name))
                state.alarms.erase(wrong_device_alarm(device.name, node.name));
        if (std::any_of(devices.begin(), devices.end(),
                        [&device](const auto& item) { return same_values(item, device); }))
            continue;
        state.off_times = {};
        state.alarms.erase(wrong_device_alarm(device.name, ""));
        std::erase_if(state.alarms, [](const auto& item) { return item.first.starts_with(lived_on_event); });
        for (auto& [target, fence] : state.fences)
            if (fence.done && names_device(fence.result, device.name) &&
                (was_wrong || !switches_as_before(devices, device, state.node_name(target))))
                fence.result.device.clear();
    }
}

}  // namespace

void fold::on(const found_cluster& body) {
    if (state_.formed()) return refuse("the cluster exists already");
    state_.cluster = body.cluster;
    founding_ = true;
    on(body.first);
}

void fold::on(const configure& body) {
    auto parsed = parse_canonical(body.text);
    if (!parsed) return refuse(parsed.error().message);
    // SG 7.4: a node that does not listen would come back to another configuration than its packages were started with.
    if (auto wrong = against_detached(state_); !wrong.empty()) return refuse(wrong);
    if (!founding_ && (!nodes_may_go(parsed->cluster) || !packages_may_change(*parsed))) return;
    if (auto wrong = against_links(parsed->cluster); !wrong.empty()) return refuse(wrong);
    auto before = state_.config.cluster;
    take_configuration(body, std::move(*parsed));
    if (founding_) return;
    state_.alarms.erase("heartbeat links");
    keep_links_of(before);
}

void fold::take_configuration(const configure& body, configuration parsed) {
    state_.configuration_text = body.text;
    auto former = std::exchange(state_.config, std::move(parsed));
    outcome_.configuration_changed = true;
    // "Packages": waits use the largest L ever committed, and the largest of what else a node out of reach goes by.
    take_nodes(body);
    state_.remember_times();
    forget_services(former);
    note_leaving_parts(state_, former, index_);
    forget_devices();
    forget_what_it_did(state_, former);
    std::set<std::string> kept;
    for (const auto& item : state_.config.packages) {
        auto names = state_.instances(item);
        kept.insert(names.begin(), names.end());
        for (const auto& name : names) forget_absent_parts(name, item);
        add_instances(item, names);
    }
    std::erase_if(state_.packages, [&](const auto& entry) {
        if (kept.contains(entry.first)) return false;
        state_.generation_floor = std::max(state_.generation_floor, entry.second.generation);
        for (const auto& alarm :
             {"package " + entry.first, entry.first + " failover_limit", entry.first + " package_down",
              entry.first + " maintenance_overdue", entry.first + " active_twice"})
            state_.alarms.erase(alarm);
        forget_parts(entry.first);
        return true;
    });
    forget_sources(former);
    prune_conditions(former);
    prune_pins();
}

// SG 4.1: a package configured into a running cluster does not start by itself. One more instance of a package does as
// the others do, and a system_multi_node package always starts with its node (SG 3.1): no command would switch it on.
void fold::add_instances(const package_config& package, const std::vector<std::string>& names) {
    bool follows = !founding_ && package.everywhere();
    bool always = follows && package.type == package_config::kind::system_multi_node;
    const package_state* sibling = nullptr;  // one that is switched on, if there is one
    for (const auto& name : names) {
        auto found = state_.packages.find(name);
        if (!follows || found == state_.packages.end()) continue;
        if (sibling == nullptr || (found->second.switching && !sibling->switching)) sibling = &found->second;
    }
    std::map<std::string, package_state> added;
    for (const auto& name : names) {
        if (state_.packages.contains(name)) continue;
        auto& fresh = added[name];
        fresh.generation = state_.generation_floor;
        fresh.switching = always || (sibling != nullptr ? sibling->switching : package.auto_run && founding_);
        auto reason = !package.auto_run ? "auto_run no" : founding_ ? "auto_run yes" : "added to a cluster that runs";
        fresh.switching_by = sibling != nullptr ? sibling->switching_by : by(reason);
        fresh.phase_by = by("configured");
    }
    state_.packages.merge(added);
}

// A service that runs another command from now on has never been restarted.
void fold::forget_services(const configuration& former) {
    for (auto& [name, item] : state_.packages) {
        const auto* from = find_package(former, package_of(name));
        const auto* to = state_.find_package(name);
        if (from == nullptr || to == nullptr || item.restarts.empty()) continue;
        for (const auto& going : parts_only_in(*from, *to))
            if (about(going.kind).how == run_as::process) item.restarts.erase(going.name);
    }
}

// What an event source has said counts as long as it can take it back.
void fold::forget_sources(const configuration& former) {
    const auto& now = state_.config.cluster.event_sources;
    for (const auto& source : former.cluster.event_sources) {
        if (std::any_of(now.begin(), now.end(), [&](const auto& item) { return item.name == source.name; })) continue;
        state_.power.erase(source.name);
        state_.blind.erase(source.name);
        state_.alarms.erase("power " + source.name);
        // A package may have the same name.
        std::erase_if(state_.alarms, [&](const auto& entry) {
            bool of_package = entry.first == source.name + " failover_limit" ||
                              entry.first == source.name + " package_down" ||
                              entry.first == source.name + " maintenance_overdue";
            return entry.first.starts_with(source.name + " ") && !of_package;
        });
    }
}

// Nobody asks any more, so nobody would ever say that it works again.
void fold::forget_devices() {
    const auto& cluster = state_.config.cluster;
    std::erase_if(state_.alarms, [&](const auto& entry) {
        return entry.first.starts_with(notifier_alarm("")) &&
               std::none_of(cluster.notifiers.begin(), cluster.notifiers.end(),
                            [&](const auto& item) { return entry.first == notifier_alarm(item.name); });
    });
    std::erase_if(state_.alarms, [&](const auto& entry) {
        return entry.first.starts_with("watchdog of ") &&
               std::none_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const auto& item) {
                   return !item.watchdog_device.empty() && entry.first == "watchdog of " + item.name + " failed";
               });
    });
    for (const char* event : {stray_event, program_event})
        std::erase_if(state_.alarms, [&](const auto& entry) {
            auto end = entry.first.find(std::string(" ") + event + ' ');
            return end != std::string::npos && state_.find_package(entry.first.substr(0, end)) == nullptr;
        });
    auto links = effective_links(cluster);
    std::erase_if(state_.alarms, [&](const auto& entry) {
        auto end = entry.first.find(link_alarm("", ""));
        return end != std::string::npos && std::none_of(links.begin(), links.end(), [&](const auto& link) {
                   return link.name == entry.first.substr(0, end);
               });
    });
    std::erase_if(state_.alarms, [&](const auto& entry) {
        if (entry.first.find(std::string(" ") + arbitrator_event + " ") == std::string::npos) return false;
        if (timings_of(cluster).tie_break != cluster_config::tie::arbitrator) return true;
        return std::none_of(cluster.arbitrators.begin(), cluster.arbitrators.end(), [&](const auto& item) {
            return std::any_of(cluster.nodes.begin(), cluster.nodes.end(),
                               [&](const auto& node) { return entry.first == arbitrator_alarm(item.name, node.name); });
        });
    });
    std::erase_if(state_.alarms, [&](const auto& entry) {
        if (entry.first.find(std::string(" ") + device_event + " ") == std::string::npos) return false;
        if (cluster.fencing == cluster_config::fencing_mode::none) return true;
        return std::none_of(cluster.stonith.begin(), cluster.stonith.end(), [&](const auto& device) {
            return device.probe_interval.count() > 0 &&
                   std::any_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const auto& node) {
                       auto alarm = device_alarm(device.name, node.name);
                       return entry.first == alarm || entry.first.starts_with(alarm + " for ");
                   });
        });
    });
}

// What was started has to be halted by the same steps; the rest may change while it runs, if that would not
// fail it.
bool fold::packages_may_change(const configuration& wanted) {
    auto after = state_;
    after.config = wanted;
    for (const auto& [name, item] : state_.packages) {
        if (!item.active() && !item.maintained) continue;
        auto wrong = against_change(state_, name, item, after);
        if (wrong.empty()) continue;
        refuse(wrong);
        return false;
    }
    auto in_use = find_part_in_use(state_, wanted);
    if (in_use) refuse(in_use->text);
    return !in_use;
}

bool fold::nodes_may_go(const cluster_config& cluster) {
    auto wrong = against_nodes_going(state_, cluster);
    if (auto leaving = leaving_just_now(state_, cluster); wrong.empty() && !leaving.empty())
        wrong = "node " + leaving + " is stopping: take it out of the configuration when it has left";
    if (!wrong.empty()) refuse(wrong);
    return wrong.empty();
}

// R1: an id is given once; a node that is taken out and put in again is another one.
void fold::take_nodes(const configure& body) {
    for (const auto& [name, id] : body.ids) {
        state_.ids.emplace(name, id);
        state_.nodes[id].name = name;
        if (founding_) state_.nodes[id].feature_level = first_feature_level;
        state_.next_node = std::max(state_.next_node, node_id{id.value + 1});
    }
    for (const auto& item : state_.config.cluster.nodes) {
        if (state_.ids.contains(item.name)) continue;
        auto id = state_.next_node;
        state_.next_node.value += 1;
        state_.ids.emplace(item.name, id);
        state_.nodes[id].name = item.name;
    }
    std::erase_if(state_.ids, [this](const auto& entry) {
        const auto& nodes = state_.config.cluster.nodes;
        bool stays =
            std::any_of(nodes.begin(), nodes.end(), [&entry](const auto& item) { return item.name == entry.first; });
        if (stays) return false;
        for (const char* about : {"fence ", "lived_on ", "power_on_failed ", "store_damaged ", "store_cramped "})
            state_.alarms.erase(about + entry.first);
        state_.nodes.erase(entry.second);
        state_.machine_boots.erase(entry.second);
        state_.fences.erase(entry.second);
        state_.to_power_on.erase(entry.second);
        state_.submissions.erase(entry.second);
        state_.subnets.erase(entry.second);
        for (auto& [name, values] : state_.resources) values.erase(entry.second);
        end_maintenance_on(state_, entry.second);
        for (auto& [name, item] : state_.packages) {
            item.node_off.erase(entry.second);
            if (item.target == entry.second) item.target = node_id{};
            if (item.avoid == entry.second) item.avoid = node_id{};
        }
        return true;
    });
}

}  // namespace mainstay::cluster
