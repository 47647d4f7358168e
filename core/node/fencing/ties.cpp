#include "node/fencing/ties.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "base/mutation.hpp"
#include "cluster/staying.hpp"
#include "cluster/tie_preference.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/own_links.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

namespace {

constexpr duration refused_again{5'000'000};

// After an outage of the network some nodes are heard a moment before the others. So the silence of the rest says
// nothing until this half has been together for T.
time_point half_stands_at(const view& now, const consensus::tie_wanted& wanted) {
    if (mutated(mutation::half_of_a_moment)) return time_point::min();
    auto together = now.clock.started_at;
    for (auto member : wanted.half)
        if (const auto* known = now.heard.find(member); member != now.self.id && known != nullptr)
            together = std::max(together, known->steady);
    return wanted.half.size() == 1 ? time_point::min() : together + now.times.member_timeout;
}

// A node that is heard is alive (invariant 5). In a tie it is enough that one node of this half hears it.
bool is_heard_in(const view& now, const consensus::tie_wanted& wanted, node_id target) {
    if (who_hears(now, target, {}, &wanted).by_majority) return true;
    if (mutated(mutation::half_of_a_moment)) return false;
    auto limit = now.times.member_timeout;
    return std::any_of(wanted.half.begin(), wanted.half.end(), [&](node_id member) {
        return member == now.self.id ? !now.heard.silent(target, {}, now.at, limit)
                                     : now.heard.witnesses_until(member, target, {}, limit) >= now.at;
    });
}

// The preferred half need not wait.
bool preferred(const view& now, const consensus::tie_wanted& wanted) {
    return !now.links.cut_off() && cluster::preferred_in_tie(now.state, wanted.half, wanted.silent);
}

// A node that is heard with another store than the voter set names has lost the store that voted (R7). That voter never
// speaks again. So if no other member of the silent half can be switched off, this node is, although it is heard.
bool silent_for_ever(const view& now, const consensus::tie_wanted& wanted, node_id target) {
    const auto* known = now.heard.find(target);
    if (known == nullptr || !known->store) return false;
    const auto& active = now.raft.active();
    return std::any_of(active.begin(), active.end(), [&](const auto& item) {
        if (item.set.version != wanted.version || item.term != wanted.set_term) return false;
        const auto* member = item.set.find(target);
        return member != nullptr && member->store && member->store != known->store;
    });
}

// The target's beats come, and say that it hears no node of this half: a firewall, or a broken cable. It can't vote,
// and takes us for dead. If ours is the half to go on, we must act, or the target switches us off in a moment.
bool is_deaf_to(const view& now, const consensus::tie_wanted& wanted, node_id target) {
    const auto* known = now.heard.find(target);
    auto limit = now.times.member_timeout;
    // T is enough here: the target's own beats say below that it has not heard this half for so long.
    bool deaf = known != nullptr && is_deaf(now, target, -limit);
    if (!preferred(now, wanted) || !deaf || !known->has_told(now.at, limit)) return false;
    return std::none_of(known->last.heard.begin(), known->last.heard.end(), [&](const auto& entry) {
        bool ours = std::count(wanted.half.begin(), wanted.half.end(), entry.node) > 0;
        return ours && std::chrono::milliseconds(entry.age_ms) <= limit;
    });
}

// A node whose own links are down fences nobody to break a tie (R3). It may still ask an arbitrator, as the last one,
// because both halves may be cut off.
bool leaves_alone(turn& now, tie_attempt& attempt) {
    if (!now.links.cut_off() || attempt.wanted.kind != consensus::tie_break::proof) return false;
    if (attempt.again != never)
        now.out.say("warning", "fences nobody to break the tie: its own links are down: " + now.links.reasons());
    attempt.again = never;
    return true;
}

// While a third node is being added, the configuration has no tie-break and no delay for one. The two voters can still
// tie, so the delay is computed here.
duration configured_delay(const view& now, consensus::tie_break kind) {
    if (kind != consensus::tie_break::proof || now.times.tie_break_delay.count() != 0) return now.times.tie_break_delay;
    auto pair = now.state.config.cluster;
    pair.tie_break = cluster_config::tie::proof;
    return timings_of(pair).tie_break_delay;
}

duration wait_for_turn(const view& now, const consensus::tie_wanted& wanted, const device_probes& devices,
                       const std::set<std::string>& down) {
    const bool comes_last = wanted.half.size() == 1 && cluster::serves_nobody(now.state, now.self.name, down);
    const auto turn = tie_delay(now, devices, wanted.kind);
    if (wanted.kind != consensus::tie_break::arbitrator || !now.links.cut_off())
        return cluster::wait_in_tie(now.state, wanted.kind, preferred(now, wanted), comes_last, turn);
    // A node without links asks after a half that has them. Both halves may be without, so they keep their order.
    const bool is_first = cluster::preferred_in_tie(now.state, wanted.half, wanted.silent);
    if (comes_last) return cluster::wait_in_tie(now.state, wanted.kind, is_first, true, turn);
    // The lease has room for member_timeout more, but not for a part of a long turn.
    const auto room = now.times.member_timeout;
    return turn + (is_first ? std::min(turn, room) / 4 : std::min(3 * turn / 4, room));
}

// When a switch has restarted, its ports come back one after the other. So a node whose links are back waits until the
// others have heard it. If they were never cut off, their turn is running already. We wait until their turn is over, or
// both halves would shoot at once. The wait is the same on all nodes, so it keeps the order of the turns. A node whose
// lease can end has no time for this wait.
time_point network_settles_at(const view& now, const consensus::tie_wanted& wanted, time_point links_back) {
    auto has_heard_us = [&](node_id id) { return now.heard.echoed(id, now.self.id, now.self.boot) > links_back; };
    if (links_back == time_point::min() || !lease_is_endless(now) ||
        std::any_of(wanted.silent.begin(), wanted.silent.end(), has_heard_us))
        return time_point::min();
    return links_back + std::max(ports_differ, now.times.member_timeout + 2 * configured_delay(now, wanted.kind));
}

// A daemon that stands still gets its time, unless our own lease can end. It may go on just when the network fails, and
// then begins its own tie. So a node that comes second waits for its whole turn afterwards. A node that comes first
// looks again soon, and is not held up once the daemon is heard.
time_point daemon_has_had_its_time_at(const view& now, const consensus::tie_wanted& wanted, duration turn) {
    auto until = time_point::min();
    for (auto id : wanted.silent) until = std::max(until, daemon_is_awaited_until(now, id));
    if (until <= now.at || !lease_is_endless(now)) return time_point::min();
    return turn.count() > 0 ? until + turn : std::min(until, now.at + now.times.heartbeat_interval);
}

// When the leadership is handed on, the election looks like a tie until the other voters have answered. A real tie may
// begin a little before member_timeout is over.
bool is_missed(const view& now, node_id id) { return now.heard.silent(id, {}, now.at, now.times.member_timeout / 2); }

void tell_of_tie(turn& now, const consensus::tie_wanted& wanted) {
    auto others = now.state.node_names(wanted.silent);
    if (std::none_of(wanted.silent.begin(), wanted.silent.end(), [&now](node_id id) { return is_missed(now, id); }))
        return now.out.say("info", "waits for the vote of " + others);
    now.out.say("warning", "exactly half of the voters are here (" + now.state.node_names(wanted.half) +
                               "), the others are silent: " + others);
}

// The network may come back just before our fence, and the target's port a moment later. A device that was missed
// meanwhile can allow for that (stonith-ipmi does). So it is asked now; its answer is of no use here.
void let_devices_notice_outage(turn& now, node_id target) {
    const auto name = now.state.node_name(target);
    for (const auto& device : now.state.config.cluster.stonith)
        if (device.covers(name) && device.probe_interval.count() > 0)
            (void)now.out.call(asker::tie, device.name, "status", {{"node", name}}, device.timeout);
}

void ask_arbitrators(turn& now, tie_attempt& attempt) {
    const auto& wanted = attempt.wanted;
    std::string half;
    for (auto item : wanted.half) half += (half.empty() ? "" : " ") + std::to_string(item.value);
    for (const auto& item : now.state.config.cluster.arbitrators) {
        attempt.open.insert(now.out.call(asker::tie, item.name, "grant",
                                         {{"cluster", fmt::format("{:x}", now.state.cluster.value)},
                                          {"store", fmt::format("{:x}", wanted.arbitrator.value)},
                                          {"version", std::to_string(wanted.version)},
                                          {"term_round", std::to_string(wanted.set_term.round)},
                                          {"term_node", std::to_string(wanted.set_term.node.value)},
                                          {"half", half},
                                          {"node", std::to_string(now.self.id.value)}},
                                         item.timeout));
    }
    if (attempt.open.empty()) attempt.again = now.at + refused_again;
}

bool is_left_in_peace(const view& now, const consensus::tie_wanted& wanted, node_id target) {
    return wanted.kind == consensus::tie_break::proof &&
           cluster::is_spared_in_tie(now.state, wanted.silent.size(), target) && !silent_for_ever(now, wanted, target);
}

// Fences all of the silent half at once; one confirmed power-off breaks the tie. A proof names the life that was known
// when the request was sent (R4b, C2).
void fence_for_tie(turn& now, tie_attempt& attempt, std::vector<cluster::fence_request>& fences) {
    auto heard = [&](node_id target) { return is_heard_in(now, attempt.wanted, target); };
    auto silent = attempt.wanted.silent;
    std::erase_if(silent, [&](node_id target) { return is_left_in_peace(now, attempt.wanted, target); });
    bool others = !std::all_of(silent.begin(), silent.end(), heard) && !attempt.fence_failed;
    // A node that was stopped in good order is the last to be fenced.
    auto stopped = [&](node_id target) { return cluster::stay_of(now.state, target) == cluster::stay::stopping; };
    bool all_stopped = std::all_of(silent.begin(), silent.end(), stopped);
    for (auto target : silent) {
        if (stopped(target) && !all_stopped && !attempt.fence_failed) continue;
        bool spared =
            others || !(silent_for_ever(now, attempt.wanted, target) || is_deaf_to(now, attempt.wanted, target));
        if (heard(target) && spared) continue;
        // A detached target was left alone on purpose, and a detached node is no half to go on with (SG 7.4).
        if (now.state.is_detached(target) || now.state.is_detached(now.self.id)) continue;
        attempt.fencing = true;
        cluster::fence_request request;
        request.node = target;
        request.boot = now.raft.log().newest_boot(target);
        const auto* known = now.heard.find(target);
        if (known != nullptr) request.boot = std::max(request.boot, known->boot);
        request.executor = now.self.id;
        request.executor_boot = now.self.boot;
        request.reason = "tie-break";
        now.out.say("warning", "fences " + now.state.node_name(target) + " to break the tie");
        fences.push_back(std::move(request));
    }
    // A node that is spared now may turn out to hear nobody, and would then switch this one off: look again soon.
    attempt.again = now.at + (attempt.fencing ? refused_again : now.times.heartbeat_interval);
}

// No leader has seen this loss, so nothing else would tell the history and the notifiers of it.
void tell_of_loss(turn& now, node_id target) {
    const auto* known = now.heard.find(target);
    const auto logged = now.state.nodes.find(target);
    if (known == nullptr || known->heard == time_point::min() || logged == now.state.nodes.end() ||
        logged->second.status != cluster::node_status::up || !logged->second.fence_asked_by.empty())
        return;
    const auto seconds = std::chrono::round<std::chrono::seconds>(now.at - known->heard).count();
    // With the severity "alarm" it would stay in the status. It is told as an alarm all the same.
    now.submit(cluster::cluster_event{
        now.self.id, "", "node_lost", "info", {{"target", logged->second.name}, {"seconds", std::to_string(seconds)}}});
}

// A newer voter set than any that this node knows is committed: the others have gone on, and start elsewhere what ran
// here. A machine that was paused has a lease that its own clock, which stood still, believes in for long after that.
bool is_passed_by(const view& now, std::uint64_t version, const std::string& said) {
    bool newest = !now.raft.active().empty() && now.raft.active().back().set.version == version;
    return newest && said.contains("is out of date");
}

}  // namespace

void ties::links_are_back(time_point now) {
    std::erase_if(ties_, [](const auto& attempt) { return attempt.open.empty() && !attempt.fencing; });
    links_back_ = now;
}

// With a long member_timeout the network may be back before the tie begins. With a short one the fence would only have
// to break this question off.
void ties::look_ahead(turn& now) {
    constexpr duration long_timeout{3'000'000};
    const auto limit = now.times.member_timeout;
    if (limit < long_timeout || !now.settled() || now.self.leaves || now.raft.active().empty()) return;
    const auto& set = now.raft.active().back().set;
    if (set.kind != consensus::tie_break::proof || set.voters.size() != 2 || !set.contains(now.self.id)) return;
    const auto other = set.voters[set.voters.front().node == now.self.id ? 1 : 0].node;
    const auto* known = now.heard.find(other);
    if (known == nullptr || !now.heard.silent(other, {}, now.at, limit / 4) || now.is_silent(other)) return;
    if (std::exchange(silence_asked_about_, known->heard) != known->heard) let_devices_notice_outage(now, other);
}

time_point ties::deadline(const view& now) const {
    auto due = never;
    for (const auto& attempt : ties_)
        if (attempt.open.empty() && !attempt.fencing && !now.raft.ties_wanted().empty())
            due = std::min(due, std::max(attempt.again, now.at + duration{1'000}));
    return due;
}

duration tie_delay(const view& now, const device_probes& devices, consensus::tie_break kind) {
    const auto longest = configured_delay(now, kind);
    if (kind != consensus::tie_break::proof) return longest;
    // The other half fences first, if it lives. Unless tie_break_delay is configured, we wait as long as its devices
    // need. If leases have an end, the wait is no longer than they allow for.
    auto needed = devices.time_to_fence(now.state, now.state.config.cluster, now.self.name);
    bool written = now.state.config.cluster.tie_break_delay.has_value();
    if (!needed || written) return longest;
    return lease_is_endless(now) ? *needed : std::min(longest, *needed);
}

std::vector<cluster::fence_request> ties::pursue(turn& now, const device_probes& devices, const conditions& seen) {
    std::vector<cluster::fence_request> fences;
    look_ahead(now);
    if (now.raft.leads() || now.raft.leader()) ties_.clear();
    // A node breaks no tie before it is settled (R5), or before it may declare others lost.
    if (!now.settled() && !mutated(mutation::unsettled_half)) return fences;
    if (now.at < now.clock.judge_after || now.replicated.stopped_applying()) return fences;
    if (now.self.leaves) return fences;  // it needs no quorum any more, and may have gone before the device answers
    for (const auto& wanted : now.raft.ties_wanted()) {
        auto is_spared = [&](node_id target) { return is_left_in_peace(now, wanted, target); };
        if (std::all_of(wanted.silent.begin(), wanted.silent.end(), is_spared)) continue;
        auto found = std::find_if(ties_.begin(), ties_.end(), [&](const auto& item) {
            return item.wanted.version == wanted.version && item.wanted.set_term == wanted.set_term &&
                   item.wanted.half == wanted.half;
        });
        const auto wait = wait_for_turn(now, wanted, devices, seen.subnets_down());
        const bool is_new = found == ties_.end();
        if (is_new) {
            ties_.push_back({wanted, now.at, time_point::min(), {}, false});
            found = ties_.end() - 1;
            tell_of_tie(now, wanted);
        }
        const auto from = std::max(found->since, network_settles_at(now, wanted, links_back_));
        found->again = std::max(
            {found->again, from + wait, half_stands_at(now, wanted), daemon_has_had_its_time_at(now, wanted, wait)});
        if (is_new && wanted.kind == consensus::tie_break::proof && wait.count() > 0)
            for (auto target : wanted.silent)
                if (is_missed(now, target)) let_devices_notice_outage(now, target);
        if (!found->open.empty() || found->fencing || leaves_alone(now, *found) || now.at < found->again) continue;
        if (wanted.kind == consensus::tie_break::arbitrator) {
            ask_arbitrators(now, *found);
            if (mutated(mutation::both_tie_breaks)) fence_for_tie(now, *found, fences);
        } else {
            fence_for_tie(now, *found, fences);
        }
    }
    return fences;
}

bool ties::answered(turn& now, const plugin_answer& item) {
    for (auto& attempt : ties_) {
        if (attempt.open.erase(item.request) == 0) continue;
        if (item.outcome == call_outcome::ok) {
            now.out.say("info", "the arbitrator grants this half the decision");
            // With the severity "alarm" it would stay in the status. It is told as an alarm all the same.
            now.submit(cluster::cluster_event{now.self.id, "", "tie_broken", "info", {}});
            const auto wanted = attempt.wanted;
            now.log.granted({wanted.version, wanted.set_term, wanted.half}, now.at);
        } else {
            bool refused = item.outcome == call_outcome::failed;
            attempt.said = refused ? "it refuses: " + item.text : item.text;
            attempt.again = now.at + (refused ? refused_again : now.times.member_timeout);
            now.out.say("warning",
                        std::string("the arbitrator ") + (refused ? "refuses: " : "does not answer: ") + item.text);
            return refused && is_passed_by(now, attempt.wanted.version, item.text);
        }
        return false;
    }
    return false;
}

// A fence that was to break a tie has failed. Without a leader nobody can write that into the log, so this node submits
// an event, which is written when there is a leader again. The fencing devices are asked for their status anew.
void ties::tell_failed_tie(turn& now, const fence_news& news) {
    bool told = std::any_of(ties_.begin(), ties_.end(), [](const auto& attempt) { return attempt.fence_failed; });
    if (told) return;
    cluster::cluster_event event;
    event.node = now.self.id;
    event.event = cluster::tie_fence_failed_event;
    event.severity = "warning";
    event.details = {{"target", now.state.node_name(news.node)}, {"said", news.result.detail}};
    now.submit(std::move(event));
}

void ties::fence_ended(turn& now, const fence_news& news) {
    bool tried = news.result.outcome != cluster::fence_outcome::cancelled;
    if (tried && news.result.outcome != cluster::fence_outcome::off_confirmed) tell_failed_tie(now, news);
    // A command that is under way may still switch the node off, and then nothing else would say why.
    if (!tried && news.device_was_asked)
        now.submit(cluster::cluster_event{
            now.self.id,
            "",
            cluster::tie_fence_failed_event,
            "warning",
            {{"target", now.state.node_name(news.node)},
             {"said", "the fence was given up. If the device has got the command, it may still switch the node off"}}});
    for (auto& attempt : ties_) {
        if (std::count(attempt.wanted.silent.begin(), attempt.wanted.silent.end(), news.node) == 0) continue;
        attempt.fencing = false;
        if (tried) attempt.fence_failed = news.result.outcome != cluster::fence_outcome::off_confirmed;
        if (tried) attempt.said = attempt.fence_failed ? news.result.detail : std::string();
        attempt.again = now.at + refused_again;
    }
    if (news.result.outcome == cluster::fence_outcome::off_confirmed) {
        now.out.say("info", now.state.node_name(news.node) + " is off: " + news.result.device);
        // No voter set may ever name this proof, and the history has to show each machine that lost its power.
        if (now.raft.leads() || now.raft.leader())
            now.submit(
                cluster::cluster_event{now.self.id,
                                       "",
                                       "tie_fence_late",
                                       "warning",
                                       {{"target", now.state.node_name(news.node)}, {"device", news.result.device}}});
        else
            tell_of_loss(now, news.node);
        now.log.proven({news.node, news.boot, news.result.device, news.result.detail}, now.at);
    } else {
        now.out.say("error", "fencing " + now.state.node_name(news.node) + " " + to_string(news.result.outcome) + ": " +
                                 news.result.detail);
    }
}

bool ties::still_wants(const view& now, node_id target) const {
    if (now.raft.leads() || now.raft.leader() || now.self.leaves) return false;
    auto about = [&](const tie_attempt& item) {
        return std::count(item.wanted.silent.begin(), item.wanted.silent.end(), target) > 0;
    };
    // A slow device may answer when the tie is long over. If this node is out of reach by then, it hears nobody, so
    // silence is no reason to go on.
    if (std::none_of(ties_.begin(), ties_.end(), about)) return false;
    bool for_ever = std::any_of(ties_.begin(), ties_.end(), [&](const auto& item) {
        return about(item) && (silent_for_ever(now, item.wanted, target) || is_deaf_to(now, item.wanted, target));
    });
    bool heard = who_hears(now, target, {}).by_majority ||
                 std::any_of(ties_.begin(), ties_.end(),
                             [&](const auto& item) { return about(item) && is_heard_in(now, item.wanted, target); });
    return for_ever || !heard;
}

}  // namespace mainstay::node
