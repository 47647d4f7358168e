// What a tied candidate does: the half without the preferred node waits, then the arbitrator is asked, or the
// silent half is switched off (R3, R4).
#include <fmt/format.h>

#include <algorithm>

#include "base/mutation.hpp"
#include "cluster/staying.hpp"
#include "cluster/tie_preference.hpp"
#include "node/node.hpp"

namespace mainstay::node {

namespace {

constexpr duration refused_again{5'000'000};

}  // namespace

// After an outage of the network some are heard a moment before the others. Until this half has been together for T the
// silence of the rest says nothing.
time_point node::half_stands_at(const consensus::tie_wanted& wanted) const {
    if (mutated(mutation::half_of_a_moment)) return time_point::min();
    auto together = started_at_;
    for (auto member : wanted.half)
        if (const auto* known = peers_.find(member); member != self_ && known != nullptr)
            together = std::max(together, known->steady);
    return wanted.half.size() == 1 ? time_point::min() : together + times_.member_timeout;
}

// Invariant 5: a node that is heard lives; in a tie one of this half is enough to know it.
bool node::is_heard_in(const consensus::tie_wanted& wanted, node_id target) const {
    if (who_hears(target, {}, &wanted).by_majority) return true;
    if (mutated(mutation::half_of_a_moment)) return false;
    auto limit = times_.member_timeout;
    return std::any_of(wanted.half.begin(), wanted.half.end(), [&](node_id member) {
        return member == self_ ? !peers_.silent(target, {}, at_.now, limit)
                               : peers_.witnesses_until(member, target, {}, limit) >= at_.now;
    });
}

// That half need not wait.
bool node::preferred(const consensus::tie_wanted& wanted) const {
    return !cut_off() && cluster::preferred_in_tie(state_, wanted.half, wanted.silent);
}

// First who is preferred, then the other half, and after both whom the clients can't reach.
duration node::wait_for_turn(const consensus::tie_wanted& wanted) const {
    std::set<std::string> down;
    for (const auto& [subnet, seen] : subnets_)
        if (!seen.is_up()) down.insert(subnet);
    int before = preferred(wanted) ? 0 : 1;
    if (wanted.half.size() == 1 && cluster::serves_nobody(state_, name_, down)) before += 2;
    return before * tie_delay(wanted.kind);
}

// With a third node on its way in the configuration has no tie any more, and its times none of it; the voters have
// both.
duration node::tie_delay(consensus::tie_break kind) const {
    if (kind != consensus::tie_break::proof) return times_.tie_break_delay;
    auto longest = times_.tie_break_delay;
    if (longest.count() == 0) {
        auto pair = state_.config.cluster;
        pair.tie_break = cluster_config::tie::proof;
        longest = timings_of(pair).tie_break_delay;
    }
    // The other half fences first, if it lives. Unless it was written down, the wait is what its devices need; no
    // longer than the leases allow for, where they have an end.
    auto needed = devices_.time_to_fence(state_, state_.config.cluster, name_);
    bool written = state_.config.cluster.tie_break_delay.has_value();
    if (!needed || written) return longest;
    return lease_endless() ? *needed : std::min(longest, *needed);
}

void node::pursue_ties() {
    if (raft_.leads() || raft_.leader()) ties_.clear();
    // R5: who is not settled asks for nothing. Nor does one that judges nobody yet.
    if (!settled() && !mutated(mutation::unsettled_half)) return;
    if (at_.now < judge_after_ || stopped_applying_) return;
    if (leaving_) return;  // it needs no quorum any more, and may have gone before the device answers
    for (const auto& wanted : raft_.ties_wanted()) {
        auto found = std::find_if(ties_.begin(), ties_.end(), [&](const auto& item) {
            return item.wanted.version == wanted.version && item.wanted.set_term == wanted.set_term &&
                   item.wanted.half == wanted.half;
        });
        if (found == ties_.end()) {
            ties_.push_back({wanted, at_.now, time_point::min(), {}, false});
            found = ties_.end() - 1;
            out_.say("warning", "exactly half of the voters are here (" + state_.node_names(wanted.half) +
                                    "), the others are silent: " + state_.node_names(wanted.silent));
        }
        found->again = std::max({found->again, found->since + wait_for_turn(wanted), half_stands_at(wanted)});
        if (!found->open.empty() || found->fencing || leaves_alone(*found) || at_.now < found->again) continue;
        if (wanted.kind == consensus::tie_break::arbitrator) {
            ask_arbitrators(*found);
            if (mutated(mutation::both_tie_breaks)) fence_for_tie(*found);
        } else {
            fence_for_tie(*found);
        }
    }
}

void node::ask_arbitrators(tie_attempt& attempt) {
    const auto& wanted = attempt.wanted;
    std::string half;
    for (auto item : wanted.half) half += (half.empty() ? "" : " ") + std::to_string(item.value);
    for (const auto& item : state_.config.cluster.arbitrators) {
        auto id = out_.new_request();
        attempt.open.insert(id);
        out_.add(call_plugin{id,
                             item.name,
                             "grant",
                             {{"cluster", fmt::format("{:x}", state_.cluster.value)},
                              {"store", fmt::format("{:x}", wanted.arbitrator.value)},
                              {"version", std::to_string(wanted.version)},
                              {"term_round", std::to_string(wanted.set_term.round)},
                              {"term_node", std::to_string(wanted.set_term.node.value)},
                              {"half", half},
                              {"node", std::to_string(self_.value)}},
                             item.timeout});
    }
    if (attempt.open.empty()) attempt.again = at_.now + refused_again;
}

bool node::still_to_fence(const cluster::fence_request& request) const {
    auto victim = state_.nodes.find(request.node);
    if (victim == state_.nodes.end()) return false;
    // As before the first try: who was paused or is out of reach does not know what became of the request since.
    if (request.id != 0 && !lease_.may_start(at_.now, times_.member_timeout, state_.applied)) return false;
    if (!victim->second.fence_asked_by.empty()) return true;
    if (cut_off() || state_.is_detached(request.node)) return false;
    if (request.id == 0) {
        if (raft_.leads() || raft_.leader() || leaving_) return false;
        auto about = [&](const tie_attempt& item) {
            return std::count(item.wanted.silent.begin(), item.wanted.silent.end(), request.node) > 0;
        };
        // A slow device answered when the tie was long over: whoever is out of reach by then hears nobody.
        if (std::none_of(ties_.begin(), ties_.end(), about)) return false;
        bool for_ever = std::any_of(ties_.begin(), ties_.end(), [&](const auto& item) {
            return about(item) && (silent_for_ever(item.wanted, request.node) || is_deaf_to(item.wanted, request.node));
        });
        bool heard =
            who_hears(request.node, {}).by_majority || std::any_of(ties_.begin(), ties_.end(), [&](const auto& item) {
                return about(item) && is_heard_in(item.wanted, request.node);
            });
        return for_ever || !heard;
    }
    if (is_spared(request.node, who_hears(request.node, {}))) return false;
    // It was back, ended its packages and left in good order while a slow device was at it.
    return victim->second.status == cluster::node_status::lost && !cluster::has_left(state_, request.node);
}

bool node::is_back(const cluster::fence_request& request) const {
    auto victim = state_.nodes.find(request.node);
    bool asked = victim != state_.nodes.end() && !victim->second.fence_asked_by.empty();
    bool heard = !peers_.silent(request.node, {}, at_.now, times_.heartbeat_interval);
    return !asked && heard && !still_to_fence(request);
}

// R7: a node that is heard under another store than the set names lost the one that voted. That voter never speaks
// again: where no other member of the silent half can be switched off, its node is, although it is heard.
bool node::silent_for_ever(const consensus::tie_wanted& wanted, node_id target) const {
    const auto* known = peers_.find(target);
    if (known == nullptr || !known->store) return false;
    const auto& active = raft_.active();
    return std::any_of(active.begin(), active.end(), [&](const auto& item) {
        if (item.set.version != wanted.version || item.term != wanted.set_term) return false;
        const auto* member = item.set.find(target);
        return member != nullptr && member->store && member->store != known->store;
    });
}

// Its beats come and say that it hears none of this half: a firewall, a broken cable. It can't vote, and takes us for
// dead: if this is the half to go on, the other would switch it off in a moment.
bool node::is_deaf_to(const consensus::tie_wanted& wanted, node_id target) const {
    const auto* known = peers_.find(target);
    auto limit = times_.member_timeout;
    // T is enough here: the target's own beats say below that it has not heard this half for so long.
    bool deaf = known != nullptr && is_deaf(target, at_.now, -limit);
    if (!preferred(wanted) || !deaf || !known->has_told(at_.now, limit)) return false;
    return std::none_of(known->last.heard.begin(), known->last.heard.end(), [&](const auto& entry) {
        bool ours = std::count(wanted.half.begin(), wanted.half.end(), entry.node) > 0;
        return ours && std::chrono::milliseconds(entry.age_ms) <= limit;
    });
}

// All of the silent half at once; one confirmed power-off breaks the tie. A proof names the life that was
// known when the request was sent (R4b, C2).
void node::fence_for_tie(tie_attempt& attempt) {
    auto heard = [&](node_id target) { return is_heard_in(attempt.wanted, target); };
    const auto& silent = attempt.wanted.silent;
    bool others = !std::all_of(silent.begin(), silent.end(), heard) && !attempt.fence_failed;
    // Who was stopped in good order is the last to be shot.
    auto stopped = [&](node_id target) { return cluster::stay_of(state_, target) == cluster::stay::stopping; };
    bool all_stopped = std::all_of(silent.begin(), silent.end(), stopped);
    for (auto target : silent) {
        if (stopped(target) && !all_stopped && !attempt.fence_failed) continue;
        bool spared = others || !(silent_for_ever(attempt.wanted, target) || is_deaf_to(attempt.wanted, target));
        if (heard(target) && spared) continue;
        // SG 7.4: what runs there was left alone on purpose; and one that is detached is no half to go on with.
        if (state_.is_detached(target) || state_.is_detached(self_)) continue;
        attempt.fencing = true;
        cluster::fence_request request;
        request.node = target;
        request.boot = raft_.log().newest_boot(target);
        const auto* known = peers_.find(target);
        if (known != nullptr) request.boot = std::max(request.boot, known->boot);
        request.executor = self_;
        request.executor_boot = boot_;
        request.reason = "tie-break";
        out_.say("warning", "fences " + state_.node_name(target) + " to break the tie");
        fencer_.begin(state_, request, out_);
        probe_addresses(request);
    }
    // A node that is spared now may turn out to hear nobody, and would then switch this one off: look again soon.
    attempt.again = at_.now + (attempt.fencing ? refused_again : times_.heartbeat_interval);
}

bool node::tie_answered(const plugin_answer& item) {
    for (auto& attempt : ties_) {
        if (attempt.open.erase(item.request) == 0) continue;
        if (item.outcome == call_outcome::ok) {
            out_.say("info", "the arbitrator grants this half the decision");
            const auto wanted = attempt.wanted;
            raft_.granted({wanted.version, wanted.set_term, wanted.half}, at_.now);
        } else {
            bool refused = item.outcome == call_outcome::failed;
            attempt.said = refused ? "it refuses: " + item.text : item.text;
            attempt.again = at_.now + (refused ? refused_again : times_.member_timeout);
            out_.say("warning",
                     std::string("the arbitrator ") + (refused ? "refuses: " : "does not answer: ") + item.text);
            if (refused) passed_by(attempt.wanted.version, item.text);
        }
        return true;
    }
    return false;
}

// A newer voter set than any that this node knows is committed: the others have gone on, and start elsewhere what ran
// here. A machine that was paused has a lease that its own clock, which stood still, believes in for long after that.
void node::passed_by(std::uint64_t version, const std::string& said) {
    bool newest = !raft_.active().empty() && raft_.active().back().set.version == version;
    if (newest && said.find("is out of date") != std::string::npos) give_way();
}

// A fence that was to break a tie has failed. Without a leader nobody can write that into the log, so this node submits
// an event, which is written when there is a leader again. The fencing devices are asked for their status anew.
void node::tell_failed_tie(const fence_news& news) {
    devices_.ask_again();
    bool told = std::any_of(ties_.begin(), ties_.end(), [](const auto& attempt) { return attempt.fence_failed; });
    if (told) return;
    cluster::cluster_event event;
    event.node = self_;
    event.event = cluster::tie_fence_failed_event;
    event.severity = "warning";
    event.details = {{"target", state_.node_name(news.node)}, {"said", news.result.detail}};
    submit_command(std::move(event), name_);
}

void node::tie_fence_ended(const fence_news& news) {
    bool tried = news.result.outcome != cluster::fence_outcome::cancelled;
    if (tried && news.result.outcome != cluster::fence_outcome::off_confirmed) tell_failed_tie(news);
    for (auto& attempt : ties_) {
        if (std::count(attempt.wanted.silent.begin(), attempt.wanted.silent.end(), news.node) == 0) continue;
        attempt.fencing = false;
        if (tried) attempt.fence_failed = news.result.outcome != cluster::fence_outcome::off_confirmed;
        if (tried) attempt.said = attempt.fence_failed ? news.result.detail : std::string();
        attempt.again = at_.now + refused_again;
    }
    if (news.result.outcome == cluster::fence_outcome::off_confirmed) {
        out_.say("info", state_.node_name(news.node) + " is off: " + news.result.device);
        // No voter set may ever name this proof, and the history has to show each machine that lost its power.
        if (raft_.leads() || raft_.leader())
            submit_command(
                cluster::cluster_event{self_,
                                       "",
                                       "tie_fence_late",
                                       "warning",
                                       {{"target", state_.node_name(news.node)}, {"device", news.result.device}}},
                name_);
        raft_.proven({news.node, news.boot, news.result.device, news.result.detail}, at_.now);
    } else {
        out_.say("error", "fencing " + state_.node_name(news.node) + " " + to_string(news.result.outcome) + ": " +
                              news.result.detail);
    }
}

}  // namespace mainstay::node
