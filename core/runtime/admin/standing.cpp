#include "runtime/admin/standing.hpp"

#include <algorithm>
#include <ranges>

#include "cluster/alarms.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

bool is_heard(const node::node& core, const link_status& link, const peer_status& peer, time_point now) {
    return peer.heard != time_point::min() &&
           now - peer.heard <= std::max(core.times().member_timeout, 4 * link.beat_period) + link_status_period;
}

bool is_heard_over_a_network(const node::node& core, const std::vector<link_status>& links, const std::string& name,
                             time_point now) {
    for (const auto& link : links)
        for (const auto& peer : link.peers)
            if (peer.name == name && link.plugin != "heartbeat-serial" && is_heard(core, link, peer, now)) return true;
    return false;
}

std::string needs_as_relay(const cluster::state& state, const policy::standing& now, node_id node) {
    for (const auto& pair : now.apart) {
        auto joins_them = [&](node_id middle) {
            return !now.apart.contains(std::minmax(pair.first, middle)) &&
                   !now.apart.contains(std::minmax(pair.second, middle));
        };
        if (now.present.contains(node) && joins_them(node) &&
            std::count_if(now.present.begin(), now.present.end(), joins_them) == 1)
            return state.node_name(pair.first) + " and " + state.node_name(pair.second) +
                   " hear each other only through " + state.node_name(node);
    }
    return {};
}

policy::standing standing_of(const node::node& core, const std::vector<link_status>& links, time_point now) {
    const auto& state = core.state();
    auto out = node::standing_of(core, now, wall_now());
    for (const auto& link : links) {
        auto& heard = out.heard_on[link.name];
        if (link.local_fault) continue;
        heard.insert(core.self());
        for (const auto& peer : link.peers)
            if (is_heard(core, link, peer, now))
                (peer.gives_no_answer ? out.crossed : heard).insert(state.find_node(peer.name));
    }
    std::erase_if(out.crossed, [&out](node_id id) {
        auto works_both_ways = [id](const auto& link) { return link.second.contains(id); };
        return !out.present.contains(id) || out.apart.contains(std::minmax(id, out.self)) ||
               std::any_of(out.heard_on.begin(), out.heard_on.end(), works_both_ways);
    });
    return out;
}

std::vector<policy::fault> faults_seen_here(const cluster::state& state, policy::standing now,
                                            const std::vector<shared_port>& shared) {
    auto faults = policy::single_faults(state, now);
    if (shared.empty()) return faults;
    for (const auto& item : shared) now.heard_on[item.guest].erase(state.find_node(item.peer));
    const auto why = "links " + shared.front().owner + " and " + shared.front().guest + " share a port on " +
                     state.node_name(now.self) + ", and perhaps on the others";
    for (const auto& alone : policy::single_faults(state, now)) {
        const auto same = std::ranges::find_if(
            faults, [&alone](const auto& item) { return item.what == alone.what && item.name == alone.name; });
        if (!alone.why.empty() && same != faults.end() && same->why.empty()) same->why = why;
    }
    // Links on one port fail together. So the loss of one is survived only if the loss of the other is.
    for (const auto& item : shared) {
        auto both =
            faults | std::views::filter([&item](const auto& one) {
                return one.what == policy::fault::kind::link && (one.name == item.owner || one.name == item.guest);
            });
        if (std::ranges::all_of(both, &std::string::empty, &policy::fault::why)) continue;
        for (auto& one : both)
            if (one.why.empty()) one.why = why;
    }
    return faults;
}

// Without a tie-break two voters survive less than one, so a node that comes back stays a learner.
node_id node_without_vote(const node::node& core) {
    const auto& state = core.state();
    const auto voter = core.log().leader();
    const auto& arbitrators = state.config.cluster.arbitrators;
    if (!voter || arbitrators.empty() || core.log().active().back().set.voters.size() != 1) return {};
    if (state.times().tie_break != cluster_config::tie::arbitrator) return {};  // nobody asks them
    auto is_lost = [&](const auto& one) {
        // The voter asks every second, so it knows this long before the alarm.
        const auto asked = core.arbiters().find(one.name);
        if (voter == core.self() && asked != core.arbiters().end()) return !asked->second.has_just_answered(boot_now());
        return state.alarms.contains(cluster::arbitrator_alarm(one.name, state.node_name(voter)));
    };
    if (!std::ranges::all_of(arbitrators, is_lost)) return {};
    for (const auto& [id, item] : state.nodes)
        if (id != voter && item.status == cluster::node_status::up && !item.halted && !state.is_detached(id)) return id;
    return {};
}

}  // namespace mainstay::runtime
