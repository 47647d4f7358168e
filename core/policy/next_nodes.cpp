#include "policy/next_nodes.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "cluster/apply.hpp"
#include "cluster/dependents.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/silent_subnet.hpp"
#include "cluster/staying.hpp"
#include "cluster/stray_words.hpp"
#include "cluster/unfit_node.hpp"
#include "policy/decide.hpp"
#include "policy/nested_mounts.hpp"
#include "policy/restarts.hpp"
#include "policy/short_limits.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::policy {

namespace {

// The move halts the packages that need this one. They come back only if they may start automatically.
std::string against_leaving_down(const cluster::state& state, const std::string& moved) {
    auto found = state.packages.find(moved);
    if (found == state.packages.end() || !found->second.active()) return {};
    for (const auto& name : cluster::all_active_dependents(state, moved)) {
        const auto& item = state.packages.at(name);
        if (item.switching || item.wish.to_run() || item.maintained) continue;
        return fmt::format(
            "package {0} needs {1}: it would be halted for the move and stay down, because its "
            "switching is off; hactl package enable {0} or hactl package halt {0} first",
            name, moved);
    }
    return {};
}

std::string against_unready_need(const cluster::state& state, const std::string& package, node_id node) {
    const auto needed = unready_need(state, package, node);
    return needed.empty() ? ""
                          : "its start would wait or fail, because a service of " + needed + " does not answer yet";
}

std::string why_it_fails_there(const cluster::state& state, const std::string& package, node_id node) {
    auto why = cluster::why_unfit(state, package, node);
    if (why.empty()) why = cluster::why_halt_fails(state, package);
    if (why.empty()) why = copy_of_service_on(state, package, node);
    return why.empty() ? awaited_resource(state, package, node) : why;
}

// The cause that keeps the package from starting would make it fail on every node in turn.
std::string against_start_in_doubt(const cluster::state& state, const std::string& moved) {
    auto found = state.packages.find(moved);
    if (found == state.packages.end() || !found->second.active()) return {};
    auto name = start_in_doubt(state, moved);
    if (name.empty()) return {};
    auto part = cluster::failed_to_add(state, name);
    if (part.empty() && is_adding_a_part(state, name))
        return "package " + name +
               " is still starting a part that was added: wait for package_changed in hactl history, or halt it";
    if (part.empty() && !cluster::fails_changed_check(state, name))
        return "package " + name +
               " has not passed its check since it was changed: try again when that warning has left hactl status";
    auto doubt =
        part.empty() ? " fails a check that was changed while it ran" : " did not take " + part + " when it was added";
    return fmt::format(
        "package {0}{1}{2}, and may start nowhere any more: mend its configuration first. To try it all the same: "
        "hactl package halt {0}, then hactl package start",
        name, name == moved ? "" : " would be halted too. It", doubt);
}

// `moved`, and the active packages that it takes along.
std::vector<std::string> moving_with(const cluster::state& state, const std::string& moved, const plan& before,
                                     const plan& after) {
    std::vector<std::string> all{moved};
    for (const auto& name : cluster::tied_packages(state, moved))
        if (const auto node = after.find(name)->where;
            node && node != before.find(name)->where && state.packages.at(name).active())
            all.push_back(name);
    return all;
}

// The first of `moving`, and the others that need none of them. All that halts with the rest halts with one of these.
std::vector<std::string> most_needed(const cluster::state& state, std::vector<std::string> moving) {
    std::set<std::string> dependents;
    for (const auto& name : moving)
        for (auto& other : state.active_dependents(name)) dependents.insert(std::move(other));
    dependents.erase(moving.front());
    std::erase_if(moving, [&dependents](const auto& name) { return dependents.contains(name); });
    return moving;
}

// A package that needs this one may not be able to follow it.
std::string against_stranding(const cluster::state& state, const cluster::package_move& move) {
    auto found = state.packages.find(move.package);
    if (found == state.packages.end() || !found->second.active()) return {};
    auto halted = cluster::all_active_dependents(state, move.package);
    if (halted.empty() && state.find_package(move.package)->dependencies.empty()) return {};
    auto then = state;
    auto& wish = then.packages.at(move.package).wish;
    wish.node = state.find_node(move.node);
    wish.avoid = move.node.empty() ? found->second.owner : node_id{};
    wish.anywhere = move.node.empty() || !found->second.switching;
    const plan before(state);
    const plan after(then);
    const auto moving = moving_with(state, move.package, before, after);
    const auto bases = most_needed(state, moving);
    for (const auto& needed : bases) {
        if (auto wrong = against_leaving_down(then, needed); !wrong.empty()) return wrong;
        if (auto wrong = against_start_in_doubt(state, needed); !wrong.empty()) return wrong;
        for (const auto& name : cluster::all_active_dependents(state, needed))
            if (const auto& item = *after.find(name); !item.where && before.find(name)->where)
                return fmt::format(
                    "package {0} could not follow {1}, and would stay down ({2}). To move it all the same: "
                    "hactl package halt {0} first",
                    name, needed, after.reason(item));
    }
    for (const auto& name : std::span(moving).subspan(1)) {
        const auto node = after.find(name)->where;
        if (auto inner = against_ending_inner_mount(state, name); !inner.empty()) return inner;
        if (auto wait = against_unready_need(state, name, node); !wait.empty())
            return fmt::format("package {} would have to follow {}, and {}", name, move.package, wait);
        if (auto why = why_it_fails_there(state, name, node); !why.empty())
            return fmt::format(
                "package {0} could not follow {1} to {2}: {3}. Mend that or name another node. To try it all the same, "
                "halt the packages and start them there",
                name, move.package, state.node_name(node), why);
    }
    std::set<std::string> seen;
    for (const auto& needed : bases)
        for (const auto& name : cluster::all_active_dependents(state, needed)) {
            if (!seen.insert(name).second) continue;
            if (auto why = cluster::why_halt_fails(state, name); !why.empty())
                return fmt::format("package {} needs {}, and its halt may fail: {}", name, needed, why);
            const auto node = after.find(name)->where;
            if (auto why = node ? why_it_fails_there(state, name, node) : ""; !why.empty())
                return fmt::format(
                    "package {0} needs {1}, and would not start again: {2}. To try it all the same: hactl package halt "
                    "{0} first",
                    name, needed, why);
        }
    return {};
}

// The package that the command halts; or empty.
std::string halted_by(const cluster::command_body& asked) {
    if (const auto* there = std::get_if<cluster::package_halt_asked_on>(&asked)) return there->package;
    const auto* halt = std::get_if<cluster::package_halt_asked>(&asked);
    return halt != nullptr ? halt->package : "";
}

// Empty if the command enables no package.
std::string enabled_by(const cluster::command_body& asked) {
    if (const auto* first = std::get_if<cluster::package_first_enable>(&asked)) return first->package;
    const auto* flag = std::get_if<cluster::package_switching>(&asked);
    return flag != nullptr && flag->enabled ? flag->package : "";
}

// These may set off a failback, or start a package that takes others along.
bool may_move_others(const cluster::command_body& asked) {
    return !halted_by(asked).empty() || !enabled_by(asked).empty() ||
           std::holds_alternative<cluster::package_pin>(asked) ||
           std::holds_alternative<cluster::package_start_asked>(asked);
}

std::string words_of_coming_fence(const cluster::state& state, node_id node) {
    return "node " + state.node_name(node) +
           (cluster::may_still_lose_power(state, node)
                ? " may still be switched off by a fence that had no result. Try again in 15 s"
                : " is about to be fenced");
}

node_id target_of(const cluster::state& state, const cluster::package_move& move) {
    if (!move.node.empty()) return state.find_node(move.node);
    return plan(state).without(state.packages.at(move.package).owner).find(move.package)->where;
}

// A halt turns switching off, and a start leaves it off.
std::string way_to_force(const cluster::state& state, const std::string& package, node_id node) {
    const bool is_needed = !state.active_dependents(package).empty();
    return fmt::format(
        "To try it all the same{2}: hactl package halt {0}; hactl package start {0} {1}; hactl package enable {0}",
        package, state.node_name(node), is_needed ? ", halt the packages that need it, and then" : "");
}

std::string against_unable_node(const cluster::state& state, const cluster::package_move& move) {
    auto found = state.packages.find(move.package);
    if (found == state.packages.end() || !found->second.active()) return {};
    auto owner = found->second.owner;
    auto node = target_of(state, move);
    if (cluster::awaits_its_fence(state, node)) return words_of_coming_fence(state, node);
    if (auto script = cluster::why_halt_fails(state, move.package); node != owner && !script.empty())
        return script + ". The halt may fail, and then the package can start nowhere";
    if (node != owner && cluster::gets_no_log(state, node))
        return "node " + state.node_name(node) +
               " does not confirm the log, so the package would not start there: see hactl status";
    if (auto awaited = node && node != owner ? awaited_resource(state, move.package, node) : ""; !awaited.empty())
        return "the start on " + state.node_name(node) + " would wait: " + awaited + ". " +
               way_to_force(state, move.package, node);
    if (auto copy = copy_of_service_on(state, move.package, node); node != owner && !copy.empty()) return copy;
    if (auto inner = against_ending_inner_mount(state, move.package); node != owner && !inner.empty()) return inner;
    if (auto wait = node && node != owner ? against_unready_need(state, move.package, node) : ""; !wait.empty())
        return "package " + move.package + " stays: " + wait +
               ". Try again when it does, or halt the package and start it there";
    if (auto link =
            node && move.node.empty() ? cluster::doubtful_link_of(state, *state.find_package(move.package), node) : "";
        !link.empty())
        return fmt::format(
            "package {0} would go to {1}, where heartbeat link {2} in the network of its clients is down. To try it "
            "all the same: hactl package move {0} {1}",
            move.package, state.node_name(node), link);
    auto lack = cluster::why_unfit(state, move.package, node);
    if (node == owner || lack.empty()) return {};
    return lack + ". That is from its last look, and it looks again every 5 s. " +
           way_to_force(state, move.package, node);
}

std::string against_moving(const cluster::state& state, const cluster::package_move& move) {
    if (auto wrong = against_leaving_down(state, move.package); !wrong.empty()) return wrong;
    if (auto wrong = against_start_in_doubt(state, move.package); !wrong.empty()) return wrong;
    if (auto wrong = against_unable_node(state, move); !wrong.empty()) return wrong;
    return against_stranding(state, move);
}

// A server of the package runs outside of Mainstay. A start on that node takes it over or fails; a start elsewhere
// makes a second copy.
std::string against_second_copy(const cluster::state& state, const cluster::command_body& asked) {
    const auto* start = std::get_if<cluster::package_start_asked>(&asked);
    auto found = state.packages.find(start != nullptr ? start->package : enabled_by(asked));
    if (found == state.packages.end() || found->second.active()) return {};
    for (const auto& [id, node] : state.nodes) {
        auto alarm = state.alarms.find(found->first + ' ' + cluster::stray_event + ' ' + node.name);
        if (alarm == state.alarms.end()) continue;
        const bool is_up = node.status == cluster::node_status::up;
        const bool takes_over = is_up && start != nullptr && start->node == node.name &&
                                copy_of_service_on(state, found->first, id).empty();
        const auto& text = alarm->second.text;
        if (text.ends_with(cluster::stray_blocks_start) ? !cluster::tells_of_server_too(text) : takes_over) continue;
        return "a start would make a second copy: " + text +
               (is_up ? ". The node sees that within 30 s" : cluster::stray_as_last_heard(node.name));
    }
    return {};
}

// `cluster run` switches on each package with auto_run yes.
std::string against_running_beside_strays(const cluster::state& state) {
    for (const auto& package : state.config.packages)
        if (auto wrong =
                package.auto_run ? against_second_copy(state, cluster::package_switching{package.name, "", true}) : "";
            !wrong.empty())
            return wrong + ". To start only the other packages, give " + package.name + " auto_run no";
    return {};
}

// Somebody may have halted such a package weeks ago, and does not expect it back.
std::vector<std::string> switched_on_by_cluster_run(const cluster::state& state) {
    std::vector<std::string> lines;
    for (const auto& [name, item] : state.packages)
        if (!item.switching && state.find_package(name)->auto_run)
            lines.push_back(fmt::format("package {} was switched off by {}. It has auto_run yes, so it may start again",
                                        name, flag_text(item.switching_by)));
    return lines;
}

// If two nodes went off together, the rest might have no quorum.
std::string against_fencing(const cluster::state& state, const std::string& target) {
    const auto found = state.nodes.find(state.find_node(target));
    if (found != state.nodes.end() && found->second.status == cluster::node_status::up)
        for (const auto& [id, node] : state.nodes)
            if (id != found->first && cluster::may_still_lose_power(state, id)) return words_of_coming_fence(state, id);
    return cluster::against_swapped_test(state, target);
}

// A detached node breaks no tie, and it can't let go of a package in the middle of a step.
std::string against_detaching_now(const cluster::state& state, const cluster::node_detach& asked) {
    for (const auto& [id, node] : state.nodes)
        if (cluster::awaits_its_fence(state, id)) return words_of_coming_fence(state, id);
    for (const auto& [name, item] : state.packages)
        if ((asked.node.empty() || state.node_name(item.owner) == asked.node) &&
            !cluster::parts_warned_of(state, name, "change_takes_long").empty())
            return "package " + name + " is in the middle of a change: hactl status says what it waits for";
    return {};
}

// Nothing if the command is refused, or can't move other packages because there are no dependencies or capacities.
std::optional<cluster::state> state_after(const cluster::state& state, const cluster::command_body& asked) {
    const auto& all = state.config.packages;
    const auto& nodes = state.config.cluster.nodes;
    const bool has_ties =
        std::any_of(all.begin(), all.end(), [](const auto& item) { return !item.dependencies.empty(); }) ||
        std::any_of(nodes.begin(), nodes.end(), [](const auto& item) { return !item.capacities.empty(); });
    if (!has_ties && !std::holds_alternative<cluster::configure>(asked)) return {};
    auto then = state;
    cluster::command entry;
    entry.body = asked;
    // The plan asks whether a start came after the command: see plan::prepared_node().
    for (const auto& [name, item] : state.packages) entry.when.us = std::max(entry.when.us, item.start_by.when.us + 1);
    if (!cluster::apply(then, log_index{state.applied.value + 1}, {{}, consensus::payload{encode(entry)}}).accepted)
        return {};
    // A package holds the failback of another one back until its halt has ended.
    if (auto halted = then.packages.find(halted_by(asked));
        halted != then.packages.end() && halted->second.phase == cluster::package_phase::running)
        halted->second.phase = cluster::package_phase::down;
    return then;
}

// The packages that would stay where they run, but for the command.
std::vector<const subject*> leaving_by_it(const plan& before, const plan& after) {
    std::vector<const subject*> all;
    for (const auto& item : after.all())
        if (item.here && item.where != item.here && before.find(item.name())->where == item.here) all.push_back(&item);
    return all;
}

// `then` is the state after a command. Its plan `after` may give a package a node that it never gets.
std::string against_ending_down(const cluster::state& then, const plan& before, const plan& after) {
    if (leaving_by_it(before, after).empty()) return {};
    const auto end = played_out(then);
    const plan last(end);
    const auto halting_anyway = restarted_in(before);
    for (const auto& item : after.all()) {
        if (!item.here || !item.where || before.find(item.name())->where != item.here ||
            halting_anyway.contains(item.name()))
            continue;
        if (const auto& later = *last.find(item.name()); !later.where)
            return fmt::format(
                "package {0} would be halted on the way, and stay down ({1}). To do it all the same: hactl package "
                "halt {0} first",
                item.name(), later.wanted ? last.reason(later) : "its switching is off");
    }
    return {};
}

// The log refuses a move that takes the place of another package. But so may a package that follows the moved one.
std::string against_harming_others(const cluster::state& state, const cluster::package_move& move) {
    const auto then = state_after(state, move);
    if (!then) return {};
    const plan before(state);
    const plan after(*then);
    const auto tied = cluster::tied_packages(state, move.package);
    for (const auto* item : leaving_by_it(before, after)) {
        const auto tried = after.refused(*item);
        const bool gives_way = std::any_of(tried.begin(), tried.end(), [item](const refusal& each) {
            return each.node == item->here &&
                   (each.what == refusal::kind::excluded || each.what == refusal::kind::no_room);
        });
        if (item->name() != move.package && (!item->where || (gives_way && !tied.contains(item->name()))))
            return fmt::format("package {} would have to leave {} for this move ({}). Move or halt it first",
                               item->name(), state.node_name(item->here), after.reason(*item));
    }
    return against_ending_down(*then, before, after);
}

// In maintenance a package no longer keeps what it needs on its node (SG 7.2).
std::string against_letting_go(const cluster::state& state, const cluster::package_maintenance& asked) {
    const auto then = asked.on ? state_after(state, asked) : std::nullopt;
    if (!then) return {};
    const plan after(*then);
    for (const auto* item : leaving_by_it(plan(state), after)) {
        const auto dependents = cluster::all_active_dependents(state, item->name());
        if (std::count(dependents.begin(), dependents.end(), asked.package) > 0)
            return fmt::format(
                "package {0} would leave {1} at once ({2}), and {3} needs it. First keep it there (hactl package pin "
                "{0} {1}), or halt {3}",
                item->name(), state.node_name(item->here), after.reason(*item), asked.package);
    }
    return {};
}

// A move is the way to try a repair, so it is not refused for this.
std::vector<std::string> warnings_of_move(const cluster::state& state, const cluster::package_move& move) {
    const auto found = state.packages.find(move.package);
    if (found == state.packages.end() || !found->second.active()) return {};
    std::vector<std::string> warnings;
    for (const auto& slow : {halt_limit_too_short(state, move.package), start_limit_too_short(state, move.package)})
        if (!slow.empty()) warnings.push_back("warning: " + slow);
    const auto node = state.alarms.empty() ? node_id{} : target_of(state, move);
    if (node && cluster::has_failed_start(state, move.package, node))
        warnings.push_back("warning: the last start of " + move.package + " on " + state.node_name(node) +
                           " has failed");
    return warnings;
}

// The place of a package may depend on what else runs on a node, or on where a more important one starts again.
bool halts_change_places(const configuration& config) {
    const auto& nodes = config.cluster.nodes;
    return std::any_of(nodes.begin(), nodes.end(), [](const auto& item) { return !item.capacities.empty(); }) ||
           std::any_of(config.packages.begin(), config.packages.end(), [](const auto& item) {
               return item.failover_policy == package_config::failover::min_package_node ||
                      (item.priority && !item.dependencies.empty());
           });
}

// The packages that are halted because they lose what they need, wherever they start afterwards.
std::set<std::string> halted_for_needs(const plan& made) {
    auto names = restarted_in(made);
    for (const auto& item : made.all()) {
        if (!item.here || item.where == item.here) continue;
        for (const auto& link : item.of->needs)
            if (!made.met_now(link, item.here) || names.contains(link.package)) names.insert(item.name());
    }
    return names;
}

// Adds the present and the next node of an active package.
void add_places(packages_by_node& all, const cluster::state& state, const plan& after, const std::string& name) {
    const auto& item = state.packages.at(name);
    if (!item.active()) return;
    for (const auto node : {item.owner, after.find(name)->where})
        if (node) all[state.node_name(node)].insert(cluster::package_of(name));
}

}  // namespace

// The packages that need one of the lost node are halted before anything starts. That makes room on their nodes.
plan next_nodes::without(node_id lost) {
    auto first = made_.without(lost);
    const auto halted = halts_change_places(state_.config) ? halted_for_needs(first) : std::set<std::string>{};
    if (halted.empty()) return first;
    auto& then = after_halts_[lost] = state_;
    for (const auto& name : halted) take_as_halted(then.packages.at(name));
    return plan(then).without(lost);
}

node_id next_nodes::of(const std::string& package) {
    const auto* item = made_.find(package);
    if (item == nullptr || !item->now->switching || item->now->phase == cluster::package_phase::halt_failed) return {};
    if (!item->now->active()) return item->where;
    const auto* config = state_.find_package(package);
    if (now_ && config != nullptr && cluster::state::has_spent_failovers(*config, *item->now, *now_)) return {};
    auto owner = item->now->owner;
    auto known = without_.find(owner);
    if (known == without_.end()) known = without_.emplace(owner, without(owner)).first;
    return known->second.find(package)->where;
}

std::string against_moves_that_strand(const cluster::state& state, const cluster::command_body& asked) {
    const auto changed = state_after(state, asked);
    if (!changed) return {};
    const auto& then = *changed;
    const plan before(state);
    const plan after(then);
    for (const auto* leaving : leaving_by_it(before, after)) {
        const auto& moved = *leaving;
        // A halt is refused only for what a pin can prevent.
        const bool halts = !halted_by(asked).empty();
        const auto& cause = moved.why == subject::choice::taken_along ? after.all()[moved.taken_by] : moved;
        if (!moved.where || (halts && cause.why != subject::choice::back_to_first)) continue;
        if (auto wrong = against_start_in_doubt(then, moved.name()); !wrong.empty())
            return fmt::format("package {} would go to {} at once. But {}", moved.name(), then.node_name(moved.where),
                               wrong);
        for (const auto& other : cluster::all_active_dependents(then, moved.name()))
            if (const auto& item = *after.find(other); before.find(other)->where && (!item.where || !item.wanted))
                return fmt::format(
                    "package {0} would go to {1} at once: {4}. Package {2} needs it, and would stay down ({3}). "
                    "To do it all the same: hactl package halt {2} first{5}",
                    moved.name(), then.node_name(moved.where), other,
                    item.wanted ? after.reason(item) : "its switching is off", after.reason(moved),
                    halts
                        ? ". To keep both running: hactl package pin " + cause.name() + ' ' + then.node_name(cause.here)
                        : "");
    }
    return halted_by(asked).empty() ? against_ending_down(then, before, after) : "";
}

std::set<std::string> packages_to_move(const cluster::state& state, const cluster::configure& change) {
    std::set<std::string> names;
    const auto then = state_after(state, change);
    if (!then) return names;
    const plan after(*then);
    for (const auto& item : after.all()) {
        if (item.now->phase != cluster::package_phase::running || !item.where || item.where == item.now->owner ||
            then->nodes.at(item.now->owner).status != cluster::node_status::up)
            continue;
        names.insert(item.name());
        for (auto& other : cluster::all_active_dependents(*then, item.name())) names.insert(std::move(other));
    }
    return names;
}

std::vector<std::string> side_effects(const cluster::state& state, const cluster::command_body& asked) {
    if (const auto* move = std::get_if<cluster::package_move>(&asked)) return warnings_of_move(state, *move);
    if (const auto* whole = std::get_if<cluster::cluster_admin>(&asked); whole != nullptr && whole->run && state.halted)
        return switched_on_by_cluster_run(state);
    // A disable is never refused. But a package that waits for one node may now take the place of another package.
    const bool may_move = may_move_others(asked) || std::holds_alternative<cluster::package_switching>(asked) ||
                          std::holds_alternative<cluster::package_disable>(asked);
    const auto then = may_move ? state_after(state, asked) : std::nullopt;
    if (!then) return {};
    const plan after(*then);
    std::vector<std::string> lines;
    for (const auto* item : leaving_by_it(plan(state), after))
        if (cluster::package_of(item->name()) != halted_by(asked))
            lines.push_back(fmt::format("package {} {}: {}", item->name(),
                                        item->where ? "goes to " + then->node_name(item->where) : "is halted",
                                        after.reason(*item)));
    return lines;
}

node_id new_node_of(const cluster::state& state, const cluster::package_move& move) {
    const auto found = state.packages.find(move.package);
    if (found == state.packages.end() || !found->second.active()) return {};
    const auto node = target_of(state, move);
    return node == found->second.owner ? node_id{} : node;
}

packages_by_node places_of_move(const cluster::state& state, const cluster::package_move& move) {
    const auto target = new_node_of(state, move);
    if (!target) return {};
    packages_by_node all;
    for (const auto node : {state.packages.at(move.package).owner, target})
        all[state.node_name(node)].insert(move.package);
    if (const auto then = state_after(state, move)) {
        const plan after(*then);
        for (const auto& name : cluster::tied_packages(state, move.package)) add_places(all, state, after, name);
    }
    return all;
}

packages_by_node places_of_node_halt(const cluster::state& state, node_id node) {
    if (!state.nodes.contains(node)) return {};
    const auto after = plan(state).without(node);
    std::set<std::string> names;
    for (const auto& [name, item] : state.packages)
        if (item.active() && item.owner == node && names.insert(name).second)
            names.merge(cluster::tied_packages(state, name));
    packages_by_node all;
    for (const auto& name : names) add_places(all, state, after, name);
    return all;
}

std::string against_sending(const cluster::state& state, const cluster::command_body& asked) {
    if (auto wrong = against_second_copy(state, asked); !wrong.empty()) return wrong;
    if (auto wrong = against_halting_outer_mount(state, halted_by(asked)); !wrong.empty()) return wrong;
    if (auto wrong = may_move_others(asked) ? against_moves_that_strand(state, asked) : ""; !wrong.empty())
        return wrong;
    if (const auto* whole = std::get_if<cluster::cluster_admin>(&asked); whole != nullptr && whole->run && state.halted)
        return against_running_beside_strays(state);
    if (const auto* detach = std::get_if<cluster::node_detach>(&asked)) return against_detaching_now(state, *detach);
    if (const auto* work = std::get_if<cluster::package_maintenance>(&asked)) return against_letting_go(state, *work);
    if (const auto* fence = std::get_if<cluster::fence_node>(&asked)) return against_fencing(state, fence->node);
    const auto* move = std::get_if<cluster::package_move>(&asked);
    for (auto* against : {against_moving, against_harming_others})
        if (auto wrong = move == nullptr ? std::string() : against(state, *move); !wrong.empty()) return wrong;
    const auto* start = std::get_if<cluster::package_start_asked>(&asked);
    if (move == nullptr && start == nullptr) return {};
    const auto& name = move != nullptr ? move->package : start->package;
    auto node = state.find_node(move != nullptr ? move->node : start->node);
    auto found = state.packages.find(name);
    if (found == state.packages.end() || !found->second.switching) return {};
    if (move != nullptr && found->second.active()) node = target_of(state, *move);
    if (!node) return {};
    // Plan with the state as it will be when the package runs there. Its dependents have not started again by then.
    auto then = state;
    if (node != found->second.owner)
        for (const auto& other : cluster::all_active_dependents(state, name))
            then.packages.at(other).phase = cluster::package_phase::down;
    auto& item = then.packages.at(name);
    // Its own monitor sets these when it runs there.
    for (auto& package : then.config.packages)
        if (package.name == name && !item.active())
            std::erase_if(package.generic_resources, [](const auto& each) { return !each.before_start; });
    item.phase = cluster::package_phase::running;
    item.owner = node;
    item.wish.node = item.wish.avoid = node_id{};
    item.wish.anywhere = false;
    const plan made(then);
    const auto* placed = made.find(name);
    if (placed == nullptr || !placed->where || placed->where == node) return {};
    bool back = placed->why == subject::choice::back_to_first;
    bool drained = state.nodes.at(node).power_away;
    if (!back && !drained) return {};
    auto there = state.node_name(node);
    return "package " + name + " would go back from " + there + " to " + state.node_name(placed->where) + " at once (" +
           (back ? "failback_policy automatic" : there + " is on battery") + "). To keep it on " + there +
           ": hactl package pin " + name + ' ' + there + " first";
}

}  // namespace mainstay::policy
