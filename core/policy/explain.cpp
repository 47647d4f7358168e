// Why a package is where it is, in sentences.
#include "policy/explain.hpp"

#include <algorithm>
#include <set>

#include "cluster/service_warnings.hpp"
#include "cluster/unfit_node.hpp"
#include "model/value.hpp"
#include "policy/decide.hpp"
#include "policy/nested_mounts.hpp"
#include "policy/next_nodes.hpp"
#include "policy/plan.hpp"
#include "policy/start_in_doubt.hpp"
#include "policy/subnet_outage.hpp"

namespace mainstay::policy {

using cluster::package_phase;

namespace {

// Returns the command that enables the package. For a multi-node package it names only this instance, if the others are
// enabled.
std::string enabling(const cluster::state& state, const std::string& instance) {
    auto command = "hactl package enable " + cluster::package_of(instance);
    const auto* config = state.find_package(instance);
    bool single = config == nullptr || config->type != package_config::kind::multi_node;
    if (single) return command;
    auto list = state.instances(*config);
    bool others = std::any_of(list.begin(), list.end(),
                              [&](const auto& name) { return name != instance && state.packages.at(name).switching; });
    return others ? command + " --node " + instance.substr(instance.find('@') + 1) : command;
}

// The packages that it needs may be disabled too, and must be enabled first.
std::string enabling_needs(const cluster::state& state, const package_config& config) {
    std::string out;
    for (const auto& link : config.dependencies) {
        const auto* other = link.up ? state.find_package(link.package) : nullptr;
        if (other == nullptr) continue;
        auto list = state.instances(*other);
        bool off = std::all_of(list.begin(), list.end(), [&](const auto& name) {
            const auto& item = state.packages.at(name);
            return !item.active() && !item.switching && !item.wish.to_run();
        });
        if (off) out += enabling(state, list.empty() ? link.package : list.front()) + ", ";
    }
    return out;
}

// Says why the package does not run, or where it is going.
std::string why_down(const cluster::state& state, const plan& made, const std::string& package) {
    const auto& now = state.packages.at(package);
    if (state.halted) return "the cluster is halted by " + flag_text(state.halted_by) + "; hactl cluster run starts it";
    if (now.maintained && !now.wish.node)
        return "only hactl package start " + package + " starts it, on " + state.node_name(now.maintained->node);
    if (!now.switching && !now.wish.to_run()) {
        const auto* config = state.find_package(package);
        auto list = config == nullptr ? std::vector<node_id>{} : state.candidates(package, *config);
        bool everywhere =
            !list.empty() && std::all_of(list.begin(), list.end(), [&](auto id) { return now.node_off.contains(id); });
        bool with_node = now.proof == cluster::proof_kind::fenced || now.proof == cluster::proof_kind::rebooted ||
                         now.proof == cluster::proof_kind::certified;
        std::string end;
        if (with_node && now.phase_by.when > now.switching_by.when) {
            end = "it ended with its node (" + now.phase_by.reason + "), and ";
        } else if (now.phase_by.reason.starts_with(to_string(cluster::report::lease_ended)) &&
                   now.start_by.when > now.switching_by.when) {
            end = "it ended with the lease of " + state.node_name(now.owner) + ", and ";
        } else if (now.failed && now.start_by.when > now.switching_by.when) {
            // A fence that hits another machine also ends a package, which is not at fault then.
            bool at_fault = now.node_off.contains(now.owner) ||
                            state.alarms.contains(cluster::subject_of(cluster::alarm_kind::package_failed, package));
            end = (at_fault ? "it has failed on " : "it has ended on ") + state.node_name(now.owner) +
                  " (hactl history says why), and ";
        }
        auto needed = config == nullptr ? std::string() : enabling_needs(state, *config);
        auto also = everywhere ? " and hactl package enable " + cluster::package_of(package) + " NODE" : std::string();
        // Its dependencies may leave it only a node for which it is switched off.
        bool is_bound = !everywhere && !now.node_off.empty() && config != nullptr && !config->dependencies.empty();
        return end + "switching is off, set by " + flag_text(now.switching_by) + "; " + needed +
               enabling(state, package) + (is_bound && !config->everywhere() ? " --all-nodes" : "") + also +
               (needed.empty() && also.empty() ? " starts it" : " start it");
    }
    const auto* item = made.find(package);
    if (item == nullptr) return "not configured";
    if (!item->where) return made.reason(*item);
    if (item->waits_for)
        return "waits until " + state.node_name(item->waits_for) + " has said what its subnets are like";
    if (state.being_fenced(item->where))
        return "waits for " + state.node_name(item->where) +
               ": a fencing device was asked to switch it off and has not answered yet";
    for (const auto& link : item->of->needs)
        if (!made.met_now(link, item->where))
            return "waits on " + state.node_name(item->where) + " for " + link.package + ", which is not up there yet";
    auto other = made.in_the_way_now(*item, item->where);
    if (!other.empty()) return "waits until " + other + ", which excludes it, has halted";
    // Other packages still use the room, until they have left or are proven gone.
    if (auto wrong = state.against_start(package, item->where); !wrong.empty())
        return "waits for " + state.node_name(item->where) + ": " + wrong;
    if (auto needed = unready_need(state, package, item->where); !needed.empty())
        return "waits until a service of " + needed + " answers again, for 10 minutes at most";
    return "starts on " + state.node_name(item->where) + ": " + made.reason(*item);
}

// Says which other packages keep this one from a node that could otherwise run it.
std::string refusal_of(const plan& made, const std::string& package, node_id node) {
    const auto* item = made.find(package);
    if (item == nullptr) return {};
    for (const auto& one : made.refused(*item))
        if (one.node == node) return made.text_of(one);
    return {};
}

// A package that must run beside this one, directly or through others, may not run on that node.
std::string against_its_needs(const cluster::state& state, const package_config& config, node_id node) {
    std::set<std::string> seen{config.name};
    for (std::vector<const package_config*> open{&config}; !open.empty();) {
        const auto* client = open.back();
        open.pop_back();
        for (const auto& item : client->dependencies) {
            const auto* needed = state.find_package(item.package);
            if (!item.up || item.location != dependency_config::place::same_node || needed == nullptr ||
                needed->everywhere() || !seen.insert(item.package).second)
                continue;
            if (const auto& now = state.packages.at(item.package); now.active() && now.owner == node) continue;
            if (const auto found = judge(state, item.package, node); !found.eligible)
                return "needs " + item.package + " on the same node, which can't run there: " + found.reason;
            open.push_back(needed);
        }
    }
    return {};
}

// Says what keeps this package from going back to the first node of its list (SG 5.7).
std::string against_failback(const cluster::state& state, const plan& made, const std::string& package, node_id node) {
    const auto* item = made.find(package);
    if (item == nullptr || !item->of->fails_back || item->of->list.empty() || item->of->list.front() != node ||
        item->where == node)
        return {};
    for (const auto& name : state.active_dependents(package))
        if (const auto* other = made.find(name); other != nullptr && other->of->rank <= item->of->rank)
            return "; no failback, because it would halt " + name + ", which is at least as important (priority)";
    if (!item->here) return {};
    if (auto inner = package_mounted_inside(state, package); !inner.empty())
        return "; no failback, because " + inner + " has a file system inside one of " + package;
    if (!is_likely_to_fail_on(state, package, node)) return {};
    return "; no failback, because a start or halt is likely to fail: see hactl status";
}

void since_and_remedy(candidate& out, obstacle what, const cluster::state& state, const std::string& package,
                      node_id node) {
    const auto& item = state.packages.at(package);
    auto host = state.nodes.find(node);
    switch (what) {
        case obstacle::lost:
            out.since = host->second.status_by.when;
            break;
        case obstacle::halted:
            out.since = host->second.halted_by.when;
            out.remedy = "hactl node run " + out.node;
            break;
        case obstacle::detached:
            out.since = state.detached.at(node).by.when;
            out.remedy = "hactl node attach " + out.node;
            break;
        case obstacle::switching:
            out.since = item.node_off.at(node).when;
            out.remedy = "hactl package enable " + cluster::package_of(package) + ' ' + out.node;
            break;
        case obstacle::pinned:
            out.since = state.find_pin(package)->by.when;
            out.remedy = "hactl package unpin " + package;
            break;
        case obstacle::site:
            out.remedy =
                std::string("hactl package ") + (item.active() ? "move " : "start ") + package + ' ' + out.node;
            break;
        case obstacle::maintenance:
            out.since = item.maintained->by.when;
            out.remedy = "hactl package maintenance off " + package;
            break;
        default:
            break;
    }
}

// A package that waits takes another one along only by priority. So an administrator has to move what it needs.
std::string move_of_needed(const cluster::state& state, const plan& made, const std::string& package, node_id node) {
    const auto* item = made.find(package);
    if (item == nullptr || item->where || item->now->active()) return {};
    const auto& nodes = state.config.cluster.nodes;
    if (std::any_of(nodes.begin(), nodes.end(), [](const auto& each) { return !each.capacities.empty(); }))
        return {};  // both may not fit there
    const auto tried = made.refused(*item);
    auto lacks_it = [node](const refusal& each) { return each.node == node && each.what == refusal::kind::unmet; };
    if (std::none_of(tried.begin(), tried.end(), lacks_it)) return {};
    for (const auto& need : item->config->dependencies) {
        const auto other = state.packages.find(need.package);
        if (need.up && need.location == dependency_config::place::same_node && other != state.packages.end() &&
            other->second.phase == package_phase::running && other->second.owner != node &&
            state.find_package(need.package)->failback_policy == package_config::failback::manual &&
            judge(state, need.package, node).eligible)
            return "hactl package move " + need.package + ' ' + state.node_name(node);
    }
    return {};
}

// If the owner is lost, nobody knows whether the package still runs there. A detached node is not watched at all.
bool owner_lost(const cluster::state& state, const cluster::package_state& item) {
    auto owner = state.nodes.find(item.owner);
    return item.active() && !state.is_detached(item.owner) && owner != state.nodes.end() &&
           owner->second.status != cluster::node_status::up;
}

}  // namespace

std::string headline(const cluster::state& state, const plan& made, const std::string& package, bool past) {
    const auto* config = state.find_package(package);
    const auto& now = state.packages.at(package);
    std::string told;
    auto owner = state.node_name(now.owner);
    bool lost = owner_lost(state, now);
    bool silent = now.active() && is_silent_detached(state, now.owner);
    switch (now.phase) {
        case package_phase::running:
            told = package + (lost || silent || past ? " ran on " : " runs on ") + owner +
                   cluster::lack_in_maintenance(state, package);
            if (const auto parts = cluster::starting_parts(state, package); !parts.empty() && !lost && !silent)
                told += ", but " + parts.front().text;
            for (const auto& subnet :
                 config == nullptr || lost || silent ? std::vector<std::string>() : awaited_subnets(state, *config))
                told.append(", but subnet ").append(subnet).append(" is down there");
            // The reason describes other nodes as they were at the start. "That node" below means the owner.
            if (!lost) told += " (at its start: " + now.phase_by.reason + ")";
            if (now.failing) told = package + " has failed on " + owner + ": " + now.phase_by.reason;
            break;
        case package_phase::starting:
            told = package + (past ? " was starting on " : " starts on ") + owner + ": " + now.phase_by.reason;
            for (const auto& lack : state.lacks(*config, now.owner)) told += "; " + lack.text;
            break;
        case package_phase::halting:
            told = package + (past ? " was halting on " : " is halting on ") + owner + ": " + now.phase_by.reason;
            if (silent) told = package + " is to halt on " + owner + ": " + now.phase_by.reason;
            break;
        case package_phase::halt_failed:
            told = package + " failed to halt on " + owner + " (" + now.phase_by.reason + ')';
            if (!lost) told += ": clean up there, then hactl package halt " + package;
            break;
        default:
            told = package + " is down: " + why_down(state, made, package);
            break;
    }
    if (const auto* partly = state.runs_partly(package)) {
        auto left_out = steps_left_out(*config, partly->steps);
        told += "; started partly: " + listed(partly->steps) + ", without " + listed(left_out);
    }
    if (now.active() && !now.switching && !now.maintained && now.phase != package_phase::halt_failed)
        told += "; switching is off, set by " + flag_text(now.switching_by) +
                (now.wish.to_run() ? ": after this request it starts nowhere else, " : ": it starts nowhere else, ") +
                enabling(state, package) + " changes that";
    if (now.maintained)
        told += "; in maintenance by " + now.maintained->by.actor +
                (now.maintained->by.reason.empty() ? "" : " (" + now.maintained->by.reason + ")");
    // The reason of its start may mention the pin already.
    const auto* pin = state.find_pin(package);
    if (pin != nullptr && !told.contains(pin_text(state, *pin))) told += "; " + pin_text(state, *pin);
    if (pin != nullptr && now.active() && pin->node != now.owner)
        told += ", where it starts next: hactl package move " + package + ' ' + state.node_name(pin->node);
    auto detached = now.active() ? state.detached.find(now.owner) : state.detached.end();
    if (detached != state.detached.end())
        told += "; " + owner + " is detached by " + flag_text(detached->second.by) +
                (silent ? ", and not heard" : ": nobody watches it, hactl node attach " + owner + " brings it back");
    if (lost) told += "; that node is lost and not yet proven dead";
    if (lost && now.phase == package_phase::halt_failed) told += ". hactl node fence " + owner + " gives that proof";
    if (auto why = cluster::waits_for_address(state, package); !why.empty() && !past) told += "; " + why;
    if (auto why = cluster::service_warning(state, package); !why.empty() && !past) told += "; " + why;
    return told;
}

explanation explain(const cluster::state& state, const std::string& package, std::optional<wall_time> at, bool past) {
    explanation out;
    const auto* config = state.find_package(package);
    auto item = state.packages.find(package);
    if (config == nullptr || item == state.packages.end()) {
        out.headline = "there is no package " + package;
        return out;
    }
    const auto& now = item->second;
    plan made(state);
    out.headline = headline(state, made, package, past);
    if (const auto* pin = state.find_pin(package)) out.pinned = *pin;
    auto next = next_nodes(state, made, at).of(package);
    for (node_id node : state.candidates(package, *config)) {
        candidate one;
        one.node = state.node_name(node);
        auto found = judge(state, package, node);
        auto others = refusal_of(made, package, node);
        if (found.eligible && now.wish.node != node && state.across_sites(*config, node))
            found = {false,
                     "at site " + state.site_of(node) + ", and it is at home at site " + state.current_site(package) +
                         " (site_preferred_manual)",
                     obstacle::site};
        if (found.eligible && !now.switching && !now.maintained)
            found.reason = "in the cluster; it starts there by command only";
        if (found.eligible && config->by_site()) found.reason += ", at site " + state.site_of(node);
        // The plan has not tried nodes that the package does not need. If its own node were lost, the packages in the
        // way might be lost as well.
        bool untried = found.eligible && others.empty() && node != next && node != now.owner && !now.maintained;
        if (auto wrong = untried ? state.against_start(package, node) : std::string(); !wrong.empty())
            found.reason += "; not as things are: " + wrong;
        if (untried) others = against_its_needs(state, *config, node);
        if (found.eligible && !others.empty()) found = {false, others, obstacle::others};
        if (found.eligible && now.phase == package_phase::halt_failed)
            found = {false, "something of it may be left on " + state.node_name(now.owner), obstacle::none};
        if (found.eligible && cluster::is_unfit(state, package, node))
            found.reason += "; but a start is likely to fail, because " + cluster::why_unfit(state, package, node);
        if (auto lack = found.eligible ? awaited_resource(state, package, node) : ""; !lack.empty())
            found.reason += "; but a start would wait, because " + lack;
        if (found.eligible) found.reason += against_failback(state, made, package, node);
        one.text = found.reason;
        if (now.active() && node == now.owner) {
            one.verdict = candidate::verdict_type::here;
            one.text = (past || owner_lost(state, now) || is_silent_detached(state, node) ? "last known as " : "") +
                       std::string(to_string(now.phase)) + " here, generation " + std::to_string(now.generation.value) +
                       ", started because: " + now.start_by.reason + "; proof: " + to_string(now.proof);
            one.since = now.phase_by.when;
        } else if (!found.eligible) {
            since_and_remedy(one, found.what, state, package, node);
            if (found.what == obstacle::others) one.remedy = move_of_needed(state, made, package, node);
        } else {
            one.verdict = node == next ? candidate::verdict_type::next : candidate::verdict_type::could;
        }
        out.nodes.push_back(std::move(one));
    }
    return out;
}

std::string candidate::line() const {
    auto told = verdict == verdict_type::next     ? "next: " + text
                : verdict == verdict_type::cannot ? "cannot: " + text
                                                  : text;
    return remedy.empty() ? told : told + "; " + remedy;
}

}  // namespace mainstay::policy
