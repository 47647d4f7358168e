#include "node/packages/leaving.hpp"

#include <algorithm>

#include "base/mutation.hpp"
#include "cluster/staying.hpp"
#include "node/lead/members.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/hearing.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

using cluster::package_phase;

namespace {

std::string list_of(const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
}

bool nobody_knows_of(const view& now, const std::vector<std::string>& failed) {
    return std::any_of(failed.begin(), failed.end(), [&](const auto& name) {
        auto found = now.state.packages.find(name);
        return found == now.state.packages.end() || found->second.phase != package_phase::halt_failed ||
               found->second.owner != now.self.id;
    });
}

// systemd cancels the start of units before it tells this daemon of the shutdown. A start that has failed just before
// has probably failed for that reason, so it disables neither the package nor the node.
void ask_for_halt(turn& now, const packages& here, time_point told) {
    constexpr duration just_before{3'000'000};
    const auto actor = cluster::shutdown_of(now.self.name);
    now.ask.submit(now, cluster::node_admin{now.self.name, false}, actor);
    for (auto& command : here.undo_failed_starts(now, told - just_before))
        now.ask.submit(now, std::move(command), actor);
}

// A halt of a former life ends with the entry of this one.
bool is_halted(const view& now) { return now.settled() && now.state.nodes.at(now.self.id).halted; }

// The halt of a person or of the policy can be taken back while this node is silent and not missed yet. A package
// would be sent here, and the machine fenced for it. So the stop needs an entry of its own.
bool has_to_say_it_stops(const view& now) {
    return is_halted(now) && now.state.nodes.at(now.self.id).status == cluster::node_status::up &&
           !cluster::is_shutting_down(now.state, now.self.id) && !cluster::has_said_it_stops(now.state, now.self.id);
}

// Another node is about to rely on its lease again, and so on this vote. It may be stopping too, hence the limit.
bool attach_is_awaited(const view& now, time_point quiet_since) {
    if (quiet_since == never || now.at >= quiet_since + 2 * time_to_miss(now.times)) return false;
    return now.raft.is_voter(now.self.id) &&
           std::any_of(now.state.detached.begin(), now.state.detached.end(), [&now](const auto& item) {
               return item.first != now.self.id && !item.second.attach_asked_by.empty() && !now.is_silent(item.first);
           });
}

// This node has the only vote, and another one is away for an upgrade. That one will be back in some seconds, and could
// do nothing without the vote. cmake/service-steps gives these reasons.
bool upgrade_is_awaited(const view& now) {
    if (!now.raft.leads() || now.raft.active().back().set.voters.size() > 1) return false;
    return std::any_of(now.state.detached.begin(), now.state.detached.end(), [&now](const auto& item) {
        const auto& reason = item.second.by.reason;
        constexpr duration longest{600'000'000};
        return item.first != now.self.id && now.wall.us - item.second.by.when.us < longest.count() &&
               (reason.starts_with("upgrade") || reason.starts_with("systemctl reload"));
    });
}

}  // namespace

// An election takes about member_timeout. To wait longer would only use up the lease.
bool leaving::nobody_leads(const view& now) const {
    return leaderless_since_ != never && now.at >= leaderless_since_ + now.times.member_timeout;
}

// The machine will not be there to repeat a failed halt, and it may never boot again. The others have to know that.
bool leaving::has_to_say_machine_stops(const view& now) const {
    return with_machine_ && is_halted(now) && cluster::is_shutting_down(now.state, now.self.id) &&
           !cluster::machine_stops(now.state, now.self.id) &&
           std::ranges::any_of(now.state.packages, [&now](const auto& item) {
               return item.second.owner == now.self.id && cluster::has_failed_to_halt(item.second);
           });
}

bool leaving::gives_up(turn& now, const packages& here) {
    if (told_ || now.lease.is_unbound(now)) return false;
    leaderless_since_ = now.raft.leader() || !now.state.formed() ? never : std::min(leaderless_since_, now.at);
    // Even a node without packages says that it goes. Else it would be lost, and one of two would be fenced.
    bool unsaid = idle_ && mutated(mutation::leave_without_a_word);
    if (now.settled() && !is_halted(now) && !unsaid && now.ask.empty()) ask_for_halt(now, here, since_);
    if (has_to_say_it_stops(now) && now.ask.empty())
        now.ask.submit(now, cluster::cluster_event{now.self.id, "", cluster::stopping_event, "info", {}},
                       now.self.name);
    if (has_to_say_machine_stops(now) && now.ask.empty())
        now.ask.submit(now, cluster::cluster_event{now.self.id, "", cluster::machine_stopping_event, "info", {}},
                       now.self.name);
    bool unheard = !is_halted(now) && now.at >= since_ + patience_;
    bool in_vain = nobody_leads(now) || unheard || now.replicated.stopped_applying();
    if (alone_ || !in_vain || here.active(now.disk.record()).empty()) return false;
    now.out.say("warning", std::string("leaving without ") +
                               (nobody_leads(now) ? "a leader" : "an answer of the leader") +
                               ": the packages are halted here");
    return alone_ = true;
}

bool leaving::has_waited_enough(const turn& now, bool all_halted) const {
    if (!now.state.formed() || now.at >= quiet_since_ + patience_) return true;
    // The others may need this node's vote for a new leader.
    if (nobody_leads(now) &&
        (!vote_is_awaited(now, quiet_since_) || now.at >= leaderless_since_ + time_to_miss(now.times)))
        return true;
    // A node that had no packages waits for no start elsewhere.
    bool moved = is_halted(now) && (idle_ ? cluster::stay_of(now.state, now.self.id) > cluster::stay::halting
                                          : node_is_empty(now.state, now.self.name));
    bool has_said_all = !has_to_say_it_stops(now) && !has_to_say_machine_stops(now);
    if (moved && has_said_all && !vote_is_awaited(now, quiet_since_) && !upgrade_is_awaited(now)) return true;
    bool nobody_waits = !now.state.nodes.contains(now.self.id) || now.replicated.stopped_applying() ||
                        (idle_ && mutated(mutation::leave_without_a_word));
    return all_halted && (is_ignored(now) || (nobody_waits && now.ask.empty()));
}

void leaving::finish(turn& now, const packages& here) {
    if (told_) return;
    if (now.lease.is_unbound(now)) return finish_detached(now, here);
    quiet_since_ = here.are_unsettled() ? never : std::min(quiet_since_, now.at);
    auto failed = here.active(now.disk.record());
    if (quiet_since_ == never || !has_waited_enough(now, failed.empty())) return;
    // The others would take the end of the lease as proof that a package whose halt failed is over. So the machine ends
    // too.
    if (nobody_knows_of(now, failed) && !lease_is_endless(now)) {
        if (now.at >= quiet_since_ + patience_)
            now.out.reset_node("leaves with what failed to halt, and nobody knows of it: " + list_of(failed));
        return;
    }
    told_ = true;
    now.out.add(failed.empty() ? left{true, "no package is active here"}
                               : left{false, "failed to halt and may be active still: " + list_of(failed)});
}

// SG 7.4: the packages run on. The next daemon has to find them on record, and that it is detached.
void leaving::finish_detached(turn& now, const packages& here) {
    if (!here.are_at_work()) quiet_since_ = std::min(quiet_since_, now.at);
    // The others take over its vote and its leadership first.
    bool waits = now.settled() && (vote_is_awaited(now, quiet_since_) || attach_is_awaited(now, quiet_since_)) &&
                 now.at < since_ + patience_;
    if (here.are_at_work() || waits || !now.disk.is_idle()) return;
    told_ = true;
    auto names = here.active(now.disk.record());
    now.out.add(left{true, "detached, its packages run on: " + (names.empty() ? "none" : list_of(names)), true});
}

time_point leaving::deadline(const view& now) const {
    auto due = never;
    auto after = [&](time_point from, duration wait) {
        if (!told_ && from != never && from + wait > now.at) due = std::min(due, from + wait);
    };
    after(leaderless_since_, now.times.member_timeout);
    after(leaderless_since_, time_to_miss(now.times));
    after(since_, patience_);
    after(quiet_since_, patience_);
    after(quiet_since_, time_to_miss(now.times));
    after(quiet_since_, 2 * time_to_miss(now.times));
    return due;
}

}  // namespace mainstay::node
