// Nodes are lost and come back; an administrator halts and runs a node, or the cluster.
#include <fmt/format.h>
#include <algorithm>

#include "cluster/failed_starts.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/staying.hpp"
#include "cluster/stray_words.hpp"
#include "cluster/unfit_node.hpp"

namespace mainstay::cluster {
namespace {

// If no node reads the source, only the administrator can say that mains is back, and is believed. Returns false if a
// node reads the source.
bool forget_unread_battery(fold& at, node_id node) {
    for (const auto& each : at.state.config.cluster.nodes) {
        if (each.name != at.state.node_name(node)) continue;
        for (const auto& source : at.state.config.cluster.event_sources) {
            if (source.name != each.power_source || at.state.reader_of(source)) continue;
            at.state.power.erase(source.name);
            at.state.alarms.erase(subject_of(alarm_kind::on_battery, source.name));
            return true;
        }
    }
    return false;
}

// Names the packages that failed to halt on the node (0 = anywhere) and can be dealt with (SG 4.8); empty = none.
std::string against_halting(const fold& at, node_id node, const std::string& command) {
    std::set<std::string> failed;
    std::set<std::string> ways_out;
    for (const auto& [name, item] : at.state.packages) {
        if (item.phase != package_phase::halt_failed || (node && item.owner != node)) continue;
        auto owner = at.state.nodes.find(item.owner);
        if (owner == at.state.nodes.end() || owner->second.status != node_status::up) continue;  // nobody can
        const auto& where = owner->second.name;
        failed.insert(fmt::format("package {} failed to halt on {} ({})", name, where, item.phase_by.reason));
        ways_out.insert(fmt::format("clean up there, then hactl package halt {} (or hactl node fence {})",
                                    package_of(name), where));
    }
    std::string text;
    for (const auto& each : failed) text += (text.empty() ? "" : ", ") + each;
    for (const auto& each : ways_out) text += (&each == &*ways_out.begin() ? ": " : ", ") + each;
    return text.empty() ? text : text + ", then " + command;
}

struct halt_failures {
    std::string text;
    std::string remedy;
    bool others_active = false;  // and may still halt
};

// why_unproven() for any package on the node; `node` 0 = anywhere.
std::string why_unproven_on(const waiting& now, node_id node) {
    for (const auto& [name, item] : now.state.packages)
        if (auto why = !node || item.owner == node ? why_unproven(now, name, item) : ""; !why.empty()) return why;
    return {};
}

std::string why_it_waits(const waiting& now, const std::string& name, const package_state& item) {
    if (auto why = waits_for_address(now.state, name); !why.empty()) return why;
    if (auto why = service_warning(now.state, name); !why.empty()) return why;
    const auto* package = now.state.find_package(name);
    auto missing = package == nullptr ? std::vector<lacking>() : now.state.lacks(*package, item.owner);
    return missing.empty() ? "" : missing.front().text;
}

// `node` 0 = anywhere.
halt_failures failed_halts(const waiting& now, node_id node) {
    halt_failures found;
    for (const auto& [name, item] : now.state.packages) {
        if (!item.active() || (node && item.owner != node)) continue;
        if (item.phase != package_phase::halt_failed) {
            found.others_active = true;
            continue;
        }
        found.text += (found.text.empty() ? "package " : ", package ") + name + " failed to halt on " +
                      now.state.node_name(item.owner) + ": " + item.phase_by.reason;
        auto halt = "hactl package halt " + package_of(name);
        if (found.remedy.ends_with(halt)) continue;  // instances of one package
        found.remedy += (found.remedy.empty() ? "" : ", ") + halt;
    }
    return found;
}

// Node 0 stands for all nodes.
bool runs_nothing(const state& current, node_id id) {
    return std::none_of(current.packages.begin(), current.packages.end(),
                        [id](const auto& item) { return item.second.active() && (!id || item.second.owner == id); });
}

}  // namespace

// Forgets the node's reports about its own links and about what it has. It will report them again when it is back.
void forget_words_of(state& current, const std::string& node) {
    std::vector<std::string> ends{link_alarm("", node), arbitrator_alarm("", node)};
    for (const char* event : package_findings) ends.push_back(std::string(" ") + event + ' ' + node);
    std::erase_if(current.alarms, [&ends](const auto& item) {
        return std::any_of(ends.begin(), ends.end(), [&](const auto& end) { return item.first.ends_with(end); });
    });
}

bool is_another_up(const state& current, node_id node) {
    return std::any_of(current.nodes.begin(), current.nodes.end(), [node](const auto& item) {
        return item.first != node && item.second.status == node_status::up;
    });
}

bool takes_part(const state& current, node_id id) {
    auto found = current.nodes.find(id);
    return found != current.nodes.end() && found->second.status == node_status::up && !found->second.halted &&
           !current.halted && !current.is_detached(id);
}

// ---- node_lost ----------------------------------------------------------------------------------

void apply(fold& at, const node_lost& body) {
    auto* node = at.life(body.node, body.boot);
    if (node == nullptr) return;
    if (node->status != node_status::up) return at.refuse("node " + node->name + " is not up");
    const bool was_stopping = !node->halted && stay_of(at.state, body.node) == stay::stopping;
    node->status = node_status::lost;
    node->status_by = at.by(body.reason);
    if (was_stopping || has_left(at.state, body.node)) note_that_it_has_left(*node);
    for (auto& [source, nodes] : at.state.blind) nodes.erase(body.node);
    // A machine that is not heard may still have its disks mounted, and its servers running.
    auto strays = at.state.alarms;
    std::erase_if(strays, [&](const auto& item) {
        const auto& text = item.second.text;
        return !item.first.ends_with(stray_alarm("", node->name)) ||
               (!tells_of_stray_disk(text) && !tells_of_stray_server(text));
    });
    // An upgrade repairs nothing, and the new daemon would need many seconds to raise the same alarms again.
    if (!at.state.is_detached(body.node)) forget_words_of(at.state, node->name);
    at.state.alarms.merge(strays);
    touch_packages_of(at, body.node);
    if (!has_left(at.state, body.node)) fail_fence_test_of(at.state, body.node, at.entry.when);
    // A failed halt was to be tried again. The node may have left before it heard of that, with the parts still up.
    for (auto& [name, item] : at.state.packages)
        if (item.owner == body.node && has_failed_to_halt(item)) item.phase = package_phase::halt_failed;
}

void describe(story& told, const node_lost& body) {
    if (has_left(told.state, body.node) || has_left_unhalted(told.state, body.node))
        return told.say("node_left", "node " + told.node(body.node) + " has left");
    if (told.state.is_detached(body.node))
        return told.say("node_silent",
                        "node " + told.node(body.node) +
                            ", which is detached, is not heard: its service is stopped there, or the machine is off");
    told.say("node_lost", "node " + told.node(body.node) + " lost: " + body.reason);
}

// ---- node_back ----------------------------------------------------------------------------------

void apply(fold& at, const node_back& body) {
    auto* node = at.life(body.node, body.boot);
    if (node == nullptr) return;
    if (node->status != node_status::lost) return at.refuse("node " + node->name + " is not lost");
    node->status = node_status::up;
    node->status_by = at.by("heard again");
    touch_packages_of(at, body.node);
}

void describe(story& told, const node_back& body) {
    told.say("node_back", "node " + told.node(body.node) + " is heard again");
}

// ---- node_admin ---------------------------------------------------------------------------------

void apply(fold& at, const node_admin& body) {
    auto id = at.state.find_node(body.node);
    if (!id) return at.refuse("there is no node " + body.node + " in the configuration");
    auto& node = at.state.nodes[id];
    if (at.state.is_detached(id))
        return at.refuse("node " + body.node + " is detached: hactl node attach " + body.node + " first");
    // A node that policy halted for lack of power runs again when mains is back. A node that a person halted does not.
    bool by_policy = node.halted && node.halted_by.actor == decided_by && at.entry.actor != decided_by;
    // The same holds for a node whose service was stopped: it runs again when the service starts.
    bool by_stop = has_left(at.state, id) && is_shutting_down(at.state, id) && at.entry.actor != decided_by &&
                   !is_shutdown(at.entry.actor);
    bool takes_over = !body.run && (by_policy || by_stop);
    // With on_battery_action drain, a low battery keeps packages away from a node that is not halted.
    bool is_drained = body.run && !node.halted && at.state.lacks_power(id) && at.entry.actor != decided_by;
    if (!body.run && !takes_over && is_shutting_down(at.state, id) && !is_shutdown(at.entry.actor))
        return at.refuse("the service of node " + body.node +
                         (node.status == node_status::up
                              ? " is stopping. To keep the node halted, repeat this when it has left"
                              : " did not finish its stop. To keep the node halted, repeat this when it is back"));
    if (node.halted && !body.run && !takes_over && !is_drained && !runs_nothing(at.state, id))
        return at.refuse("the halt of node " + body.node + not_over);
    if (node.halted == !body.run && !takes_over && !is_drained)
        return at.refuse("node " + body.node +
                         (!body.run         ? " is halted already"
                          : at.state.halted ? " is not halted by itself, the cluster is: hactl cluster run"
                                            : " is not halted"));
    if (body.run && (by_policy || is_drained) && at.state.lacks_power(id) && !forget_unread_battery(at, id))
        return at.refuse(
            "node " + body.node +
            " is on battery: it takes part again when mains is back. Where that is not so, take on_battery_after "
            "out of its event source");
    // A stopping node may be gone any moment. A package started there now would be missed, and the node fenced for it.
    bool stopping = node.status == node_status::up && is_shutdown(node.halted_by.actor);
    if (body.run && stopping)
        return at.refuse("the service of node " + body.node +
                         " is stopping: the node takes part again when it is started");
    // A service that is stopping can't be refused. It halts what it can, even if something is left behind.
    bool goes_anyway = is_shutdown(at.entry.actor);
    if (!body.run && !goes_anyway)
        if (auto wrong = against_halting(at, id, "hactl node halt " + body.node); !wrong.empty())
            return at.refuse(wrong);
    node.halted = !body.run;
    node.halted_by = at.by(body.run ? "node run" : "node halt");
    if (!body.run) end_maintenance_on(at.state, id);  // SG 7.2
    // SG 5.3: node flags are enabled again when the node rejoins.
    if (body.run) {
        node.power_away = false;
        enable_rejoined_node(at.state, id);
    }
}

void describe(story& told, const node_admin& body) {
    told.out.node = body.node;
    told.say(body.run ? "node_run" : "node_halted", std::string("node ") + (body.run ? "run " : "halt ") + body.node);
}

verdict done(const waiting& now, const node_admin& asked) {
    auto id = now.state.find_node(asked.node);
    if (asked.run)
        return verdict::done("node " + asked.node + " may run packages" +
                             (has_said_it_stops(now.state, id) ? " when its service is started again" : ""));
    auto node = now.state.nodes.find(id);
    if (node != now.state.nodes.end() && !node->second.halted)
        return verdict::failed("the halt of node " + asked.node + " was taken back by " + node->second.halted_by.actor);
    if (auto why = why_unproven_on(now, id); !why.empty())
        return verdict::failed(why + ". The halt of node " + asked.node + " stays in force");
    auto failures = failed_halts(now, id);
    if (failures.others_active) return {};
    if (!failures.text.empty())
        return verdict::failed(failures.text + ". The halt of node " + asked.node +
                               " stays in force: clean up there, then " + failures.remedy + "; hactl node run " +
                               asked.node + " takes it back");
    // SG: the packages move first; the answer comes when each of them runs elsewhere or can't.
    std::string waits;
    for (const auto& [name, item] : now.state.packages) {
        bool wanted = item.switching || item.wish.to_run();
        bool will_start = item.phase == package_phase::down && wanted && !now.state.halted && now.choose(name).node;
        bool starts = item.phase == package_phase::starting;
        // The start may wait for something that never comes.
        auto why = starts ? why_it_waits(now, name, item) : std::string();
        if (!why.empty())
            waits.append("; ").append(name).append(" still starts on ").append(now.state.node_name(item.owner)) +=
                ": " + why;
        if ((starts && why.empty()) || will_start) return {};
    }
    std::string down;
    std::string off;
    std::string failed_elsewhere;
    for (const auto& [name, item] : now.state.packages) {
        bool since = node != now.state.nodes.end() && item.phase_by.when.us >= node->second.halted_by.when.us;
        if (item.phase == package_phase::down && item.failed && since && item.owner != id && !now.state.halted)
            failed_elsewhere += (failed_elsewhere.empty() ? "" : ", ") + name;
        bool here = item.phase == package_phase::down && item.owner == id && !name.contains('@');
        if (!here || now.state.halted) continue;
        if (item.switching) down += (down.empty() ? "" : ", ") + name;
        if (!item.switching && since) off += (off.empty() ? "" : ", ") + name;
    }
    if (!down.empty()) down = "; no other node can run " + down + ": hactl explain says why";
    if (!off.empty()) down += "; " + off + " stays down, because switching is off: hactl package enable";
    if (!failed_elsewhere.empty())
        down += "; " + failed_elsewhere + " failed on another node and is down: hactl explain says why";
    auto said = "node " + asked.node + " is halted" + down + waits;
    // A script must not go on to switch off the last node on which the package worked.
    return failed_elsewhere.empty() ? verdict::done(said) : verdict::failed(said);
}

std::string already_so(const state& current, const node_admin& asked) {
    auto id = current.find_node(asked.node);
    if (!id || current.is_detached(id) || current.nodes.at(id).halted == asked.run) return {};
    if (asked.run)
        return takes_part(current, id) && !current.lacks_power(id) ? "node " + asked.node + " runs already" : "";
    return runs_nothing(current, id) && !is_shutting_down(current, id) ? "node " + asked.node + " is halted already"
                                                                       : "";
}

// ---- cluster_admin ------------------------------------------------------------------------------

void apply(fold& at, const cluster_admin& body) {
    if (at.state.halted && !body.run && !runs_nothing(at.state, {}))
        return at.refuse(std::string("the halt of the cluster") + not_over);
    if (at.state.halted == !body.run)
        return at.refuse(body.run ? "the cluster is running already; hactl node run NODE for a node that is halted"
                                  : "the cluster is halted already");
    if (!body.run && !at.state.detached.empty())
        return at.refuse("node " + at.state.node_name(at.state.detached.begin()->first) +
                         " is detached, what runs there would not halt: hactl cluster attach first");
    if (!body.run)
        if (auto wrong = against_halting(at, {}, "hactl cluster halt"); !wrong.empty()) return at.refuse(wrong);
    at.state.halted = !body.run;
    at.state.halted_by = at.by(body.run ? "cluster run" : "cluster halt");
    if (!body.run) {
        for (auto& [name, item] : at.state.packages) drop_wish(item);
        return;
    }
    // A node applies the log in order, so whatever starts from now on goes by the present lease_halt_timeout.
    auto is_active = [](const auto& item) { return item.second.active(); };
    if (std::none_of(at.state.packages.begin(), at.state.packages.end(), is_active))
        at.state.halt_timeout_max = at.state.times().halt_timeout;
    // SG 5.3: cluster start sets the flags back to what the configuration says.
    for (const auto& [id, node] : at.state.nodes) enable_rejoined_node(at.state, id);
    for (auto& [name, item] : at.state.packages) {
        const auto* config = at.state.find_package(name);
        item.switching = config != nullptr && config->auto_run;
        item.switching_by = at.by("cluster run");
        forgive(at.state, name, item);
        end_maintenance(at.state, name, item);
    }
}

void describe(story& told, const cluster_admin& body) {
    told.say(body.run ? "cluster_run" : "cluster_halted", std::string("cluster ") + (body.run ? "run" : "halt"));
}

verdict done(const waiting& now, const cluster_admin& asked) {
    if (asked.run) return verdict::done("the cluster may run packages again; hactl status shows whether they start");
    if (!now.state.halted)
        return verdict::failed("the halt of the cluster was taken back by " + now.state.halted_by.actor);
    if (auto why = why_unproven_on(now, {}); !why.empty())
        return verdict::failed(why + ". The halt of the cluster stays in force");
    auto failures = failed_halts(now, {});
    if (failures.others_active) return {};
    if (!failures.text.empty())
        return verdict::failed(failures.text + ". The halt of the cluster stays in force: clean up there, then " +
                               failures.remedy + "; hactl cluster run takes it back");
    return verdict::done("the cluster is halted");
}

std::string already_so(const state& current, const cluster_admin& asked) {
    if (current.halted == asked.run || !current.detached.empty()) return {};
    if (asked.run) return "the cluster runs already; a node that is halted needs hactl node run NODE";
    return runs_nothing(current, {}) ? "the cluster is halted already" : "";
}

// ---- power_action -------------------------------------------------------------------------------

void apply(fold& at, const power_action& body) {
    auto found = at.state.nodes.find(body.node);
    if (found == at.state.nodes.end()) return at.refuse("there is no such node");
    found->second.power_away = body.away;
}

void describe(story& told, const power_action& body) {
    told.say(body.away ? "power_drain" : "power_restored",
             "node " + told.node(body.node) + (body.away ? " gives its packages away: " : " may run packages again: ") +
                 body.reason);
}

}  // namespace mainstay::cluster
