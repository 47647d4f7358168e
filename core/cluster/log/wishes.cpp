// What an administrator asks of a package: start, halt, move, enable, disable.
#include <algorithm>

#include "base/switching_words.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/staying.hpp"
#include "model/partial_start.hpp"

namespace mainstay::cluster {
namespace {

// The node by name if the package may be sent there now; else refused with the reason.
node_id destination(fold& at, const std::string& name, const package_state& item, const std::string& node) {
    auto id = at.state.find_node(node);
    const auto* config = at.state.find_package(name);
    if (!id || config == nullptr) {
        at.refuse("there is no node " + node + " in the configuration");
        return {};
    }
    auto list = at.state.candidates(name, *config);
    auto wrong = std::string();
    if (!std::ranges::contains(list, id)) {
        at.refuse("node " + node + " is not in the node list of package " + name);
    } else if (wrong = at.state.against_pin(name, id); !wrong.empty()) {
        at.refuse("package " + name + " may not go to " + node + ": " + wrong);
    } else if (at.state.halted) {
        at.refuse("the cluster is halted: hactl cluster run");
    } else if (!at.state.may_host(id)) {
        const auto& found = at.state.nodes[id];
        at.refuse("node " + node + " can't run packages: it " +
                  (found.halted && !has_left(at.state, id) ? "is halted"
                   : at.state.is_detached(id)              ? "is detached"
                   : at.state.lacks_power(id)              ? "is on battery"
                   : at.state.too_old(id)                  ? "is too old for the cluster's feature level"
                                                           : words_of_absence(at.state, id)));
    } else if (item.node_off.contains(id)) {
        at.refuse("package " + name + " is disabled on " + node + " (" + item.node_off.at(id).reason +
                  "): hactl package enable " + package_of(name) + " --node " + node);
    } else if (wrong = at.state.against_start(name, id); !wrong.empty()) {
        at.refuse("package " + name + " can't run on " + node + " now: " + wrong);
    } else {
        return id;
    }
    return {};
}

// True when a node of the list could take the package; else refused.
bool somewhere(fold& at, const std::string& name, const package_state& item, node_id except) {
    const auto* config = at.state.find_package(name);
    std::string wrong;
    if (const auto* held = at.state.find_pin(name); held != nullptr && held->node == except) {
        at.refuse("package " + name + " can't go elsewhere: " + at.state.against_pin(name, {}));
        return false;
    }
    if (config != nullptr)
        for (node_id node : at.state.candidates(name, *config)) {
            if (node == except || !at.state.may_host(node) || item.node_off.contains(node)) continue;
            auto found = at.state.against_pin(name, node);
            if (found.empty() && at.state.across_sites(*config, node))
                found = "at site " + at.state.site_of(node) + ", to be named (site_preferred_manual)";
            if (found.empty()) found = at.state.against_start(name, node);
            if (found.empty()) return true;
            if (wrong.empty()) wrong = "; " + at.state.node_name(node) + ": " + found;
        }
    at.refuse("no " + std::string(except ? "other " : "") + "node of the node list of package " + name + " can run it" +
              wrong + ": hactl explain " + name);
    return false;
}

// SG 5.2: all enabled nodes of a multi-node package, or the one named.
void run_everywhere(fold& at, const package_start_asked& body) {
    if (at.state.halted) return at.refuse("the cluster is halted: hactl cluster run");
    std::string wrong;
    bool any = false;
    for (const auto& name : at.instances(body.package)) {
        auto node = name.substr(name.find('@') + 1);
        auto& item = at.state.packages[name];
        if (!body.node.empty() && node != body.node) continue;
        if (item.active()) {
            wrong = "it is " + std::string(to_string(item.phase)) + " on " + node + " already";
            continue;
        }
        auto id = destination(at, name, item, node);
        if (id) {
            item.wish.node = id;
            item.wish.by = at.entry.actor;
            forgive(at.state, name, item);
            any = true;
        } else {
            wrong = std::exchange(at.outcome.refusal, {});
            at.outcome.accepted = true;
        }
    }
    if (!any) at.refuse(wrong.empty() ? "node " + body.node + " is not in the node list of " + body.package : wrong);
}

// Says why it is useless to wait for the end of the package; empty = go on waiting.
std::string why_it_goes_on(const waiting& now, const std::string& package, const package_state& item) {
    if (item.phase == package_phase::halt_failed)
        return "package " + package + " failed to halt: " + item.phase_by.reason;
    bool runs = item.phase == package_phase::starting || item.phase == package_phase::running;
    if (runs && item.wish.halt_by.empty()) return "package " + package + " was started again: " + item.phase_by.reason;
    auto owner = now.state.node_name(item.owner);
    if (is_silent_detached(now.state, item.owner))
        return "node " + owner + " is detached and not heard: package " + package +
               " is halted there when it is back. If it is off: hactl node fence " + owner;
    return why_unproven(now, package, item);
}

// One, or one for each node of a multi-node package.
std::vector<const package_state*> states_of(const waiting& now, const std::string& name, const std::string& node = "") {
    std::vector<const package_state*> list;
    const auto* config = now.state.find_package(name);
    if (config == nullptr) return list;
    for (const auto& instance : now.state.instances(*config))
        if (auto found = now.state.packages.find(instance);
            found != now.state.packages.end() && (node.empty() || instance == instance_name(*config, node)))
            list.push_back(&found->second);
    return list;
}

verdict wait_for_all(const waiting& now, const std::string& name, const std::vector<const package_state*>& list) {
    std::string where;
    std::string stuck;  // nobody waits here until these nodes can run it
    for (const auto* item : list) {
        if (item->phase == package_phase::starting) return {};
        if (item->phase == package_phase::down && item->wish.node) {
            auto node = now.state.node_name(item->wish.node);
            if (now.choose(instance_name(*now.state.find_package(name), node)).node) return {};
            stuck += (stuck.empty() ? "" : ", ") + node;
        }
        if (item->phase == package_phase::running)
            where += (where.empty() ? "" : ", ") + now.state.node_name(item->owner);
    }
    if (!stuck.empty()) stuck = "can't start on " + stuck + " as things are: hactl explain " + name;
    if (where.empty())
        return verdict::failed("package " + name + ' ' +
                               (stuck.empty() ? "did not start: " + list.front()->phase_by.reason : stuck));
    return verdict::done("package " + name + " runs on " + where + (stuck.empty() ? "" : "; it " + stuck));
}

// Names the packages that need the moved one and can't follow it.
std::string left_down(const waiting& now, const std::string& moved) {
    std::string down;
    for (const auto& [name, item] : now.state.packages) {
        const auto* config = now.state.find_package(name);
        bool follows = config != nullptr && config->needs(moved) && item.phase == package_phase::down;
        if (follows && item.switching && !now.choose(name).node) down += (down.empty() ? "" : ", ") + name;
    }
    return down.empty() ? down : "; no node can run " + down + " now, which needs it: hactl explain says why";
}

std::string partly_running(const waiting& now, const std::string& name) {
    const auto* item = now.state.runs_partly(name);
    return item == nullptr ? std::string() : ", partly: " + listed(item->steps);
}

// For a multi-node package that runs somewhere: names an instance that was asked for and is not there.
std::string missing_instance(const waiting& now, const std::string& name, const std::string& node) {
    for (const auto* item : states_of(now, name, node)) {
        if (item->phase == package_phase::running || (node.empty() && !now.state.may_host(item->owner))) continue;
        if (item->failed && (!node.empty() || item->phase_by.reason.starts_with("start_")))
            return "; it did not start on " + now.state.node_name(item->owner) + ": " + item->phase_by.reason;
        if (!node.empty()) return "; it does not run on " + node;
    }
    return {};
}

// If the package runs, but not where it was sent, the command has failed.
verdict wait_for_run_on(const waiting& now, const std::string& name, const std::string& node) {
    auto found = wait_for_run(now, name);
    auto item = now.state.packages.find(name);
    if (found.is_done() && item == now.state.packages.end())
        if (auto missing = missing_instance(now, name, node); !missing.empty())
            return verdict::failed(found.text + missing);
    auto wanted = now.state.find_node(node);
    bool elsewhere = found.is_done() && wanted && item != now.state.packages.end() && item->second.active() &&
                     item->second.owner != wanted;
    if (!elsewhere) return found;
    auto off = item->second.node_off.find(wanted);
    auto why = off == item->second.node_off.end() ? std::string() : ": " + off->second.reason;
    // Without a reason we don't know how far it came: that node may have been lost after the start.
    return verdict::failed("package " + name + (why.empty() ? " is not on " : " did not start on ") + node + why +
                           "; it runs on " + now.state.node_name(item->second.owner));
}

// Of a package on a silent node we know only what it did last.
std::string active_on(const state& current, const std::string& name, const package_state& item) {
    auto text = std::string(to_string(item.phase)) + " on " + current.node_name(item.owner);
    auto owner = current.nodes.find(item.owner);
    if (current.is_detached(item.owner))
        return "package " + name + " was " + text + ", which is detached and does not watch it";
    if (owner == current.nodes.end() || owner->second.status == node_status::up)
        return item.phase == package_phase::halt_failed
                   ? after_failed_halt(current, name, item)
                   : "package " + name + " is " + text + lack_in_maintenance(current, name);
    return "package " + name + " was " + text + ", which is not heard now: hactl explain " + package_of(name);
}

std::string runs_already(const state& current, const std::string& package, const std::string& node) {
    std::string where;
    bool so = all_instances(current, package, node, [&](const auto& name, const auto& item) {
        where += (where.empty() ? "" : ", ") + current.node_name(item.owner);
        bool stays = !item.failing && !item.wish.to_run() && item.wish.halt_by.empty();
        return item.phase == package_phase::running && stays && !item.maintained && takes_part(current, item.owner) &&
               current.runs_partly(name) == nullptr;
    });
    return so && (node.empty() || where == node) ? "package " + package + " runs on " + where + " already" : "";
}

}  // namespace

std::string after_failed_halt(const state& current, const std::string& name, const package_state& item) {
    return "package " + name + " failed to halt on " + current.node_name(item.owner) +
           ": clean up there, then hactl package halt " + package_of(name);
}

void forgive(state& current, const std::string& name, package_state& item) {
    item.failed = false;
    item.failovers.clear();
    current.alarms.erase(subject_of(alarm_kind::failover_limit, name));
}

void drop_wish(package_state& item) {
    item.wish.node = item.wish.avoid = node_id{};
    item.wish.anywhere = false;
    item.wish.by.clear();
}

void end_wish(package_state& item) {
    // Keep a wish for another node: it was made while the package started or ran here.
    bool own = item.wish.node ? item.wish.node == item.owner : item.wish.anywhere && !item.wish.avoid;
    if (own) drop_wish(item);
}

bool run_failover(fold& at, const std::string& name, std::string where) {
    auto refused = [&](std::string why) {
        at.refuse(std::move(why));
        return false;
    };
    auto& item = at.state.packages[name];
    if (item.active()) return refused(active_on(at.state, name, item));
    if (at.state.halted) return refused("the cluster is halted: hactl cluster run");
    if (item.maintained) {
        auto own = at.state.node_name(item.maintained->node);
        if (!where.empty() && where != own)
            return refused("package " + name + " is in maintenance on " + own + " and may run there only");
        where = own;
    }
    if (where.empty()) {
        if (!somewhere(at, name, item, node_id{})) return false;
        drop_wish(item);
        item.wish.anywhere = true;
    } else {
        auto id = destination(at, name, item, where);
        if (!id) return false;
        drop_wish(item);
        item.wish.node = id;
    }
    forgive(at.state, name, item);
    item.wish.by = at.entry.actor;
    return true;
}

bool nothing_needs(fold& at, const std::string& instance, const package_config& package, bool moves) {
    for (const auto& other : at.state.active_dependents(instance)) {
        const auto* config = at.state.find_package(other);
        bool follows = moves && (!config->priority || (package.priority && *config->priority > *package.priority));
        if (follows) continue;
        at.refuse("package " + other + " needs " + package.name +
                  (moves ? " and is more important: hactl package move " : ": hactl package halt ") +
                  package_of(other) + (moves ? "" : " first"));
        return false;
    }
    return true;
}

// A detached package can be halted only while its node is in the cluster (SG 7.4). The same holds after a failed halt:
// a lost node does not try again, and the package would only look as if it had been ended.
bool may_halt_there(fold& at, const std::string& instance) {
    const auto& item = at.state.packages[instance];
    const auto& node = at.state.nodes[item.owner];
    bool nobody_tries = item.phase == package_phase::halt_failed && node.status == node_status::lost;
    if (nobody_tries) {
        at.refuse("package " + instance + " failed to halt on " + node.name + ", which is lost: only a new boot of " +
                  node.name + ", or a proof that it is off, ends it");
        return false;
    }
    auto wrong = at.state.against_touching(instance);
    if (wrong.empty() || node.status == node_status::up) return true;
    at.refuse("package " + instance + " can't be halted, " + wrong);
    return false;
}

void stop(fold& at, const std::string& instance) {
    auto& item = at.state.packages[instance];
    forgive(at.state, instance, item);
    item.switching = false;  // SG 4.8: cmhaltpkg disables AUTO_RUN
    item.switching_by = at.by("package halt");
    item.wish.node = item.wish.avoid = node_id{};
    item.wish.anywhere = false;
    if (item.active()) item.wish.halt_by = at.entry.actor;
    if (item.phase == package_phase::halt_failed) item.phase = package_phase::halting;  // try again
}

// `node` empty = everywhere.
verdict wait_for_halt(const waiting& now, const std::string& package, const std::string& node) {
    for (const auto* item : states_of(now, package, node)) {
        if (item->phase == package_phase::down) continue;
        auto wrong = why_it_goes_on(now, package, *item);
        if (wrong.empty()) return {};
        // The wish stays, also when its node is back or proven dead.
        if (!item->wish.halt_by.empty() && item->phase != package_phase::halt_failed)
            wrong.append(". ")
                .append(package)
                .append(" is switched off from now on: hactl package enable ")
                .append(package)
                .append(" lets it start again after that halt");
        return verdict::failed(std::move(wrong));
    }
    return verdict::done("package " + package + " is halted" + (node.empty() ? "" : " on " + node));
}

verdict wait_for_run(const waiting& now, const std::string& name) {
    auto list = states_of(now, name);
    if (list.empty()) return verdict::failed("package " + name + " was removed");
    if (!now.state.packages.contains(name) || list.size() > 1) return wait_for_all(now, name, list);
    const auto* item = list.front();
    auto where = now.state.node_name(item->owner);
    if (item->phase == package_phase::running && item->generation > now.before) {
        bool stays = !item->switching && !item->maintained;
        return verdict::done(
            "package " + name + " runs on " + where + partly_running(now, name) +
            (stays ? "; its switching is off, so it stays down after any failure: hactl package enable " + name
                   : std::string()));
    }
    if (item->phase == package_phase::halt_failed)
        return verdict::failed("package " + name + " failed to halt on " + where + ": " + item->phase_by.reason);
    if (auto why = why_unproven(now, name, *item); !why.empty()) return verdict::failed(why);
    // Nobody can say how long the start will wait for the address.
    if (auto why = waits_for_address(now.state, name); !why.empty()) return verdict::failed(why);
    bool wish = item->wish.to_run();
    if (now.state.halted && !wish) return verdict::failed("the cluster is halted: package " + name + " is not started");
    if (item->phase == package_phase::running && !wish)
        return verdict::failed("package " + name + " stays on " + where);
    if (item->phase == package_phase::down && !item->switching && !wish)
        return verdict::failed("package " + name + " did not start: " + item->phase_by.reason);
    // It has failed wherever it may run now. Nobody waits here until that changes.
    if (item->phase == package_phase::down && !now.choose(name).node)
        return verdict::failed("package " + name + " did not start: " + item->phase_by.reason +
                               "; no node can run it as things are: hactl explain " + name);
    return {};
}

// With `node`, a package that runs on several nodes is looked at only there. False if there is no such instance.
bool all_instances(const state& current, const std::string& package, const std::string& node,
                   const instance_test& test) {
    const auto* config = current.find_package(package);
    if (config == nullptr) return false;
    auto names = node.empty() ? current.instances(*config) : std::vector{instance_name(*config, node)};
    return std::all_of(names.begin(), names.end(), [&](const auto& name) {
        return current.packages.contains(name) && test(name, current.packages.at(name));
    });
}

// ---- package_start_asked ------------------------------------------------------------------------

void apply(fold& at, const package_start_asked& body) {
    auto list = at.instances(body.package);
    if (list.empty()) return;
    if (at.state.find_package(body.package)->everywhere()) return run_everywhere(at, body);
    if (run_failover(at, body.package, body.node)) at.state.partial_starts.erase(body.package);
}

void describe(story& told, const package_start_asked& body) {
    told.say("package_start_asked", "package start " + told.package_on(body.package, body.node));
}

verdict done(const waiting& now, const package_start_asked& asked) {
    return wait_for_run_on(now, asked.package, asked.node);
}

std::string already_so(const state& current, const package_start_asked& asked) {
    return runs_already(current, asked.package, asked.node);
}

// ---- package_halt_asked -------------------------------------------------------------------------

void apply(fold& at, const package_halt_asked& body) {
    auto list = at.instances(body.package);
    if (list.empty()) return;
    const auto& config = *at.state.find_package(body.package);
    if (config.type == package_config::kind::system_multi_node)
        return at.refuse("a system_multi_node package ends with its node: hactl node halt");
    bool any = std::any_of(list.begin(), list.end(), [&](const auto& name) {
        const auto& item = at.state.packages[name];
        return item.active() || item.wish.to_run() || item.switching;
    });
    if (!any) return at.refuse("package " + body.package + " is halted already");
    for (const auto& name : list)
        if (at.state.packages[name].active() && (!nothing_needs(at, name, config, false) || !may_halt_there(at, name)))
            return;
    for (const auto& name : list) stop(at, name);
}

void describe(story& told, const package_halt_asked& body) {
    told.say("package_halt_asked", "package halt " + told.package_on(body.package, ""));
}

verdict done(const waiting& now, const package_halt_asked& asked) { return wait_for_halt(now, asked.package, ""); }

std::string already_so(const state& current, const package_halt_asked& asked) {
    bool so = all_instances(current, asked.package, "", [](const auto&, const auto& item) {
        return !item.active() && !item.switching && !item.wish.to_run();
    });
    return so ? "package " + asked.package + " is halted already" : "";
}

// ---- package_halt_asked_on ----------------------------------------------------------------------

// Halts the package only if it runs on that node (SG 4.8, cmhaltpkg -n). Of a multi-node package, only that instance is
// halted and switched off.
void apply(fold& at, const package_halt_asked_on& body) {
    auto list = at.instances(body.package);
    if (list.empty()) return;
    const auto& config = *at.state.find_package(body.package);
    if (config.type == package_config::kind::system_multi_node)
        return at.refuse("a system_multi_node package ends with its node: hactl node halt " + body.node);
    auto id = at.state.find_node(body.node);
    if (!id) return at.refuse("there is no node " + body.node + " in the configuration");
    auto name = instance_name(config, body.node);
    auto found = at.state.packages.find(name);
    bool wanted =
        config.everywhere() && found != at.state.packages.end() && (found->second.switching || found->second.wish.node);
    bool there = found != at.state.packages.end() && found->second.active() && found->second.owner == id;
    if (!there && !wanted) return at.refuse("package " + body.package + " does not run on " + body.node);
    if (there && (!nothing_needs(at, name, config, false) || !may_halt_there(at, name))) return;
    stop(at, name);
}

void describe(story& told, const package_halt_asked_on& body) {
    told.say("package_halt_asked", "package halt " + told.package_on(body.package, body.node));
}

verdict done(const waiting& now, const package_halt_asked_on& asked) {
    return wait_for_halt(now, asked.package, asked.node);
}

// ---- package_move -------------------------------------------------------------------------------

void apply(fold& at, const package_move& body) {
    auto list = at.instances(body.package);
    if (list.empty()) return;
    const auto& config = *at.state.find_package(body.package);
    if (config.everywhere()) return at.refuse("package " + body.package + " runs on its nodes at once and can't move");
    auto* item = &at.state.packages[body.package];
    if (!item->active()) return at.refuse("package " + body.package + " is down: hactl package start " + body.package);
    if (item->phase == package_phase::halting) return at.refuse("package " + body.package + " is halting");
    if (item->phase == package_phase::halt_failed) return at.refuse(after_failed_halt(at.state, body.package, *item));
    if (item->maintained)
        return at.refuse("package " + body.package + " is in maintenance: hactl package maintenance off " +
                         body.package);
    if (auto wrong = at.state.against_touching(body.package); !wrong.empty())
        return at.refuse("package " + body.package + " can't move, " + wrong);
    if (!nothing_needs(at, body.package, config, true)) return;
    if (body.node.empty()) {
        if (!somewhere(at, body.package, *item, item->owner)) return;
        drop_wish(*item);
        item->wish.avoid = item->owner;
        item->wish.anywhere = true;
    } else {
        const bool is_to_leave = item->wish.avoid == item->owner || (item->wish.node && item->wish.node != item->owner);
        if (at.state.find_node(body.node) == item->owner && is_to_leave)
            return at.refuse("package " + body.package + " is being moved away from " + body.node +
                             ". Move it back when that is done");
        if (at.state.find_node(body.node) == item->owner && item->owner)
            return at.refuse(item->phase == package_phase::running &&
                                     at.state.nodes[item->owner].status == node_status::up
                                 ? "package " + body.package + " runs on " + body.node + " already"
                                 : active_on(at.state, body.package, *item));
        auto id = destination(at, body.package, *item, body.node);
        if (!id) return;
        drop_wish(*item);
        item->wish.node = id;
        // A move is meant to leave the package running, also if it does not start there.
        item->wish.anywhere = !item->switching;
    }
    item->wish.by = at.entry.actor;
}

void describe(story& told, const package_move& body) {
    told.say("package_move_asked", "package move " + told.package_on(body.package, body.node));
}

verdict done(const waiting& now, const package_move& asked) {
    auto found = wait_for_run_on(now, asked.package, asked.node);
    if (!found.is_done()) return found;
    const auto moved = now.state.packages.find(asked.package);
    if (asked.node.empty() && moved != now.state.packages.end() && moved->second.owner == now.from)
        return verdict::failed("package " + asked.package + " was halted, and has started again on " +
                               now.state.node_name(now.from) + ". hactl explain " + asked.package + " says why");
    for (const auto& name : now.followers) {
        auto item = now.state.packages.find(name);
        // An administrator may have halted or removed it meanwhile.
        if (item == now.state.packages.end() || !(item->second.switching || item->second.failed)) continue;
        auto follows = wait_for_run({now.state, generation{}, now.self, now.choose}, name);
        if (!follows.over) return {};
        if (follows.has_failed) return verdict::failed(found.text + ", but " + follows.text);
    }
    found.text += left_down(now, asked.package);
    return found;
}

std::string already_so(const state& current, const package_move& asked) {
    return asked.node.empty() || !current.packages.contains(asked.package)
               ? ""
               : runs_already(current, asked.package, asked.node);
}

// ---- package_move_given_up ----------------------------------------------------------------------

void apply(fold& at, const package_move_given_up& body) {
    auto* item = at.package(body.package);
    if (item != nullptr) drop_wish(*item);
}

void describe(story& told, const package_move_given_up& body) {
    told.out.package = body.package;
    told.say("package_move_over", "package " + body.package + " stays as it is: " + body.reason);
}

// ---- package_switching --------------------------------------------------------------------------

namespace {

void set_switching(fold& at, const package_switching& body, const std::string& reason) {
    auto list = at.instances(body.package);
    if (list.empty()) return;
    const auto& config = *at.state.find_package(body.package);
    // A system_multi_node package may be enabled, because a failure may have switched it off.
    bool may = body.enabled;
    if (config.type == package_config::kind::system_multi_node && !may)
        return at.refuse("a system_multi_node package starts and ends with its node: hactl node halt, hactl node run");
    auto id = body.node.empty() ? node_id{} : at.state.find_node(body.node);
    if (!body.node.empty() && !id) return at.refuse("there is no node " + body.node + " in the configuration");
    auto nodes = at.state.node_list(config);
    if (id && !std::ranges::contains(nodes, id))
        return at.refuse("node " + body.node + " is not in the node list of package " + body.package);
    if (body.enabled && body.node.empty() && at.state.packages[list.front()].maintained)
        return at.refuse("package " + body.package + " is in maintenance: hactl package maintenance off " +
                         body.package);
    for (const auto& name : list) {
        auto& item = at.state.packages[name];
        if (body.enabled) forgive(at.state, name, item);
        const bool by_stop = is_shutdown(at.entry.actor);
        if (by_stop) keep_failed_start_over_stop(at.state, name, at.entry.origin);
        if (body.enabled && !by_stop) at.state.alarms.erase(subject_of(alarm_kind::active_twice, name));
        for (node_id node : nodes)
            if (body.enabled && !by_stop && (!id || node == id)) forget_failed_start(at.state, name, node);
        if (body.node.empty()) {
            item.switching = body.enabled;
            item.switching_by = at.by(reason);
        } else if (body.enabled) {
            item.node_off.erase(id);
            // `package halt --node` has switched it off, and nothing else would switch it on alone.
            bool own = config.everywhere() && name == instance_name(config, body.node);
            if (!own) continue;
            item.switching = true;
            item.switching_by = at.by(reason);
        } else {
            item.node_off[id] = at.by(reason);
        }
    }
}

}  // namespace

void apply(fold& at, const package_switching& body) {
    set_switching(at, body, body.enabled ? "package enable" : "package disable");
}

void describe(story& told, const package_switching& body) {
    told.say("package_switching", std::string("package ") + (body.enabled ? "enable " : "disable ") +
                                      told.package_on(body.package, body.node));
}

// A package that is enabled as a whole still goes to no node where it has failed.
verdict done(const waiting& now, const package_switching& asked) {
    if (!asked.enabled && !asked.node.empty())
        return verdict::done("done. This ends when " + asked.node +
                             " joins the cluster again, for example after a boot");
    std::string off;
    if (asked.enabled && asked.node.empty())
        for (const auto* item : states_of(now, asked.package))
            for (const auto& [id, by] : item->node_off)
                off += (off.empty() ? "" : ", ") + now.state.node_name(id) + " (" + by.reason + ")";
    if (off.empty()) return verdict::done("done");
    return verdict::done("switching of package " + asked.package + " is on, but it is still off on " + off +
                         ": hactl package enable " + asked.package + " NODE, or --all-nodes");
}

// ---- package_first_enable -----------------------------------------------------------------------

void apply(fold& at, const package_first_enable& body) {
    for (const auto& name : at.instances(body.package)) {
        const auto& item = at.state.packages[name];
        if (!item.switching && item.switching_by.reason != new_in_running_cluster)
            return at.refuse("its switching stays off, because of \"" + item.switching_by.reason + "\" by " +
                             item.switching_by.actor);
    }
    if (at.outcome.accepted) apply(at, package_switching{body.package, "", true});
}

void describe(story& told, const package_first_enable& body) {
    told.say("package_switching", "package enable " + told.package_on(body.package, "") + ", as part of package add");
}

verdict done(const waiting& now, const package_first_enable& asked) {
    return done(now, package_switching{asked.package, "", true});
}

// ---- package_disable ----------------------------------------------------------------------------

// The reason of a flag begins with our own words, because other code reads from them why the flag is off.
void apply(fold& at, const package_disable& body) {
    if (auto wrong = against_reason(body.reason); !wrong.empty()) return at.refuse(std::move(wrong));
    set_switching(at, {body.package, body.node, false}, "package disable: " + body.reason);
}

void describe(story& told, const package_disable& body) {
    told.say("package_switching", "package disable " + told.package_on(body.package, body.node) + ": " + body.reason);
}

verdict done(const waiting& now, const package_disable& asked) {
    return done(now, package_switching{asked.package, asked.node, false});
}

}  // namespace mainstay::cluster
