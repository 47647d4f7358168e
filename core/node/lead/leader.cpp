#include "node/lead/leader.hpp"

#include <algorithm>

#include "base/limits.hpp"
#include "base/mutation.hpp"
#include "base/text.hpp"
#include "cluster/former_lease.hpp"
#include "cluster/staying.hpp"
#include "node/lead/members.hpp"
#include "node/lead/second_chance.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/audience.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/own_links.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

namespace {

// Writes a life down again if its watchdog was armed or has failed since, because the proof by lease, proof (3), needs
// the present value. This waits until no entry is on its way, so that it can't bring back a node that is being declared
// lost.
void note_watchdogs(turn& now) {
    if (!now.raft.may_decide() || !now.replicated.knows_enough()) return;
    for (const auto& [id, item] : now.state.nodes) {
        if (item.status != cluster::node_status::up) continue;
        auto told = item.watchdog;
        const auto* known = now.heard.find(id);
        if (id == now.self.id && item.boot == now.self.boot) told = now.self.watchdog;
        if (id != now.self.id && known != nullptr && known->boot == item.boot) told = known->watchdog.value_or(told);
        if (told == item.watchdog) continue;
        consensus::boot_entry same{id, item.boot, item.store, item.feature_level, told, now.wall, item.kernel};
        now.log.propose(same, now.at);
    }
}

// After the timeout was lowered, no node is declared lost because it still beats at the former pace.
time_point former_pace_ends(const view& now, node_id id, boot_id boot) {
    const auto* peer = now.heard.find(id);
    if (peer == nullptr || peer->boot != boot) return now.clock.paced_since;
    if (peer->last.commit >= now.clock.paced_from) return time_point::min();
    return std::max(now.clock.paced_since, peer->heard + now.clock.former_gap);
}

// Raises the level when all nodes can read a newer one (D2). It waits until no entry is on its way, so that no life
// with older software is overlooked.
void raise_feature_level(turn& now) {
    if (!now.raft.may_decide() || now.replicated.stopped_applying() || !now.settled() || !now.replicated.knows_enough())
        return;
    auto level = now.state.common_feature_level();
    if (level <= now.state.feature_level) return;
    cluster::command entry;
    entry.when = now.wall;
    entry.actor = "cluster";
    entry.body = cluster::feature_level{level};
    now.log.propose(consensus::payload{encode(entry)}, now.at);
}

// A new daemon does not know when the lease was made shorter, so it would wait for the longer one again. This entry
// tells it what this leader has seen on its own clock. No change of the times may come between that and the entry.
void note_end_of_former_lease(turn& now) {
    const auto longest = now.state.longest(now.times);
    if (longest.lease == now.times.lease && longest.member_timeout == now.times.member_timeout) return;
    if (!now.raft.may_decide() || now.replicated.stopped_applying() || !now.settled() || !now.replicated.knows_enough())
        return;
    duration watchdog{0};  // a guard may hang at the very end of its lease
    for (const auto& [id, item] : now.state.nodes) watchdog = std::max(watchdog, item.watchdog);
    const auto wait = lease_proof_of(longest, watchdog).total();
    if (now.at - now.clock.times_since <= wait + wait / 100) return;
    cluster::command entry;
    entry.when = now.wall;
    entry.actor = "cluster";
    entry.body = cluster::cluster_event{now.self.id, "", cluster::former_lease_event, "info", {}};
    now.log.propose(consensus::payload{encode(entry)}, now.at);
}

// The first entry of a leader ends the halt of a stopping node, as if it had come back. So the halt follows at once,
// before the policy can send a package here.
void keep_own_halt(turn& now) {
    cluster::command entry;
    entry.when = now.wall;
    entry.actor = cluster::shutdown_of(now.self.name);
    entry.body = cluster::node_admin{now.self.name, false};
    now.log.propose(consensus::payload{encode(entry)}, now.at);
}

// A member of an active set of at most two voters may have a lease without end. So the time that has passed proves
// nothing against it ("Two voters").
bool endless_there(const view& now, node_id other) {
    return std::any_of(now.raft.active().begin(), now.raft.active().end(), [other](const auto& item) {
        return item.set.kind == consensus::tie_break::proof && item.set.voters.size() <= 2 && item.set.contains(other);
    });
}

std::set<std::string> looked_too_early(const view& now) {
    std::set<std::string> names;
    const auto& history = now.replicated.history();
    for (const auto& [name, item] : now.state.packages) {
        const auto& known = item.maintained;
        if (!known || !known->until || now.wall < *known->until || known->awaits_look()) continue;
        const auto asked = std::find_if(history.rbegin(), history.rend(),
                                        [&known](const auto& each) { return each.index <= known->look; });
        if (asked == history.rend() || asked->when < *known->until) names.insert(name);
    }
    return names;
}

// These nodes have just joined, and have not said yet which programs they lack. A look may hang on a file server, so it
// does not count for ever.
std::set<node_id> still_looking(const view& now) {
    constexpr duration look_max{20'000'000};
    std::set<node_id> list;
    for (const auto& [id, item] : now.state.nodes) {
        const auto* known = now.heard.find(id);
        const bool looks =
            id == now.self.id ? now.self.is_looking : known != nullptr && known->last.lease == beat::still_looks;
        if (looks && std::chrono::abs(duration{now.wall.us - item.status_by.when.us}) < look_max) list.insert(id);
    }
    return list;
}

// The peer's clock has gone on while this machine was paused, so beats that were held back look newer than they are.
// Soon after a pause only an answer to a later beat of ours counts.
bool has_lived_after(const view& now, const peer& known, time_point when) {
    constexpr duration held_back_max{60'000'000};
    constexpr duration unnoticed_pause_max{3'000'000};  // the hardware clock counts whole seconds
    if (known.last.echo_for(now.self.id, now.self.boot) > when) return true;
    return when >= now.lease.dates().woke_up_at() + held_back_max &&
           known.clock.lived_until() > when + unnoticed_pause_max;
}

}  // namespace

void leader::lead(turn& now, arbitrators& arbiters, fencing& fences, stall_watch& stalls) {
    note_boots(now);
    note_watchdogs(now);
    raise_feature_level(now);
    note_end_of_former_lease(now);
    stalls.report(now);
    decide(now, stalls);
    if (now.at >= next_chances_) {
        constexpr duration period{1'000'000};  // it may have to plan all packages
        next_chances_ = now.at + period;
        give_second_chances(now);
    }
    tend_members(now, arbiters, acknowledges_since_, vote_lenders_);
    switch_on_again(now, fences);
    auto has_asked = [&](node_id id) {
        auto applied = now.state.submissions.find(id);
        if (applied == now.state.submissions.end()) return accepted_of(id).second > 0;
        return accepted_of(id) > std::pair{applied->second.boot, applied->second.serial};
    };
    now.log.set_bystanders(bystanders(now, has_asked), now.at);
}

std::pair<boot_id, std::uint64_t> leader::accepted_of(node_id origin) const {
    auto found = accepted_.find(origin);
    return found == accepted_.end() ? std::pair<boot_id, std::uint64_t>{} : found->second;
}

// A lease runs from when the acknowledged beat was sent, which was before it came in. So a silent node gains nothing,
// although every beat still names it.
void leader::note_acknowledged(const peers& heard, time_point at) {
    acknowledges_since_ = std::min(acknowledges_since_, at);
    for (const auto& [id, known] : heard.all())
        if (known.echo != time_point::min()) acknowledged_at_[id] = std::max(acknowledged_at_[id], known.echo_received);
}

void leader::take_over(turn& now) {
    term_ = now.raft.current_term();
    for (const auto& [origin, mark] : now.state.submissions) accepted_[origin] = {mark.boot, mark.serial};
    bool stops = cluster::is_shutting_down(now.state, now.self.id);
    for (auto i = now.state.applied.value + 1; i <= now.raft.last_index().value; ++i) {
        const auto* data = std::get_if<consensus::payload>(&now.raft.at(log_index{i}).body);
        if (data == nullptr) continue;
        auto item = decode<cluster::command>(data->data);
        if (item && item->origin)
            accepted_[item->origin] = std::max(accepted_[item->origin], {item->origin_boot, item->serial});
        if (item && item->origin_boot == now.self.boot && item->actor == cluster::shutdown_of(now.self.name))
            stops = stops || std::holds_alternative<cluster::node_admin>(item->body);
    }
    now.out.say("info", "leads the cluster in term " + to_text(term_));
    // A leader may commit and decide only after an entry of its own term. This one also settles its life (R5).
    now.log.propose(consensus::boot_entry{now.self.id, now.self.boot, now.self.store, now.self.feature_level,
                                          now.self.watchdog, now.wall, now.self.kernel},
                    now.at);
    boots_proposed_[now.self.id] = now.self.boot;
    if (stops && now.self.leaves) keep_own_halt(now);
}

// Each submission is appended once: serials of one life only grow.
void leader::accept(turn& now, const std::vector<cluster::command>& commands, wall_time sent) {
    const duration ahead{now.wall.us - sent.us};
    for (const auto& item : commands) {
        auto& mark = accepted_[item.origin];
        if (std::pair{item.origin_boot, item.serial} <= mark) continue;
        auto moved = cluster::by_clock_of(ahead, item);
        auto data = encode(moved ? *moved : item);
        bool fits = data.size() <= limits::entry_bytes;
        if (!fits)  // its sender should have asked; what comes after it still counts
            now.out.say("error", "not written down: an entry of " + std::to_string(data.size()) + " bytes from " +
                                     now.state.node_name(item.origin) + ", the limit is " +
                                     std::to_string(limits::entry_bytes));
        if (fits && !now.log.propose(consensus::payload{std::move(data)}, now.at)) return;
        mark = {item.origin_boot, item.serial};
    }
}

// A life that is heard and not yet in the log is written down (R5). With another store it is a learner, whatever
// the voter sets call it (R7).
void leader::note_boots(turn& now) {
    if (!now.raft.may_decide()) return;
    for (const auto& [id, known] : now.heard.all()) {
        auto found = now.state.nodes.find(id);
        if (found == now.state.nodes.end() || known.echo == time_point::min()) continue;
        if (known.boot <= found->second.boot || known.boot <= boots_proposed_[id]) continue;
        if (now.is_silent(id, known.boot)) continue;
        if (!known.store) continue;  // its beats have not told yet
        consensus::boot_entry life{
            id,       known.boot,  known.store, known.feature_level, known.watchdog.value_or(duration{0}),
            now.wall, known.kernel};
        if (now.log.propose(life, now.at)) boots_proposed_[id] = known.boot;
    }
}

// Only the leader compares the clocks. It writes a difference into the log, because the others can't see it.
void report_clocks(turn& now) {
    if (!now.raft.leads() || !now.settled() || now.replicated.stopped_applying()) return;
    for (const auto& [id, item] : now.state.nodes) {
        auto subject = cluster::subject_of(cluster::alarm_kind::clock_off, item.name);
        // A former leader's alarm about this node ends when the clock of another node agrees with ours.
        const auto& ahead = now.clock.ahead;
        auto agrees = [](const auto& other) { return other.second.count() == 0; };
        auto found = id == now.self.id ? std::find_if(ahead.begin(), ahead.end(), agrees) : ahead.find(id);
        if (found == ahead.end()) continue;  // it has said nothing yet since this node leads
        bool off = found->second.count() != 0 && item.status == cluster::node_status::up;
        if (off == now.state.alarms.contains(subject) || now.ask.is_open(subject)) continue;
        string_pairs details{{"target", item.name}};
        if (off) details.emplace_back("ahead", std::to_string(found->second.count() / 1'000'000));
        now.ask.submit_about(
            now, subject,
            cluster::cluster_event{now.self.id, "", cluster::clock_event, off ? "alarm" : "info", std::move(details)});
    }
}

// `look_again`: not later than when the first of those who are heard would become silent.
policy::view leader::look(const view& now, time_point& look_again) const {
    policy::view seen;
    seen.now = now.at;
    seen.wall = now.wall;
    seen.self = now.self.id;
    seen.cut_off = now.links.cut_off();
    seen.fence_again = fence_again_;
    seen.fence_tries = fence_tries_;
    seen.unreached = now.links.unreached(now);
    seen.links_changed = now.links.changed_at();
    auto limit = now.times.member_timeout;
    auto together = std::max(together_since(now), now.clock.started_at) + limit;
    for (const auto& [id, item] : now.state.nodes) {
        auto judge_after =
            std::max({now.clock.judge_after, former_pace_ends(now, id, item.boot), daemon_is_awaited_until(now, id)});
        bool unseen = item.status == cluster::node_status::unseen;
        if (unseen && founders_come(now)) seen.founders_come_until = now.self.founded_at + limit;
        if (id == now.self.id) {
            seen.heard_dead[id] = item.boot.machine == now.self.boot.machine;
            seen.heard_again[id] = item.boot == now.self.boot;
        }
        if (id == now.self.id || unseen) continue;
        bool grace = now.at < judge_after || now.at <= together;
        bool silent = now.heard.silent(id, item.boot, now.at, limit);
        auto heard = who_hears(now, id, item.boot);
        seen.heard_by_majority[id] = is_spared(now, id, heard);
        seen.silent[id] = silent && !heard.by_majority && !grace && heard.majority_is_deaf;
        if (item.status == cluster::node_status::up) {
            // After an outage of the network, its beats come before its reports. No client may start for its servers.
            if (silent || now.heard.find(id)->last.lease == beat::untold_end) seen.unheard.insert(id);
            if (daemon_stands_still(now, id)) seen.standing_still.insert(id);
            look_again = std::min(look_again, heard.changes);
            // A leader that is leaving has no vote any more, but what it hears still counts.
            if (!silent) look_again = std::min(look_again, now.heard.find(id)->heard + limit + duration{1});
            if (grace) look_again = std::min(look_again, std::max(judge_after, together + duration{1}));
        }
        if (const auto until = silent && item.fence_asked_by.empty()
                                   ? std::max(port_is_awaited_until(now, id), boot_is_awaited_until(now, id))
                                   : time_point::min();
            until > now.at)
            seen.fence_again[id] = std::max(seen.fence_again[id], until);
        const auto* known = now.heard.find(id);
        bool proven = item.status == cluster::node_status::fenced && known != nullptr &&
                      known->boot.machine == item.boot.machine && known->heard != time_point::min();
        auto dead_after = proven ? known->heard + 3 * now.times.heartbeat_interval : time_point::min();
        // The node had booted again before the device acted, so the log still calls it up.
        auto confirmed = now.replicated.fence_confirmed().find(id);
        if (item.status == cluster::node_status::up && confirmed != now.replicated.fence_confirmed().end() &&
            known != nullptr && known->heard <= confirmed->second + now.times.heartbeat_interval)
            dead_after = confirmed->second + 2 * limit;
        if (dead_after > now.at) seen.dead_after[id] = dead_after;
        // The grace time only delays a loss. It must not bring back a node that is still deaf.
        const bool deaf = is_deaf(now, id);
        if (deaf && !grace) seen.deaf.insert(id);
        if (!silent && !hears_us(now, id)) seen.unheard.insert(id);
        seen.heard_again[id] = !silent && !deaf && known != nullptr && known->boot == item.boot;
        if (item.status == cluster::node_status::lost) {
            auto from = now.raft.elected_at();
            auto acknowledged = acknowledged_at_.find(id);
            if (acknowledged != acknowledged_at_.end()) from = std::max(from, acknowledged->second);
            auto wait = wait_for_lease(now, from, item.watchdog);
            if (mutated(mutation::lease_wait_too_short)) wait /= 3;
            if (!endless_there(now, id)) seen.lost_for_sure[id] = from + wait + wait / 100;
        }
        auto dead_since = now.raft.elected_at();
        if (confirmed != now.replicated.fence_confirmed().end()) dead_since = std::max(dead_since, confirmed->second);
        seen.heard_dead[id] = known != nullptr && known->boot.machine == item.boot.machine && !silent &&
                              known->heard_direct > dead_since + 2 * limit && has_lived_after(now, *known, dead_since);
    }
    return seen;
}

void leader::note_asked_fences(const view& now, policy::view& seen) {
    for (const auto& [id, item] : now.state.nodes) {
        if (item.fence_asked_by.empty() || item.status != cluster::node_status::up || id == now.self.id) {
            fence_asked_at_.erase(id);
            continue;
        }
        auto asked = fence_asked_at_.try_emplace(id, now.at).first->second;
        const auto* known = now.heard.find(id);
        if (known == nullptr || known->heard <= asked) seen.unheard_since_asked[id] = asked + now.times.member_timeout;
    }
}

// Decides only when nothing is on its way that may change the answer.
void leader::decide(turn& now, const stall_watch& stalls) {
    look_again_ = never;
    if (!now.raft.may_decide() || now.replicated.stopped_applying() || !now.raft.quorate(now.at)) return;
    if (!now.replicated.knows_enough() && !mutated(mutation::decide_on_old_state)) return;
    if (!now.settled()) return;
    auto changes = never;
    auto seen = look(now, changes);
    note_asked_fences(now, seen);
    seen.unconfirmed = stalls.unconfirmed(now);
    seen.looked_too_early = looked_too_early(now);
    seen.untried = now.links.untried(now);
    seen.untried.merge(still_looking(now));
    // The same state and the same view give the same answer until a timer is due. Most turns are like that.
    bool same = decided_ && decided_->applied == now.state.applied && decided_->term == now.raft.current_term() &&
                decided_->seen.same_but_later(seen) && now.at < decided_->look_again &&
                now.at - decided_->seen.now < now.times.heartbeat_interval;
    policy::outcome found;
    if (same) {
        found.look_again = decided_->look_again;
    } else {
        found = policy::decide(planner_, now.state, seen);
        decided_.reset();
        if (found.decisions.empty())
            decided_ = nothing_to_decide{now.state.applied, now.raft.current_term(), found.look_again, std::move(seen)};
    }
    look_again_ = std::min(found.look_again, changes);
    for (auto& item : found.decisions) {
        cluster::command entry;
        entry.when = now.wall;
        entry.actor = policy::decided_by;
        entry.body = std::move(item.body);
        now.log.propose(consensus::payload{encode(entry)}, now.at);
    }
}

// With `fence_action cycle`, the node that switched another off switches it on again. But it may have died or left in
// between, and after a tie nobody knows which node it was. So the leader does it too; a second time does no harm.
void leader::switch_on_again(turn& now, fencing& fences) {
    std::erase_if(on_again_, [&](const auto& entry) { return !now.state.to_power_on.contains(entry.first); });
    for (node_id target : now.state.to_power_on) {
        const auto& request = now.state.fences.at(target).request;
        auto executor = now.state.nodes.find(request.executor);
        bool at_work = executor != now.state.nodes.end() && executor->second.status == cluster::node_status::up &&
                       executor->second.boot == request.executor_boot;
        if (at_work || fences.switches_on(target)) {
            on_again_.erase(target);
            continue;
        }
        // The result of the first try may be on its way into the log.
        auto due = on_again_.try_emplace(target, now.at + now.times.member_timeout).first;
        if (now.at < due->second) continue;
        due->second = never;
        fences.switch_on(now, target);
    }
}

// A failed fence is asked again, later each time, from the next node that can.
void leader::fence_ended(const view& now, const cluster::fence_result& result) {
    for (const auto& [target, fence] : now.state.fences) {
        if (fence.request.id != result.id) continue;
        if (result.outcome == cluster::fence_outcome::off_confirmed) {
            fence_tries_.erase(target);
            continue;
        }
        constexpr duration first_wait{500'000};
        constexpr duration longest_wait{10'000'000};
        auto tries = ++fence_tries_[target];
        auto wait = std::min(first_wait * (1 << std::min(tries, 5U)), longest_wait);
        fence_again_[target] = now.at + wait;
    }
}

}  // namespace mainstay::node
