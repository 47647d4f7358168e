#include "runtime/admin/standing.hpp"

#include <algorithm>

#include "node/peers/audience.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

bool is_heard(const node::node& core, const link_status& link, const peer_status& peer, time_point now) {
    return peer.heard != time_point::min() &&
           now - peer.heard <= std::max(core.times().member_timeout, 4 * link.beat_period) + link_status_period;
}

bool has_store(const cluster::state& state, const consensus::voter& item) {
    auto found = state.nodes.find(item.node);
    return found == state.nodes.end() || !found->second.store || found->second.store == item.store;
}

bool has_fenced(const cluster::state& state, const std::string& device) {
    return std::any_of(state.fences.begin(), state.fences.end(), [&device](const auto& item) {
        const auto& result = item.second.result;
        return item.second.done && result.outcome == cluster::fence_outcome::off_confirmed &&
               cluster::names_device(result, device);
    });
}

policy::standing standing_of(const node::node& core, const std::vector<link_status>& links, time_point now) {
    const auto& state = core.state();
    policy::standing out;
    out.self = core.self();
    out.at = wall_now();
    for (const auto& [id, item] : state.nodes) {
        bool present = id == core.self() || (seems_there(core.look(now), id) && !is_deaf(core.look(now), id) &&
                                             !has_other_history(core.look(now), id));
        present = present && !is_joining(core.look(), id);
        if (present && item.status == cluster::node_status::up) out.present.insert(id);
    }
    if (!core.log().active().empty()) {
        const auto& set = core.log().active().back().set;
        for (const auto& item : set.voters) {
            out.voters.insert(item.node);
            if (!has_store(state, item)) out.without_store.insert(item.node);
        }
        out.tie = set.kind == consensus::tie_break::proof        ? cluster_config::tie::proof
                  : set.kind == consensus::tie_break::arbitrator ? cluster_config::tie::arbitrator
                                                                 : cluster_config::tie::none;
        out.no_arbitrator_named = set.kind == consensus::tie_break::arbitrator && !set.arbitrator;
        // The leader alone asks them for their stores.
        for (const auto& [name, item] : core.arbiters())
            if (set.arbitrator && item.store == set.arbitrator) out.arbitrator = name;
    }
    for (const auto& device : state.config.cluster.stonith) {
        auto seen = core.devices().all().find(device.name);
        bool works = seen != core.devices().all().end() && seen->second.works.value_or(false);
        if (works) out.devices_seen[device.name] = seen->second.when;
        // What it can't do for some nodes only is on record as an alarm.
        works = works || (seen != core.devices().all().end() && seen->second.works && !seen->second.fails_for_all());
        if (!works && !has_fenced(state, device.name)) out.devices_unseen.insert(device.name);
    }
    for (const auto& link : links) {
        auto& heard = out.heard_on[link.name];
        if (link.local_fault) continue;
        heard.insert(core.self());
        for (const auto& peer : link.peers)
            if (is_heard(core, link, peer, now)) heard.insert(state.find_node(peer.name));
    }
    return out;
}

}  // namespace mainstay::runtime
