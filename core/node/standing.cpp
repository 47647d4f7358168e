#include "node/standing.hpp"

#include <algorithm>

#include "base/limits.hpp"
#include "node/peers/audience.hpp"

namespace mainstay::node {

namespace {

// True if `witness` hears `other` only through a third node, or not at all. One late beat does not count.
bool says_it_does_not_hear(const view& now, node_id witness, node_id other) {
    auto limit = now.times.member_timeout;
    const auto* known = now.heard.find(witness);
    if (witness != now.self.id && (known == nullptr || !known->has_told(now.at, limit))) return false;
    auto entries = witness == now.self.id ? now.heard.entries(now.at, limit / 2) : known->last.heard;
    auto entry = std::find_if(entries.begin(), entries.end(), [other](const auto& one) { return one.node == other; });
    if (entry == entries.end()) return true;
    const std::chrono::milliseconds age(entry->age_ms);
    return !entry->direct && (age < limit / 4 || age > 2 * limit);
}

// In a large cluster not all nodes send their beats to each other. Nodes that have just come need a moment to meet.
std::set<std::pair<node_id, node_id>> pairs_apart(const view& now, std::set<node_id> present) {
    const auto time_to_meet = std::max(duration{10'000'000}, now.times.member_timeout);
    std::set<std::pair<node_id, node_id>> pairs;
    if (now.state.nodes.size() > limits::all_hear_all || now.at < now.clock.started_at + time_to_meet) return pairs;
    std::erase_if(present, [&](node_id id) {
        const auto* known = now.heard.find(id);
        return id != now.self.id && (known == nullptr || now.at < known->since + time_to_meet);
    });
    if (present.size() < 3) return pairs;  // nobody is between them
    for (node_id one : present)
        for (node_id other : present)
            if (one != other && says_it_does_not_hear(now, one, other)) pairs.insert(std::minmax(one, other));
    return pairs;
}

// The device has confirmed that a node is off.
bool has_fenced(const cluster::state& state, const std::string& device) {
    return std::any_of(state.fences.begin(), state.fences.end(), [&device](const auto& item) {
        const auto& result = item.second.result;
        return item.second.done && result.outcome == cluster::fence_outcome::off_confirmed &&
               cluster::names_device(result, device);
    });
}

}  // namespace

bool has_store(const cluster::state& state, const consensus::voter& item) {
    auto found = state.nodes.find(item.node);
    return found == state.nodes.end() || !found->second.store || found->second.store == item.store;
}

policy::standing standing_of(const node& core, time_point now, wall_time wall) {
    const auto& state = core.state();
    policy::standing out;
    out.self = core.self();
    out.at = wall;
    for (const auto& [id, item] : state.nodes) {
        bool present = id == core.self() || (seems_there(core.look(now), id) && !is_deaf(core.look(now), id) &&
                                             !has_other_history(core.look(now), id));
        present = present && !is_joining(core.look(), id);
        if (present && item.status == cluster::node_status::up) out.present.insert(id);
    }
    // A node that gets no entries confirms no decision and starts no package.
    for (node_id id : core.stall(now).behind) out.present.erase(id);
    out.apart = pairs_apart(core.look(now), out.present);
    if (!core.log().active().empty()) {
        const auto& set = core.log().active().back().set;
        for (const auto& item : set.voters) {
            out.voters.insert(item.node);
            if (!has_store(state, item)) out.without_store.insert(item.node);
        }
        if (core.log().active().size() > 1)
            for (const auto& item : core.log().active().front().set.voters) out.former_voters.insert(item.node);
        out.tie = set.kind == consensus::tie_break::proof        ? cluster_config::tie::proof
                  : set.kind == consensus::tie_break::arbitrator ? cluster_config::tie::arbitrator
                                                                 : cluster_config::tie::none;
        out.no_arbitrator_named = set.kind == consensus::tie_break::arbitrator && !set.arbitrator;
        // The leader alone asks them for their stores.
        for (const auto& [name, item] : core.arbiters())
            if (set.arbitrator && item.store == set.arbitrator) out.arbitrator = name;
    }
    for (const auto& item : state.config.cluster.arbitrators)
        if (auto own = core.arbiters().find(item.name);
            own != core.arbiters().end() && (own->second.answered == time_point::min() || own->second.changed))
            out.arbitrators_unseen.insert(item.name);
    for (const auto& device : state.config.cluster.stonith) {
        auto seen = core.devices().all().find(device.name);
        bool works = seen != core.devices().all().end() && seen->second.works.value_or(false);
        if (works) out.devices_seen[device.name] = seen->second.when;
        if (seen != core.devices().all().end() && seen->second.awaits_answer_after_change())
            out.devices_changed.insert(device.name);
        // What it can't do for some nodes only is on record as an alarm.
        works = works || (seen != core.devices().all().end() && seen->second.works && !seen->second.fails_for_all());
        // An earlier fence does not show that this node reaches the device now. So its first probe is awaited.
        const bool awaits_probe =
            device.probe_interval.count() > 0 && (seen == core.devices().all().end() || !seen->second.works);
        if (!works && (awaits_probe || !has_fenced(state, device.name))) out.devices_unseen.insert(device.name);
    }
    return out;
}

policy::outset outset_of(const node& core, time_point now, wall_time wall) {
    policy::outset out;
    out.now = now;
    out.wall = wall;
    const auto& log = core.log();
    bool fresh =
        log.leads() ? log.quorate(now) : log.leader() && now - log.leader_heard() < 2 * core.times().member_timeout;
    if (fresh) out.leader = log.leader();
    if (!log.active().empty()) out.voters = log.active().back().set;
    out.times_since = core.clock().times_since;
    out.tie_wait = tie_delay(core.look(), core.devices(), out.voters.kind);
    return out;
}

}  // namespace mainstay::node
