#include "cluster/staying.hpp"

#include <algorithm>

namespace mainstay::cluster {

namespace {

constexpr std::string_view stop_reason = "its service is stopping";
constexpr std::string_view machine_stop_reason = "shutdown of its machine";

bool owns_something(const state& now, node_id node) {
    return std::any_of(now.packages.begin(), now.packages.end(),
                       [node](const auto& item) { return item.second.active() && item.second.owner == node; });
}

bool has_no_active_package(const state& now) {
    return std::ranges::none_of(now.packages, [](const auto& item) { return item.second.active(); });
}

// When an administrator fences one of two voters, the other one needs the tie-break to get a quorum again.
bool is_meant_to_be_fenced(const state& now, node_id node) {
    const auto found = now.nodes.find(node);
    return found != now.nodes.end() && (found->second.status == node_status::fenced ||
                                        !found->second.fence_asked_by.empty() || now.being_fenced(node));
}

}  // namespace

bool is_shutting_down(const state& now, node_id node) {
    auto found = now.nodes.find(node);
    return found != now.nodes.end() && found->second.halted && is_shutdown(found->second.halted_by.actor);
}

bool has_said_it_stops(const state& now, node_id node) {
    auto found = now.nodes.find(node);
    return found != now.nodes.end() && found->second.status_by.reason == stop_reason;
}

void note_that_it_stops(state& now, node_id node, boot_id life) {
    auto found = now.nodes.find(node);
    if (found != now.nodes.end() && found->second.status == node_status::up && found->second.boot == life)
        found->second.status_by.reason = stop_reason;
}

bool machine_stops(const state& now, node_id node) {
    return is_shutting_down(now, node) && now.nodes.at(node).halted_by.reason == machine_stop_reason;
}

void note_that_machine_stops(state& now, node_id node, boot_id life) {
    if (is_shutting_down(now, node) && now.nodes.at(node).boot == life)
        now.nodes.at(node).halted_by.reason = machine_stop_reason;
}

std::ptrdiff_t nodes_up(const state& now) {
    return std::count_if(now.nodes.begin(), now.nodes.end(),
                         [](const auto& item) { return item.second.status == node_status::up; });
}

bool may_still_lose_power(const state& now, node_id node) {
    return !now.alarms.empty() && now.alarms.contains(subject_of(alarm_kind::fence_given_up, now.node_name(node)));
}

bool awaits_its_fence(const state& now, node_id node) {
    auto found = now.nodes.find(node);
    return found != now.nodes.end() && found->second.status == node_status::up &&
           (!found->second.fence_asked_by.empty() || now.being_fenced(node) || may_still_lose_power(now, node));
}

stay stay_of(const state& now, node_id node) {
    auto found = now.nodes.find(node);
    if (now.is_detached(node)) return stay::detached;
    if (found == now.nodes.end()) return stay::in_cluster;
    if (!found->second.halted && has_said_it_stops(now, node) && !owns_something(now, node)) return stay::stopping;
    if (!found->second.halted) return now.lacks_power(node) ? stay::unpowered : stay::in_cluster;
    if (owns_something(now, node)) return stay::halting;
    return is_shutting_down(now, node) ? stay::stopping : stay::halted;
}

bool may_be_needed_as_relay(const state& now, node_id node) {
    const auto own = stay_of(now, node);
    return own == stay::in_cluster ||
           (own == stay::halted && !now.halted && longest_stay(now, [](node_id) { return true; }) <= stay::halting);
}

stay longest_stay(const state& now, const std::function<bool(node_id)>& could) {
    auto longest = stay::stopping;
    for (const auto& [id, item] : now.nodes)
        if (item.status == node_status::up && could(id)) longest = std::min(longest, stay_of(now, id));
    return longest;
}

// A repeated halt keeps the reason of the failure, which begins with the name of its report.
bool has_failed_to_halt(const package_state& item) {
    return item.phase == package_phase::halt_failed ||
           (item.phase == package_phase::halting && item.phase_by.reason.starts_with("halt_"));
}

bool has_only_failed_halts(const state& now, node_id node) {
    return std::all_of(now.packages.begin(), now.packages.end(), [node](const auto& item) {
        return !item.second.active() || item.second.owner != node || item.second.phase == package_phase::halt_failed;
    });
}

// Of several nodes that an administrator has halted, only one needs a vote: the leader.
bool gives_vote_up(const state& now, node_id node, stay longest) {
    auto own = stay_of(now, node);
    // A halting node keeps its vote. Else the next failure may need a tie-break, which takes longer than its lease.
    if (own == stay::halting && !has_only_failed_halts(now, node)) return false;
    return own > longest || own == stay::halted;
}

bool has_finished_its_halt(const state& now) {
    return now.halted && std::all_of(now.nodes.begin(), now.nodes.end(), [&now](const auto& item) {
               return item.second.status != node_status::up || has_only_failed_halts(now, item.first);
           });
}

bool all_rest_for_power(const state& now) {
    std::size_t up = 0;
    for (const auto& [id, item] : now.nodes) {
        if (item.status != node_status::up) continue;
        if (!item.halted || !now.lacks_power(id)) return false;
        ++up;
    }
    return up > 2 && has_no_active_package(now);
}

bool is_spared_in_tie(const state& now, std::size_t silent, node_id node) {
    if (now.halted && has_no_active_package(now) && !is_meant_to_be_fenced(now, node)) return true;
    return silent >= 2 && stay_of(now, node) >= stay::halted && (has_finished_its_halt(now) || all_rest_for_power(now));
}

bool is_away(const state& now, const std::string& instance) {
    auto at = instance.find('@');
    if (at == std::string::npos) return false;
    auto home = now.nodes.find(now.find_node(instance.substr(at + 1)));
    return home != now.nodes.end() && (home->second.halted || home->second.status != node_status::up);
}

bool has_left(const state& now, node_id node) {
    auto found = now.nodes.find(node);
    return found != now.nodes.end() && found->second.status == node_status::lost && found->second.halted &&
           !owns_something(now, node);
}

bool has_left_unhalted(const state& now, node_id node) {
    auto found = now.nodes.find(node);
    return found != now.nodes.end() && found->second.status == node_status::lost && !found->second.halted &&
           has_said_it_stops(now, node) && !owns_something(now, node);
}

std::string words_of_absence(const state& now, node_id node) {
    if (has_left(now, node) || has_left_unhalted(now, node)) return "has left";
    const auto status = now.nodes.at(node).status;
    return status == node_status::unseen ? "has not joined yet" : std::string("is ") + to_string(status);
}

void note_that_it_has_left(node_state& node) { node.status_by.reason = stop_reason; }

}  // namespace mainstay::cluster
