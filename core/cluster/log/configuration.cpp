// A configuration: which nodes and packages there are from now on, and what may not change while something runs
// (SG 3.11).
#include <algorithm>
#include <utility>

#include "base/switching_words.hpp"
#include "cluster/change_refusals.hpp"
#include "cluster/configuration.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/leaving_parts.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/wrong_settings.hpp"
#include "model/node_changes.hpp"
#include "model/syntax/change_summary.hpp"
#include "model/syntax/changes.hpp"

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

// Other devices would switch a node off now, or the same ones in another order. They may be slower.
bool has_other_fence_levels(const state& now, const cluster_config& former) {
    auto names_in = [](const cluster_config& cluster, const std::string& node) {
        std::string names;
        for (const auto& level : fence_levels(cluster, node)) {
            for (const auto* device : level) names += device->name + ' ';
            names += '\n';
        }
        return names;
    };
    return std::any_of(former.nodes.begin(), former.nodes.end(), [&](const auto& node) {
        return now.nodes.contains(now.find_node(node.name)) &&
               names_in(former, node.name) != names_in(now.config.cluster, node.name);
    });
}

void set_failed_test_aside(state& state, const stonith_device& device, const std::string& node) {
    const auto known = state.nodes.find(state.find_node(node));
    if (known != state.nodes.end() && has_failed_its_test(state, device.name, known->first)) {
        const auto last = state.fences.find(known->first);
        remember_failed_test(state, device, node, last == state.fences.end() ? wall_time{} : last->second.confirmed);
    }
    state.alarms.erase(failed_test_alarm(device.name, node));
    // The packages of a node that is not up still wait for its fence.
    if (known != state.nodes.end() && known->second.status == node_status::up &&
        has_failed_its_test(state, device.name, known->first))
        state.alarms.erase(subject_of(alarm_kind::fence_failed, node));
}

// A device is not repaired by a new name, or by being removed and added again.
void bring_failed_tests_back(state& state, const cluster_config& former) {
    for (const auto& device : state.config.cluster.stonith) {
        auto has_its_name = [&device](const auto& item) { return item.name == device.name; };
        if (std::any_of(former.stonith.begin(), former.stonith.end(), has_its_name)) continue;
        for (const auto& node : state.config.cluster.nodes)
            if (const auto since = device.covers(node.name) ? take_failed_test(state, device, node.name) : std::nullopt)
                state.alarms.try_emplace(failed_test_alarm(device.name, node.name),
                                         alarm{failed_test_text(device.name, node.name), *since});
    }
}

// An earlier fence says nothing about a device that has been changed since. So the fence result loses the name of the
// device, and the device no longer counts as seen to work.
void forget_what_it_did(state& state, const configuration& former) {
    if (has_other_fence_levels(state, former.cluster)) state.off_times = {};
    if (former.cluster.fence_action == cluster_config::after_off::off &&
        state.config.cluster.fence_action == cluster_config::after_off::cycle)
        doubt_fences_that_left_off(state);
    const auto& notifiers = state.config.cluster.notifiers;
    for (const auto& one : former.cluster.notifiers)
        if (std::none_of(notifiers.begin(), notifiers.end(),
                         [&one](const auto& item) { return same_values(item, one); }))
            state.alarms.erase(subject_of(alarm_kind::notifier_fails, one.name));
    const auto& devices = state.config.cluster.stonith;
    for (const auto& device : former.cluster.stonith) {
        bool was_wrong = is_distrusted(state, device.name);
        for (const auto& node : former.cluster.nodes) {
            auto known = state.nodes.find(state.find_node(node.name));
            if (known == state.nodes.end() || !switches_as_before(devices, device, node.name)) {
                set_failed_test_aside(state, device, node.name);
                if (const auto fence = state.fences.find(state.find_node(node.name));
                    fence != state.fences.end() && !keeps_its_aim(state.config.cluster, device, node.name))
                    outdate(fence->second, device.name);
                if (state.alarms.contains(wrong_device_alarm(device.name, node.name)))
                    remember_wrong_settings(state, device, node.name);
            }
            if (known != state.nodes.end() && !may_be_corrected(devices, device, node.name)) continue;
            // "Mend the device" has been done, and nothing waits for a fence of a node that is up.
            bool was_blamed = state.alarms.erase(wrong_device_alarm(device.name, node.name)) > 0;
            if (was_blamed && known != state.nodes.end() && known->second.status == node_status::up)
                state.alarms.erase(subject_of(alarm_kind::fence_failed, node.name));
        }
        if (std::any_of(devices.begin(), devices.end(),
                        [&device](const auto& item) { return same_values(item, device); }))
            continue;
        // A node that comes or goes does not change how fast the others are switched off.
        for (const auto& node : former.cluster.nodes)
            if (device.covers(node.name) && state.nodes.contains(state.find_node(node.name)) &&
                !switches_as_before(devices, device, node.name))
                state.off_times = {};
        state.alarms.erase(wrong_device_alarm(device.name, ""));
        std::erase_if(state.alarms, [](const auto& item) { return item.first.starts_with(lived_on_event); });
        for (auto& [target, fence] : state.fences)
            if (fence.done && names_device(fence.result, device.name) &&
                (was_wrong || !switches_as_before(devices, device, state.node_name(target))))
                fence.result.device.clear();
    }
    bring_failed_tests_back(state, former.cluster);
}

// A package that is added to a running cluster does not start by itself (SG 4.1). If a multi-node package gets a new
// node, it starts there if it is switched on elsewhere. A system_multi_node package always starts with its node (SG
// 3.1), because no command would switch it on.
void add_instances(fold& at, const package_config& package, const std::vector<std::string>& names) {
    bool follows = !at.founding && package.everywhere();
    bool always = follows && package.type == package_config::kind::system_multi_node;
    const package_state* sibling = nullptr;  // one that is switched on, if there is one
    for (const auto& name : names) {
        auto found = at.state.packages.find(name);
        if (!follows || found == at.state.packages.end()) continue;
        if (sibling == nullptr || (found->second.switching && !sibling->switching)) sibling = &found->second;
    }
    std::map<std::string, package_state> added;
    for (const auto& name : names) {
        if (at.state.packages.contains(name)) continue;
        auto& fresh = added[name];
        fresh.generation = at.state.generation_floor;
        fresh.switching = always || (sibling != nullptr ? sibling->switching : package.auto_run && at.founding);
        auto reason = !package.auto_run ? "auto_run no" : at.founding ? "auto_run yes" : new_in_running_cluster;
        fresh.switching_by = sibling != nullptr ? sibling->switching_by : at.by(reason);
        fresh.phase_by = at.by("configured");
    }
    at.state.packages.merge(added);
}

// A service with a new command counts its restarts from 0.
void forget_services(fold& at, const configuration& former) {
    for (auto& [name, item] : at.state.packages) {
        const auto* from = find_package(former, package_of(name));
        const auto* to = at.state.find_package(name);
        if (from == nullptr || to == nullptr || item.restarts.empty()) continue;
        for (const auto& going : parts_only_in(*from, *to))
            if (about(going.kind).how == run_as::process) item.restarts.erase(going.name);
    }
}

// The reports of an event source count only while it exists and can take them back.
void forget_sources(fold& at, const configuration& former) {
    const auto& now = at.state.config.cluster.event_sources;
    for (const auto& source : former.cluster.event_sources) {
        if (std::any_of(now.begin(), now.end(), [&](const auto& item) { return item.name == source.name; })) continue;
        at.state.power.erase(source.name);
        at.state.blind.erase(source.name);
        at.state.alarms.erase(subject_of(alarm_kind::on_battery, source.name));
        // A package may have the same name.
        auto of_package = subjects_of_package(source.name);
        std::erase_if(at.state.alarms, [&](const auto& entry) {
            return entry.first.starts_with(source.name + " ") &&
                   std::count(of_package.begin(), of_package.end(), entry.first) == 0;
        });
    }
}

// Nobody asks a removed device any more, so nobody would ever clear its alarms.
void forget_devices(fold& at) {
    const auto& cluster = at.state.config.cluster;
    std::erase_if(at.state.alarms, [&](const auto& entry) {
        return entry.first.starts_with(subject_of(alarm_kind::notifier_fails)) &&
               std::none_of(cluster.notifiers.begin(), cluster.notifiers.end(), [&](const auto& item) {
                   return entry.first == subject_of(alarm_kind::notifier_fails, item.name);
               });
    });
    std::erase_if(at.state.alarms, [&](const auto& entry) {
        return entry.first.starts_with("watchdog of ") &&
               std::none_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const auto& item) {
                   return !item.watchdog_device.empty() &&
                          entry.first == subject_of(alarm_kind::watchdog_failed, item.name);
               });
    });
    for (const char* event : package_findings)
        std::erase_if(at.state.alarms, [&](const auto& entry) {
            auto end = entry.first.find(std::string(" ") + event + ' ');
            if (end == std::string::npos) return false;
            return at.state.find_package(entry.first.substr(0, end)) == nullptr ||
                   node_named(cluster, entry.first.substr(entry.first.rfind(' ') + 1)) == nullptr;
        });
    auto links = effective_links(cluster);
    std::erase_if(at.state.alarms, [&](const auto& entry) {
        auto end = entry.first.find(link_alarm("", ""));
        return end != std::string::npos && std::none_of(links.begin(), links.end(), [&](const auto& link) {
                   return link.name == entry.first.substr(0, end);
               });
    });
    std::erase_if(at.state.alarms, [&](const auto& entry) {
        if (!entry.first.contains(std::string(" ") + arbitrator_event + " ")) return false;
        if (timings_of(cluster).tie_break != cluster_config::tie::arbitrator) return true;
        return std::none_of(cluster.arbitrators.begin(), cluster.arbitrators.end(), [&](const auto& item) {
            return std::any_of(cluster.nodes.begin(), cluster.nodes.end(),
                               [&](const auto& node) { return entry.first == arbitrator_alarm(item.name, node.name); });
        });
    });
    std::erase_if(at.state.alarms, [&](const auto& entry) {
        if (!entry.first.contains(std::string(" ") + device_event + " ")) return false;
        if (cluster.fencing == cluster_config::fencing_mode::none) return true;
        return std::none_of(cluster.stonith.begin(), cluster.stonith.end(), [&](const auto& device) {
            return device.probe_interval.count() > 0 &&
                   std::any_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const auto& node) {
                       auto alarm = device_alarm(device.name, node.name);
                       if (!entry.first.starts_with(alarm + " for ")) return entry.first == alarm;
                       const auto about = entry.first.substr(entry.first.rfind(' ') + 1);
                       return node_named(cluster, about) != nullptr && device.covers(about);
                   });
        });
    });
}

// The configuration is most of the state, so the present one is set aside for the copy.
state with_configuration(state& current, configuration wanted) {
    auto present = std::exchange(current.config, {});
    auto copy = current;
    current.config = std::move(present);
    copy.config = std::move(wanted);
    return copy;
}

// A package has to be halted by the same steps that started it. Other settings may change while it runs, if that would
// not make it fail.
bool packages_may_change(fold& at, const state& after) {
    for (const auto& [name, item] : at.state.packages) {
        if (!item.active() && !item.maintained) continue;
        auto wrong = against_change(at.state, name, item, after);
        if (wrong.empty()) continue;
        at.refuse(wrong);
        return false;
    }
    auto in_use = find_part_in_use(at.state, after.config);
    if (in_use) at.refuse(in_use->text);
    return !in_use;
}

// False, and refused, when a node that is to go still has a package.
bool nodes_may_go(fold& at, const cluster_config& cluster) {
    auto wrong = against_nodes_going(at.state, cluster);
    if (auto leaving = leaving_just_now(at.state, cluster); wrong.empty() && !leaving.empty())
        wrong = "node " + leaving + " is stopping: take it out of the configuration when it has left";
    if (!wrong.empty()) at.refuse(wrong);
    return wrong.empty();
}

// An id is given only once (R1). So a node that is removed and added again is another node.
void take_nodes(fold& at, const configure& body) {
    for (const auto& [name, id] : body.ids) {
        at.state.ids.emplace(name, id);
        at.state.nodes[id].name = name;
        if (at.founding) at.state.nodes[id].feature_level = first_feature_level;
        at.state.next_node = std::max(at.state.next_node, node_id{id.value + 1});
    }
    for (const auto& item : at.state.config.cluster.nodes) {
        if (at.state.ids.contains(item.name)) continue;
        auto id = at.state.next_node;
        at.state.next_node.value += 1;
        at.state.ids.emplace(item.name, id);
        at.state.nodes[id].name = item.name;
    }
    std::erase_if(at.state.ids, [&](const auto& entry) {
        const auto& nodes = at.state.config.cluster.nodes;
        bool stays =
            std::any_of(nodes.begin(), nodes.end(), [&entry](const auto& item) { return item.name == entry.first; });
        if (stays) return false;
        for (const auto& alarm : subjects_of_node(entry.first)) at.state.alarms.erase(alarm);
        at.state.nodes.erase(entry.second);
        at.state.machine_boots.erase(entry.second);
        at.state.fences.erase(entry.second);
        at.state.to_power_on.erase(entry.second);
        at.state.submissions.erase(entry.second);
        at.state.subnets.erase(entry.second);
        for (auto& [name, values] : at.state.resources) values.erase(entry.second);
        end_maintenance_on(at.state, entry.second);
        for (auto& [name, item] : at.state.packages) {
            item.node_off.erase(entry.second);
            if (item.wish.node == entry.second) item.wish.node = node_id{};
            if (item.wish.avoid == entry.second) item.wish.avoid = node_id{};
        }
        return true;
    });
}

bool begins_a_trial(const state& now, const configuration& former) {
    return std::any_of(now.packages.begin(), now.packages.end(), [&](const auto& entry) {
        const auto* from = find_package(former, package_of(entry.first));
        const auto* to = now.find_package(entry.first);
        return entry.second.active() && from != nullptr && to != nullptr && needs_a_trial(*from, *to);
    });
}

}  // namespace

void take_configuration(fold& at, const configure& body, configuration parsed) {
    at.state.configuration_text = body.text;
    const auto swapped = swapped_targets(at.state, parsed.cluster);
    auto former = std::exchange(at.state.config, std::move(parsed));
    at.outcome.configuration_changed = true;
    // Waits use the largest times ever committed, because a node out of reach may still go by them ("Packages").
    take_nodes(at, body);
    at.state.remember_times();
    forget_services(at, former);
    note_leaving_parts(at.state, former, at.index);
    at.outcome.begins_a_trial = begins_a_trial(at.state, former);
    forget_devices(at);
    forget_what_it_did(at.state, former);
    for (const auto& item : swapped) at.raise(wrong_device_alarm(item.device, item.node), item.text);
    if (!swapped.empty()) at.outcome.distrust = swapped.front().text;
    std::set<std::string> kept;
    for (const auto& item : at.state.config.packages) {
        auto names = at.state.instances(item);
        kept.insert(names.begin(), names.end());
        for (const auto& name : names) forget_absent_parts(at, name, item);
        add_instances(at, item, names);
    }
    std::erase_if(at.state.packages, [&](const auto& entry) {
        if (kept.contains(entry.first)) return false;
        at.state.generation_floor = std::max(at.state.generation_floor, entry.second.generation);
        for (const auto& alarm : subjects_of_package(entry.first)) at.state.alarms.erase(alarm);
        forget_parts(at.state, entry.first);
        return true;
    });
    forget_sources(at, former);
    prune_conditions(at, former);
    prune_pins(at);
    prune_failed_starts(at.state);
}

// ---- found_cluster ------------------------------------------------------------------------------

void apply(fold& at, const found_cluster& body) {
    if (at.state.formed()) return at.refuse("the cluster exists already");
    at.state.cluster = body.cluster;
    at.founding = true;
    apply(at, body.first);
}

void describe(story& told, const found_cluster& body) {
    told.say("cluster_formed", "cluster formed with " + std::to_string(body.first.ids.size()) + " nodes");
}

// ---- configure ----------------------------------------------------------------------------------

void apply(fold& at, const configure& body) {
    auto parsed = parse_canonical(body.text);
    if (!parsed) return at.refuse(parsed.error().message);
    // A detached node would come back to another configuration than its packages were started with (SG 7.4).
    if (auto wrong = against_detached(at.state); !wrong.empty()) return at.refuse(wrong);
    auto after = with_configuration(at.state, std::move(*parsed));
    if (!at.founding && (!nodes_may_go(at, after.config.cluster) || !packages_may_change(at, after))) return;
    if (auto wrong = against_links(at, after.config.cluster); !wrong.empty()) return at.refuse(wrong);
    auto before = at.state.config.cluster;
    if (!at.founding) at.outcome.changes = change_summary(at.state.configuration_text, body.text);
    take_configuration(at, body, std::move(after.config));
    if (at.founding) return;
    at.state.alarms.erase(subject_of(alarm_kind::links_taken_back));
    keep_links_of(at, before);
}

void describe(story& told, const configure&) {
    const auto& changes = told.outcome.changes;
    const char* head = told.outcome.refusal.empty() ? "configuration applied" : "a change of the configuration";
    auto text = head + (changes.empty() ? "" : ": " + changes);
    if (told.outcome.distrust.empty()) return told.say("configuration_applied", std::move(text));
    told.say("configuration_applied", "alarm", text + "; " + told.outcome.distrust);
}

// ---- feature_level ------------------------------------------------------------------------------

void apply(fold& at, const feature_level& body) {
    at.state.feature_level = std::max(at.state.feature_level, body.level);
}

void describe(story& told, const feature_level& body) {
    told.say("feature_level", "feature level " + std::to_string(body.level));
}

}  // namespace mainstay::cluster
