#include "node/peers/hearing.hpp"

#include <algorithm>

#include "base/limits.hpp"
#include "base/mutation.hpp"
#include "cluster/staying.hpp"
#include "node/peers/audience.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

// A voter hears the target if it is the target, if it is this node and hears it, or if its beats say so. While a voter
// set is being replaced, a majority of either set is enough, because a leaving voter is not in the next set.
//
// A new leader that was out of reach does not know yet what the others hear. So a voter counts as "does not hear the
// target" only if its own beats are recent. They are recent if the old leader's beats were coming.
//
// `tie`: while a voter's own beats do not come, we don't know what it hears, so it may hear the target. That holds for
// voters whose votes were relayed. It holds even more for the silent half, which is together on the other side.
hearing who_hears(const view& now, node_id target, boot_id boot, const consensus::tie_wanted* tie) {
    auto limit = now.times.member_timeout;
    hearing found;
    auto counts = [&](node_id voter) {
        if (voter == target) return true;
        auto until = time_point::min();
        if (voter != now.self.id) {
            until = now.heard.witnesses_until(voter, target, boot, limit);
        } else if (!now.heard.silent(target, boot, now.at, limit)) {
            until = now.heard.find(target)->heard + limit;
        }
        if (until < now.at) return false;
        found.changes = std::min(found.changes, until + duration{1});
        return true;
    };
    const auto& sets = now.raft.active();
    for (const auto& active : sets) {
        const auto& voters = active.set.voters;
        std::size_t hearing_it = 0;
        std::size_t deaf = 0;
        for (const auto& item : voters) {
            if (counts(item.node)) {
                ++hearing_it;
                continue;
            }
            const auto* known = now.heard.find(item.node);
            bool fresh = item.node == now.self.id || (known != nullptr && known->has_told(now.at, limit / 2));
            deaf += fresh ? 1 : 0;
            if (!fresh && tie != nullptr) ++hearing_it;
        }
        found.by_majority = found.by_majority || 2 * hearing_it > voters.size();
        if (&active == &sets.back()) found.majority_is_deaf = 2 * deaf > voters.size();
    }
    if (mutated(mutation::fence_what_majority_hears)) found.by_majority = false;
    return found;
}

// The node's beats come, and say that it has not heard this node for long: a firewall, or a cable that is broken in one
// direction. This is seen before its lease ends, so that nothing is started there again.
bool is_deaf(const view& now, node_id other, duration more) {
    const auto* known = now.heard.find(other);
    auto patience = 2 * now.times.member_timeout + more;
    if (other == now.self.id || known == nullptr || now.is_silent(other)) return false;
    if (!beat_to_each_other(now, now.self.id, other)) return false;
    auto since = std::max({known->steady, now.clock.started_at, now.clock.paced_since,
                           now.heard.echoed(other, now.self.id, now.self.boot)});
    // A node with an old configuration ignores the beats of a newer node, until that one leads and sends it the log.
    if (now.raft.leads() && now.raft.confirmed_by(other).value > 0) since = std::max(since, now.raft.elected_at());
    return now.at - since > patience;
}

bool hears_us(const view& now, node_id other) {
    const auto echo = now.heard.echoed(other, now.self.id, now.self.boot);
    return echo >= now.at - 2 * now.times.member_timeout && echo > now.heard.find(other)->deaf_at;
}

// A node that a majority hears is spared, unless it has been deaf for longer than any lease. Then nothing runs there
// any more, but the node can't say so, and its packages wait for its end.
bool is_spared(const view& now, node_id other, const hearing& heard) {
    auto over = lease_proof_of(now.state.longest(now.times), duration{0}).total();
    if (now.at - now.clock.times_since > over) over = wait_for_lease(now, now.at, duration{0});
    // A voter that has just started, or is out of reach, has not said what it hears.
    const bool may_be_heard = !heard.majority_is_deaf && is_deaf(now, other);
    return (heard.by_majority || may_be_heard) && !is_deaf(now, other, over);
}

bool is_about_to_return(const view& now, node_id other) {
    if (mutated(mutation::fence_what_majority_hears)) return false;
    const auto boot = now.state.nodes.at(other).boot;  // with an older one it could not come back
    if (now.is_silent(other, boot) || !hears_us(now, other) || is_deaf(now, other)) return false;
    return now.raft.leads() ||
           now.heard.witnesses_until(now.raft.leader(), other, boot, now.times.member_timeout) >= now.at;
}

namespace {

// The end of the last gap in which this node has heard no majority of the voters.
time_point majority_since(const view& now, time_point peer::* gap_ended) {
    const auto& voters = now.raft.active().back().set.voters;
    std::vector<time_point> since;
    for (const auto& item : voters) {
        const auto* known = now.heard.find(item.node);
        if (item.node == now.self.id) {
            since.push_back(now.clock.started_at);
        } else if (known != nullptr && !now.is_silent(item.node)) {
            since.push_back(known->*gap_ended);
        }
    }
    auto majority = voters.size() / 2 + 1;
    if (since.size() < majority || mutated(mutation::half_of_a_moment)) return time_point::min();
    std::sort(since.begin(), since.end());
    return since[majority - 1];
}

// A daemon that has never heard that node asks the beats of the others. min() if nobody has heard it.
time_point last_heard(const view& now, node_id other) {
    if (const auto* known = now.heard.find(other); known != nullptr && known->heard != time_point::min())
        return known->heard;
    auto newest = time_point::min();
    for (const auto& [witness, known] : now.heard.all())
        newest = std::max(newest, now.heard.witnesses_until(witness, other, {}, {}));
    return newest;
}

}  // namespace

// Since when a majority of the voters has heard each other without a gap. After an outage of the network some nodes are
// heard a moment before the others, so silence before this time says nothing about any node.
time_point together_since(const view& now) { return majority_since(now, &peer::steady); }

time_point port_is_awaited_until(const view& now, node_id other) {
    // A voter that has booted or restarted counts too. It may have done so during an outage of the network.
    const auto together = majority_since(now, &peer::resumed);
    const auto heard = last_heard(now, other);
    // A port that has only just come up may go down once more.
    const auto* known = now.heard.find(other);
    const bool was_back_briefly = known != nullptr && known->resumed > std::max(together, known->since) &&
                                  heard - known->resumed < now.times.member_timeout;
    if (heard == time_point::min() || (heard >= together && !was_back_briefly)) return time_point::min();
    // A majority that loses each other again and again must not put the fence off for ever.
    const auto& logged = now.state.nodes.at(other);
    const bool has_had_its_time =
        logged.status == cluster::node_status::lost && duration{now.wall.us - logged.status_by.when.us} >= ports_differ;
    if (has_had_its_time) return time_point::min();
    // A node that resets itself at the end of its lease gains nothing from a longer wait.
    const bool halts = now.state.config.cluster.on_quorum_loss == cluster_config::quorum_loss::halt;
    return halts ? together + ports_differ : std::min(together + ports_differ, heard + now.times.lease);
}

time_point boot_is_awaited_until(const view& now, node_id other) {
    constexpr duration boots_differ{60'000'000};
    if (last_heard(now, other) != time_point::min()) return time_point::min();
    // The time counts from the entry in the log, so that all nodes and a new leader agree on it.
    const auto& logged = now.state.nodes.at(other);
    const duration lost_for{logged.status == cluster::node_status::up ? 0 : now.wall.us - logged.status_by.when.us};
    // A clock may be far behind after a power failure.
    if (lost_for < -boots_differ) return now.clock.started_at + boots_differ;
    // Whole seconds, because the leader decides anew whenever this time changes.
    return std::chrono::ceil<std::chrono::seconds>(now.at + boots_differ - lost_for);
}

time_point daemon_is_awaited_until(const view& now, node_id other) {
    const auto* known = now.heard.find(other);
    if (known == nullptr || known->machine_lived <= known->heard) return time_point::min();
    return std::min(known->machine_lived, known->heard + now.times.daemon_restart_time) + now.times.member_timeout;
}

bool daemon_stands_still(const view& now, node_id other) {
    return daemon_is_awaited_until(now, other) > now.at && now.is_silent(other);
}

// Such a node can neither vote in a tie nor run anything.
bool is_joining(const view& now, node_id id) {
    auto logged = now.state.nodes.find(id);
    if (logged == now.state.nodes.end()) return false;
    const auto* known = now.heard.find(id);
    return logged->second.boot < (id == now.self.id ? now.self.boot : known == nullptr ? boot_id{} : known->boot);
}

// The leader usually brings such a node up to date at once, so it gets some time for that.
bool has_other_history(const view& now, node_id other) {
    const auto* known = now.heard.find(other);
    auto patience = 3 * now.times.member_timeout;
    return known != nullptr && known->parted != time_point::min() && now.at - known->parted > patience &&
           !now.is_silent(other);
}

// Either they know our name under another id (an id is given only once, R1), or they do not hear us.
bool is_ignored(const view& now) {
    auto patience = 3 * now.times.member_timeout;
    if (now.at - now.clock.started_at <= patience) return false;
    bool ahead = false;
    for (const auto& [id, known] : now.heard.all()) {
        if (id == now.self.id || now.is_silent(id)) continue;
        if (known.last.commit <= now.raft.commit()) continue;  // may have been taken out as well
        auto answered = now.heard.echoed(id, now.self.id, now.self.boot);
        // An answer from the future is for a former life that had the same number.
        if (answered != time_point::min() && answered <= now.at && now.at - answered <= patience) return false;
        ahead = true;
    }
    return ahead;
}

bool runs_packages_elsewhere(const view& now) {
    const auto& all = now.heard.elsewhere();
    return std::any_of(all.begin(), all.end(), [](const auto& item) { return item.second.has_packages; });
}

// Other nodes were reset while this one was off, and have made a new cluster that runs the packages. This node alone
// may still have a quorum of the old cluster, and would start them a second time.
//
// It may be settled before it hears them, because its switch port came up late. It gives way then too, but only to a
// cluster that has started packages. A node that was there when the others went goes on.
bool is_outlived(const view& now) {
    if (now.heard.elsewhere().empty() || (now.settled() && !runs_packages_elsewhere(now))) return false;
    auto gone = std::count_if(now.heard.elsewhere().begin(), now.heard.elsewhere().end(), [&](const auto& item) {
        auto found = now.state.nodes.find(now.state.find_node(item.first));
        return found != now.state.nodes.end() && found->second.status != cluster::node_status::unseen &&
               (!now.settled() || now.heard.find(found->first) == nullptr);
    });
    auto here = std::count_if(now.state.nodes.begin(), now.state.nodes.end(), [&](const auto& item) {
        return item.first == now.self.id || seems_there(now, item.first);
    });
    return gone >= here;
}

std::vector<std::string> heard_elsewhere(const view& now) {
    std::vector<std::string> names;
    for (const auto& [name, item] : now.heard.elsewhere())
        if (item.heard >= now.at - 2 * now.times.member_timeout) names.push_back(name);
    return names;
}

bool is_led(const view& now) {
    if (now.replicated.foreign_lineage() != 0) return false;  // others have gone on without it, whoever leads here
    if (now.raft.leads()) return now.raft.quorate(now.at);
    return now.raft.leader() && now.at - now.raft.leader_heard() < 2 * now.times.member_timeout && !is_ignored(now);
}

bool hears(const view& now, const std::string& name) {
    if (!now.state.formed() || name == now.self.name) return true;
    return seems_there(now, now.state.find_node(name));
}

std::set<std::string> heard_nodes(const view& now) {
    std::set<std::string> names;
    for (const auto& [id, item] : now.state.nodes)
        if (id != now.self.id && hears(now, item.name)) names.insert(item.name);
    return names;
}

std::string against_ending_daemon(const view& now, node_id middle) {
    if (now.state.nodes.size() > limits::all_hear_all || !cluster::may_be_needed_as_relay(now.state, middle)) return {};
    const auto limit = now.times.member_timeout / 2;
    auto is_there = [&](node_id id) {
        return id == now.self.id ||
               (!now.heard.silent(id, {}, now.at, limit) && !is_deaf(now, id) && !has_other_history(now, id));
    };
    std::vector<node_id> others;
    for (const auto& [id, item] : now.state.nodes)
        if (item.status == cluster::node_status::up && is_there(id)) others.push_back(id);
    if (std::erase(others, middle) == 0) return {};
    auto hears_directly = [&](node_id one, node_id other) {
        return one == now.self.id ? now.heard.direct(other, now.at, limit) : now.heard.direct_to(one, other, limit);
    };
    auto meet = [&](node_id one, node_id other) {
        return one == other || (hears_directly(one, other) && hears_directly(other, one));
    };
    for (node_id one : others)
        for (node_id other : others)
            if (std::none_of(others.begin(), others.end(),
                             [&](node_id by) { return meet(one, by) && meet(by, other); }))
                return now.state.node_name(one) + " and " + now.state.node_name(other) +
                       " may hear each other only through " + now.state.node_name(middle) +
                       ". Without its daemon, one of them may be fenced. Try again, repair the network, or detach all "
                       "nodes: hactl cluster detach";
    return {};
}

store_id store_of(const view& now, node_id id) {
    if (id == now.self.id) return now.self.store;
    const auto* known = now.heard.find(id);
    if (known != nullptr && known->store) return known->store;
    auto logged = now.state.nodes.find(id);
    if (logged == now.state.nodes.end() || known == nullptr || logged->second.boot != known->boot) return {};
    return logged->second.store;
}

duration wait_for_lease(const view& now, time_point acknowledged, duration watchdog) {
    return lease_wait(now.times, now.state.longest(now.times), acknowledged - now.clock.times_since, watchdog);
}

}  // namespace mainstay::node
