#include "node/lead/members.hpp"

#include <algorithm>

#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "cluster/staying.hpp"
#include "consensus/voters.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/transport.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

namespace {

// A halted node whose service now ends goes before the other halted nodes.
cluster::stay own_stay(const view& now) {
    auto own = cluster::stay_of(now.state, now.self.id);
    return now.self.leaves && own == cluster::stay::halted ? cluster::stay::stopping : own;
}

// A node has only its serial cable left, and this leader is not at the other end. The node that is there should lead:
// its own beats go first on the cable, while ours wait behind the log. It hears everybody, so it will not hand on
// again.
std::vector<node_id> leaders_at_a_cable(const view& now) {
    const auto limit = now.times.member_timeout;
    // The last beat of a node that has died may have been relayed a little later than we heard it.
    auto is_heard_lately = [&](node_id id) {
        return !now.is_silent(id) && now.heard.find(id) != nullptr && now.heard.find(id)->has_told(now.at, limit / 2);
    };
    auto hears_all = [&](node_id middle) {
        return std::all_of(now.state.nodes.begin(), now.state.nodes.end(), [&](const auto& item) {
            return item.first == middle || (item.first != now.self.id && now.is_silent(item.first)) ||
                   now.heard.direct_to(middle, item.first, limit);
        });
    };
    for (const auto& link : now.state.config.cluster.heartbeats) {
        if (link.plugin != "heartbeat-serial" || link.nodes.size() != 2) continue;
        auto far = now.state.find_node(link.nodes[0]);
        auto middle = now.state.find_node(link.nodes[1]);
        if (far == now.self.id || middle == now.self.id) continue;
        if (now.heard.direct(far, now.at, limit)) std::swap(far, middle);
        if (!now.heard.direct(far, now.at, limit) && is_heard_lately(far) && now.raft.is_voter(middle) &&
            cluster::stay_of(now.state, middle) == cluster::stay::in_cluster && hears_all(middle))
            return {middle};
    }
    return {};
}

// The voters that stay longer, and so should lead instead of this node. There are none until its own packages are over:
// those move first, and a change of leaders would only hold them up.
std::vector<node_id> successors(const view& now) {
    bool configured = now.state.nodes.contains(now.self.id);
    auto own = own_stay(now);
    // A package that has failed to halt will not be over before this node goes.
    bool goes_now =
        now.self.leaves && own == cluster::stay::halting && cluster::has_only_failed_halts(now.state, now.self.id);
    if (configured && own <= cluster::stay::halting && !goes_now) return leaders_at_a_cable(now);
    if (own == cluster::stay::detached && !now.state.detached.at(now.self.id).let_go) return {};
    std::vector<node_id> list;
    for (const auto& [id, item] : now.state.nodes)
        if (id != now.self.id && item.status == cluster::node_status::up && now.raft.is_voter(id) &&
            !cluster::awaits_its_fence(now.state, id) && (!configured || cluster::stay_of(now.state, id) < own))
            list.push_back(id);
    return list;
}

// A node is about to be switched off, and no other one wants to stay. The others must not leave their votes to it.
bool only_fenced_nodes_stay(const view& now) {
    bool any = false;
    for (const auto& [id, item] : now.state.nodes) {
        if (cluster::awaits_its_fence(now.state, id))
            any = true;
        else if (item.status == cluster::node_status::up &&
                 cluster::stay_of(now.state, id) == cluster::stay::in_cluster)
            return false;
    }
    return any;
}

// The leader chooses the voters by this, and other nodes foresee its choice by it.
consensus::voter_wish voter_wish(const view& now, const std::map<std::string, arbitrator_view>& arbiters) {
    consensus::voter_wish wish;
    wish.kind = cluster::kind_of(now.times.tie_break);
    // A third node that is on its way in has no vote yet: a tie of two is broken as before until it has.
    const auto& base = now.raft.active().back().set;
    bool as_before = now.state.config.cluster.tie_break == cluster_config::tie::automatic &&
                     now.state.config.cluster.fencing == cluster_config::fencing_mode::required &&
                     base.kind == consensus::tie_break::proof && base.voters.size() % 2 == 0;
    if (as_before && wish.kind == consensus::tie_break::none) wish.kind = base.kind;
    if (mutated(mutation::absent_node_ends_tie) && base.voters.size() == 2 && !now.state.nodes.rbegin()->second.boot &&
        !founders_come(now))
        wish.kind = consensus::tie_break::none;
    wish.leader = now.raft.leads() ? now.self.id : now.raft.leader();
    wish.tie_works = wish.kind == consensus::tie_break::proof;
    if (wish.kind == consensus::tie_break::arbitrator && !now.raft.leads()) {
        wish.tie_works = true;  // only the leader asks them
    } else if (wish.kind == consensus::tie_break::arbitrator) {
        auto named = now.raft.active().back().set.arbitrator;
        for (const auto& [name, item] : arbiters) {
            bool answers = item.answered != time_point::min() && !item.is_lost;
            if (!answers) continue;
            if (!wish.arbitrator || item.store == named) wish.arbitrator = item.store;
            if (item.store == named) wish.renew = item.used_up && item.told == now.raft.active().back().set.version;
        }
        // A second voter makes the only one depend on the arbitrator. Its alarm would come too late for that.
        bool seen_now = std::any_of(arbiters.begin(), arbiters.end(),
                                    [&](const auto& item) { return item.second.has_just_answered(now.at); });
        wish.tie_works = wish.arbitrator && (seen_now || base.voters.size() > 1);
    }
    auto could = [&](node_id id, store_id store) {
        if (id == now.self.id) return true;
        // A node that is too old for the log may never learn who this leader is. Then it answers none of our beats.
        bool ignores_us = now.state.too_old(id) && !now.raft.is_voter(id) &&
                          now.heard.echoed(id, now.self.id, now.self.boot) == time_point::min();
        if (now.raft.leads()) return !ignores_us && now.raft.caught_up({id, store}, now.at);
        return !now.is_silent(id);
    };
    auto longest = cluster::longest_stay(now.state, [&](node_id id) {
        bool goes = id == now.self.id && own_stay(now) == cluster::stay::stopping;
        return !goes && could(id, now.state.nodes.at(id).store);
    });
    // If the leader goes before the nodes that an administrator has halted, it leaves the cluster to them.
    bool leader_goes =
        (wish.leader == now.self.id ? own_stay(now) : cluster::stay_of(now.state, wish.leader)) > longest;
    // In a halted cluster no node has to go on. The votes stay, so that any majority of the machines may start it
    // again.
    const bool rests =
        (cluster::has_finished_its_halt(now.state) && base.voters.size() > 2) || cluster::all_rest_for_power(now.state);
    const bool votes_stay = only_fenced_nodes_stay(now);
    for (const auto& [id, item] : now.state.nodes) {
        consensus::candidate_voter member;
        member.who = {id, id == now.self.id ? now.self.store : item.store};
        const auto* known = now.heard.find(id);
        bool present = known != nullptr && known->boot == item.boot && !now.is_silent(id, item.boot);
        member.alive = id == now.self.id || (item.status == cluster::node_status::up && item.boot);
        member.caught_up = id == now.self.id || (present && could(id, item.store));
        bool heir = leader_goes && cluster::stay_of(now.state, id) == longest;
        member.leaving = id == wish.leader ? leader_goes : !heir && cluster::gives_vote_up(now.state, id, longest);
        if (votes_stay) member.leaving = !base.contains(id);
        if (rests) member.leaving = !base.contains(id) && cluster::is_shutting_down(now.state, id);
        if (rests) member.alive = member.alive || base.contains(id);
        wish.members.push_back(member);
    }
    return wish;
}

// A voter that has just crashed still counts as there. Without it, and without this node, the rest would have no
// quorum: each of the others is heard once more, or written down as lost, before this node goes.
bool somebody_may_be_gone(const view& now, time_point quiet_since) {
    if (quiet_since == never) return false;
    if (now.at >= quiet_since + time_to_miss(now.times)) return false;
    return std::any_of(now.state.nodes.begin(), now.state.nodes.end(), [&](const auto& entry) {
        const auto& [id, item] = entry;
        if (id == now.self.id || !now.raft.is_voter(id) || item.status != cluster::node_status::up) return false;
        const auto* known = now.heard.find(id);
        return known == nullptr || known->heard <= quiet_since;
    });
}

// A voter has died while this node waited to give its vote up. The rest needs that vote to write the loss down.
bool somebody_has_just_fallen_silent(const view& now) {
    return std::ranges::any_of(now.state.nodes, [&](const auto& entry) {
        const auto& [id, item] = entry;
        const auto* known = now.heard.find(id);
        return id != now.self.id && now.raft.is_voter(id) && item.status == cluster::node_status::up &&
               cluster::stay_of(now.state, id) <= cluster::stay::halting && known != nullptr && now.is_silent(id) &&
               known->heard > now.at - time_to_miss(now.times);
    });
}

// A new leader may learn only with its first own entry that this node stops. It may need our vote for that entry, and
// would fence this node without it.
bool leader_may_not_know(const view& now, time_point quiet_since) {
    return quiet_since != never && now.at < quiet_since + time_to_miss(now.times) &&
           now.raft.log().term_at(now.raft.commit()) != now.raft.current_term();
}

// This node has given its vote up. If the last message was lost, the voters still count on that vote. So does a new
// leader, until it has committed an entry of its own.
bool voters_may_not_know(const view& now) {
    if (now.raft.active().empty()) return false;
    if (now.raft.leader() && now.raft.log().term_at(now.raft.commit()) == now.raft.current_term()) return false;
    const auto& newest = now.raft.active().back();
    return std::any_of(newest.set.voters.begin(), newest.set.voters.end(), [&](const auto& voter) {
        const auto* known = now.heard.find(voter.node);
        return known != nullptr && known->last.commit < newest.index && known->heard > now.at - time_to_miss(now.times);
    });
}

// Each voter that is heard has answered a beat that was sent after its daemon had started. So it has a lease of its
// own, not only the one that its guard remembers.
bool voters_acknowledged(const view& now) {
    const auto& voters = now.raft.active().back().set.voters;
    return std::all_of(voters.begin(), voters.end(), [&](const auto& item) {
        const auto* known = now.heard.find(item.node);
        if (item.node == now.self.id || known == nullptr || now.at - known->heard > now.times.member_timeout)
            return true;
        return now.heard.echoed(item.node, now.self.id, now.self.boot) > known->since;
    });
}

// A new leader waits until each voter has answered a beat that renewed its lease, but no longer than T. It must not
// wait without need: the lease of a third node without a vote is too short for a slow tie-break of the two.
bool has_led_long_enough(const view& now, time_point acknowledges_since) {
    if (now.at - now.raft.elected_at() >= now.times.member_timeout) return true;
    if (acknowledges_since == never) return false;
    // The links may send the former beat once more, before they get the new one.
    const auto sure = acknowledges_since + now.times.heartbeat_interval / 2;
    const auto& voters = now.raft.active().back().set.voters;
    return std::all_of(voters.begin(), voters.end(), [&](const auto& item) {
        return item.node == now.self.id || now.heard.echoed(item.node, now.self.id, now.self.boot) > sure;
    });
}

// A switch may be back only for a moment. Without that vote three nodes would be a pair then, and break ties by fences.
bool only_drops_late_ports(const view& now, const consensus::voter_set& next) {
    const auto& base = now.raft.active().back().set;
    auto stays_or_is_late = [&](const auto& item) {
        const auto logged = now.state.nodes.find(item.node);
        return next.contains(item.node) ||
               (logged != now.state.nodes.end() && logged->second.status == cluster::node_status::lost &&
                port_is_awaited_until(now, item.node) > now.at);
    };
    return next.voters.size() < base.voters.size() &&
           std::all_of(base.voters.begin(), base.voters.end(), stays_or_is_late);
}

// Returns true if a node is attached again that has given its vote up only for the detach.
bool vote_is_owed(const view& now, std::set<node_id>& lenders) {
    for (const auto& [id, item] : now.state.detached)
        if (now.raft.is_voter(id)) lenders.insert(id);
    auto is_attached = [&](node_id id) { return !now.state.is_detached(id); };
    std::erase_if(lenders, [&](node_id id) {
        const auto logged = now.state.nodes.find(id);
        const bool is_up = logged != now.state.nodes.end() && logged->second.status == cluster::node_status::up;
        return is_attached(id) && (!is_up || now.raft.is_voter(id));
    });
    return std::any_of(lenders.begin(), lenders.end(), is_attached);
}

}  // namespace

// The cluster was founded just now, and some nodes are not in the log yet. They have just said that they are there.
bool founders_come(const view& now) {
    return now.at - now.times.member_timeout < now.self.founded_at &&
           std::any_of(
               now.state.nodes.begin(), now.state.nodes.end(),
               [](const auto& item) { return item.second.status == cluster::node_status::unseen; });
}

// Other nodes are about to take over our vote, or first our leadership. If this node fell silent before that, they
// could lose the quorum, and might fence it.
bool vote_is_awaited(const view& now, time_point quiet_since) {
    if (now.replicated.stopped_applying()) return false;
    if (!now.raft.is_voter(now.self.id)) return voters_may_not_know(now);
    // This node has handed the leadership on: whoever stands now needs its vote to win.
    if (!now.raft.leader())
        return std::any_of(now.heard.all().begin(), now.heard.all().end(), [&](const auto& item) {
            return now.raft.is_voter(item.first) && !now.is_silent(item.first);
        });
    if (somebody_may_be_gone(now, quiet_since) || leader_may_not_know(now, quiet_since)) return true;
    if (somebody_has_just_fallen_silent(now)) return true;
    // The end of that fence decides who gets the vote.
    if (only_fenced_nodes_stay(now) && !cluster::awaits_its_fence(now.state, now.self.id)) return true;
    for (const auto& [id, known] : now.heard.all()) {
        auto found = now.state.nodes.find(id);
        if (found == now.state.nodes.end() || now.is_silent(id)) continue;
        // A node that has just come has not been taken in yet. If it leads already, it needs our vote for that.
        bool comes = known.boot > found->second.boot;
        if (comes && (now.raft.leads() || now.raft.is_voter(id))) return true;
        if (now.raft.leads() && cluster::stay_of(now.state, id) < own_stay(now)) return true;
    }
    if (now.raft.leads()) return false;
    auto next = consensus::next_voters(now.raft.active().back().set, voter_wish(now, {}));
    return now.raft.active().size() > 1 || (next && !next->contains(now.self.id));
}

// The beats of the others wait behind the log on that cable, so their leases would end. A request of the leader to take
// over would wait there too.
bool should_relieve_leader(const view& now) {
    const auto leader = now.raft.leader();
    const auto limit = now.times.member_timeout / 2;
    if (!is_narrow_within(now, leader, limit) || !now.heard.direct(leader, now.at, limit / 2)) return false;
    if (!now.settled() || !now.raft.is_voter(now.self.id) || own_stay(now) != cluster::stay::in_cluster) return false;
    const auto& voters = now.raft.active().back().set.voters;
    const auto behind_us = std::count_if(voters.begin(), voters.end(), [&](const auto& voter) {
        return now.heard.direct(voter.node, now.at, limit) && !is_narrow_within(now, voter.node, limit) &&
               now.heard.direct_to(voter.node, now.self.id, limit) && !now.heard.direct_to(voter.node, leader, limit);
    });
    return 2 * (behind_us + 1) > std::ssize(voters);
}

void tend_members(turn& now, arbitrators& arbiters, time_point acknowledges_since, std::set<node_id>& lenders) {
    // A leader that was taken out of the configuration still has to hand its leadership on.
    bool taken_out = now.self.id && !now.state.nodes.contains(now.self.id);
    if (!now.raft.may_decide() || now.replicated.stopped_applying() || (!now.settled() && !taken_out)) return;
    std::vector<node_id> learners;
    for (const auto& [id, item] : now.state.nodes)
        if (item.boot && !now.raft.is_voter(id)) learners.push_back(id);
    now.log.set_learners(std::move(learners), now.at);
    arbiters.ask(now);
    const bool owes_vote = vote_is_owed(now, lenders);
    if (auto others = successors(now); !others.empty()) now.log.transfer(others, now.at);
    if (!now.raft.may_change_voters() || !now.raft.quorate(now.at) || !now.replicated.knows_enough() ||
        founders_come(now))
        return;
    const auto& base = now.raft.active().back().set;
    auto wish = voter_wish(now, arbiters.all());
    // An upgrade must leave the votes as they were, also while the arbitrator is away. A node without a vote could
    // never go on without the other one.
    if (owes_vote && base.voters.size() == 1 && wish.kind == consensus::tie_break::arbitrator) wish.tie_works = true;
    auto next = consensus::next_voters(base, wish);
    if (!next || only_drops_late_ports(now, *next)) return;
    // "Two voters": an owner whose lease had no end must have been acknowledged before the set grows.
    bool growing = next->voters.size() > 2 && base.voters.size() <= 2;
    if (growing && (!has_led_long_enough(now, acknowledges_since) || !voters_acknowledged(now))) return;
    next->when = now.wall;
    now.log.propose(std::move(*next), now.at);
}

}  // namespace mainstay::node
