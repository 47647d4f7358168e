// After a fault, would a quorum be left, and could it prove that the other nodes are dead?
#include <algorithm>

#include "cluster/fence_limit.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/staying.hpp"
#include "model/arbitrator_place.hpp"
#include "policy/decide.hpp"
#include "policy/examiner.hpp"

namespace mainstay::policy {

namespace {

// Two devices that switch a node through the same BMC fail together.
bool have_one_host(const stonith_device& one, const stonith_device& other, const std::string& node) {
    auto host_of = [&node](const stonith_device& device) {
        if (auto own = device.node_params.find(node); own != device.node_params.end())
            for (const auto& param : own->second)
                if (param.name == "host") return param.value;
        for (const auto& param : device.params)
            if (param.name == "host") return param.value;
        return std::string();
    };
    return !host_of(one).empty() && host_of(one) == host_of(other);
}

// The node on which the arbitrator runs, if that node is gone or stops. The arbitrator's alarm would come only later.
node_id absent_host(const cluster::state& state, const arbitrator_config& item, const std::set<node_id>& left) {
    auto host = state.find_node(node_of_arbitrator(state.config.cluster, item));
    return left.contains(host) && !cluster::is_shutting_down(state, host) ? node_id{} : host;
}

}  // namespace

// True if the arbitrator is not gone and, as far as we know, answers one of the remaining voters.
bool examiner::answers(const arbitrator_config& item, const std::set<node_id>& left) const {
    if (absent_host(state_, item, left)) return false;
    // The alarms of a node end with its daemon. So after a restart no alarm does not mean that all is well.
    bool is_doubted_here = state_.alarms.contains(cluster::arbitrator_alarm(item.name, state_.node_name(now_.self)));
    if (now_.arbitrators_unseen.contains(item.name) && !is_doubted_here) return false;
    auto misses_it = [&](node_id id) {
        return state_.alarms.contains(cluster::arbitrator_alarm(item.name, state_.node_name(id)));
    };
    bool is_missed = std::any_of(now_.present.begin(), now_.present.end(), misses_it);
    return !without_.takes(item, without_.arbitrator) && std::any_of(left.begin(), left.end(), [&](node_id id) {
        return now_.voters.contains(id) && !misses_it(id) && !(is_missed && is_too_new_to_miss_it(id));
    });
}

// A daemon raises its alarm only when it has asked in vain for 15 s. This node knows its own answers.
bool examiner::is_too_new_to_miss_it(node_id id) const {
    constexpr duration until_alarm{21'000'000};
    auto found = state_.nodes.find(id);
    return id != now_.self && found != state_.nodes.end() &&
           duration{now_.at.us - found->second.status_by.when.us} < until_alarm;
}

bool examiner::arbitrator_works(const std::set<node_id>& left) const {
    const auto& list = state_.config.cluster.arbitrators;
    return std::any_of(list.begin(), list.end(), [&](const auto& item) { return answers(item, left); });
}

// Returns which device would be missing at the next fault, with nothing to replace it.
std::string examiner::why_unguarded(const std::set<node_id>& left) const {
    if (state_.config.cluster.fencing == cluster_config::fencing_mode::none) return {};
    std::string alone;
    for (node_id id : left) {
        auto name = state_.node_name(id);
        if (provable(name, now_.present) || fence_levels(state_.config.cluster, name).empty()) continue;
        alone += (alone.empty() ? "" : ", ") + name;
    }
    if (!alone.empty()) return "no fencing device would be left for " + alone;
    bool even = now_.voters.size() % 2 == 0;
    if (now_.tie == cluster_config::tie::arbitrator && even && !arbitrator_works(left))
        return "no arbitrator would be left to break a tie";
    return {};
}

// Only the named arbitrator counts. Any other refuses until a quorum has named it (R4a).
bool examiner::named_arbitrator_works(const std::set<node_id>& left) const {
    if (now_.no_arbitrator_named) return false;
    const auto& list = state_.config.cluster.arbitrators;
    return std::any_of(list.begin(), list.end(), [&](const auto& item) {
        return (now_.arbitrator.empty() || item.name == now_.arbitrator) && answers(item, left);
    });
}

// Proofs of death that do not depend on the node's own return.
bool examiner::provable(const std::string& name, const std::set<node_id>& left) const {
    const auto& cluster = state_.config.cluster;
    if (cluster.fencing == cluster_config::fencing_mode::none) return true;
    auto id = state_.find_node(name);
    auto known = state_.nodes.find(id);
    // With two voters a lease may never end, so a watchdog proves nothing ("Two voters").
    bool endless = now_.tie == cluster_config::tie::proof && now_.voters.size() <= 2 && now_.voters.contains(id);
    if (known != state_.nodes.end() && known->second.watchdog.count() > 0 && !endless) return true;
    return can_switch_off(name, left);
}

// The device has failed to switch off some node, and has not been seen working since.
bool examiner::has_failed(const stonith_device& device) const {
    if (cluster::fences_in_vain(state_, device)) return true;
    auto seen = now_.devices_seen.find(device.name);
    return std::any_of(state_.ids.begin(), state_.ids.end(), [&](const auto& node) {
        auto alarm = state_.alarms.find(cluster::subject_of(cluster::alarm_kind::fence_failed, node.first));
        return device.covers(node.first) && alarm != state_.alarms.end() &&
               !cluster::failed_by_executor(state_, node.second) &&
               !cluster::was_test_of_another(state_, device.name, node.second) &&
               (seen == now_.devices_seen.end() || seen->second.us <= alarm->second.since.us);
    });
}

// We don't count on a fence of that node. Returns the reason if nobody has seen such a fence fail, and it may well
// work.
std::string examiner::doubt_about_fence(const std::string& node, const std::set<node_id>& askers) const {
    const auto& devices = state_.config.cluster.stonith;
    const auto target = state_.find_node(node);
    if (cluster::ran_on(state_, target)) return {};
    auto has_failed_for_another = [&](const auto& device) {
        auto may_reach_it = [&](node_id id) {
            return id != target && !cluster::device_fails(state_, device.name, state_.node_name(id), node);
        };
        return device.covers(node) && has_failed(device) && !cluster::is_distrusted(state_, device.name) &&
               !cluster::needs_another_test(state_, device.name, target) && std::ranges::any_of(askers, may_reach_it);
    };
    if (!state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::fence_failed, node)) &&
        std::ranges::any_of(devices, has_failed_for_another))
        return "its fencing device has just failed for another node";
    auto later = now_;
    for (const auto& device : devices) later.at.us += device.timeout.count();
    examiner then(state_, later);
    then.without_ = without_;
    return then.can_switch_off(node, askers) ? "a node that has just joined may not have tried its fencing device yet"
                                             : "";
}

// As far as we know, one of `askers` can use the device. A node that can't use it has reported that.
bool examiner::works_against(const stonith_device& device, node_id target, const std::set<node_id>& askers) const {
    if (now_.devices_changed.contains(device.name) || has_failed(device) ||
        cluster::needs_another_test(state_, device.name, target))
        return false;
    auto fails_from = [&](node_id id) {
        return cluster::device_fails(state_, device.name, state_.node_name(id), state_.node_name(target));
    };
    // Only failures are reported. Where others fail, the silence of a node that has just joined says nothing yet.
    auto may_not_have_told = [&](node_id id) {
        const auto logged = state_.nodes.find(id);
        if (id == now_.self || logged == state_.nodes.end()) return false;
        const duration age{now_.at.us - logged->second.status_by.when.us};
        return age.count() >= 0 && age < device.timeout && std::ranges::any_of(now_.present, fails_from);
    };
    return std::any_of(askers.begin(), askers.end(), [&](node_id id) {
        if (id == target || (id == now_.self && now_.devices_unseen.contains(device.name))) return false;
        return !fails_from(id) && !may_not_have_told(id);
    });
}

// The device has been repaired since that failure.
bool examiner::seen_since(const std::string& node, wall_time failure) const {
    const auto& devices = state_.config.cluster.stonith;
    return std::any_of(devices.begin(), devices.end(), [&](const auto& device) {
        auto seen = now_.devices_seen.find(device.name);
        return device.covers(node) && seen != now_.devices_seen.end() && seen->second.us > failure.us;
    });
}

// Only a confirmed power-off breaks a tie; an expired watchdog does not (R4b).
bool examiner::can_switch_off(const std::string& name, const std::set<node_id>& askers) const {
    const auto& cluster = state_.config.cluster;
    auto id = state_.find_node(name);
    if (id && cluster::ran_on(state_, id)) return false;
    auto tried = state_.fences.find(id);
    bool failing = tried != state_.fences.end() && tried->second.done &&
                   tried->second.result.outcome != cluster::fence_outcome::off_confirmed &&
                   tried->second.result.outcome != cluster::fence_outcome::cancelled;
    failing = failing && !cluster::failed_by_executor(state_, id) && !seen_since(name, tried->second.confirmed);
    auto levels = fence_levels(cluster, name);
    auto works = [&](const auto& level, node_id asker) {
        return std::none_of(level.begin(), level.end(), [&](const auto* device) {
            auto goes_with_it = [&](const auto& other) {
                return other.name == without_.stonith && have_one_host(other, *device, name);
            };
            return (failing && !cluster::was_test_of_another(state_, device->name, id)) ||
                   without_.takes(*device, without_.stonith) ||
                   std::any_of(cluster.stonith.begin(), cluster.stonith.end(), goes_with_it) ||
                   !works_against(*device, id, {asker});
        });
    };
    // One node has to reach all devices of a level.
    return std::any_of(levels.begin(), levels.end(), [&](const auto& level) {
        return std::any_of(askers.begin(), askers.end(), [&](node_id asker) { return works(level, asker); });
    });
}

std::string examiner::why_no_quorum(const std::set<node_id>& left) const {
    std::size_t here = 0;
    bool fenceable = false;
    std::string doubt;
    // Only a voter breaks a tie. A detached node fences no other node, and is not fenced (SG 7.4).
    auto askers = left;
    std::erase_if(askers, [this](node_id id) { return !now_.voters.contains(id) || state_.is_detached(id); });
    for (node_id voter : now_.voters) {
        // A node that stops keeps its vote if no tie could be broken without it. But it does not wait for long.
        const bool goes = cluster::stay_of(state_, voter) == cluster::stay::stopping;
        here += left.contains(voter) && !now_.without_store.contains(voter) && !goes ? 1 : 0;
        auto name = state_.node_name(voter);
        const bool is_spared =
            state_.is_detached(voter) || cluster::is_spared_in_tie(state_, now_.voters.size() / 2, voter);
        if (fenceable || left.contains(voter) || is_spared) continue;
        fenceable = can_switch_off(name, askers);
        if (const auto reason = fenceable ? "" : doubt_about_fence(name, askers); !reason.empty())
            doubt = std::string(", and the fence of ").append(name).append(" is in doubt: ") += reason;
    }
    const auto& former = now_.former_voters;
    const auto of_former =
        std::count_if(former.begin(), former.end(), [&left](node_id id) { return left.contains(id); });
    // A third voter gives the leases an end at once, but the former two would still have to break their tie.
    const bool tie_outlasts_lease = former.size() == 2 && of_former == 1 && now_.voters.size() > 2 &&
                                    !lease_covers_tie_break(state_.config.cluster);
    if (2 * of_former < std::ssize(former) || tie_outlasts_lease)
        return "the change of the voters is not confirmed yet";
    auto all = now_.voters.size();
    if (2 * here > all) return {};
    bool broken = (now_.tie == cluster_config::tie::proof && fenceable) ||
                  (now_.tie == cluster_config::tie::arbitrator && named_arbitrator_works(left));
    if (2 * here == all && here > 0 && broken) return {};
    auto why = std::to_string(here) + " of " + std::to_string(all) + " voters would be left";
    if (2 * here != all || now_.tie == cluster_config::tie::none) return why;
    if (now_.tie == cluster_config::tie::proof)
        return why + (doubt.empty() ? ", and no fence would break the tie" : doubt);
    for (const auto& item : state_.config.cluster.arbitrators)
        if (auto host = absent_host(state_, item, left))
            why += ", and arbitrator " + item.name + " runs on " + state_.node_name(host);
    return why;
}

// The lease of three nodes has no time for a tie-break, and only that of the two voters has no end.
std::string examiner::why_a_lease_ends(const std::set<node_id>& left) const {
    if (lease_covers_tie_break(state_.config.cluster) || now_.voters.size() != 2 ||
        std::includes(left.begin(), left.end(), now_.voters.begin(), now_.voters.end()))
        return {};
    for (const auto& [name, item] : state_.packages)
        if (item.active() && left.contains(item.owner) && !now_.voters.contains(item.owner) &&
            !state_.is_detached(item.owner))
            return state_.node_name(item.owner) + " has no vote now, and a slow tie-break would end " + name + " there";
    return {};
}

// Neither a tie-break nor a watchdog would give the proof sooner.
bool examiner::waits_for_fence_limit(node_id lost, const std::set<node_id>& left) const {
    if (state_.config.cluster.fencing == cluster_config::fencing_mode::none) return false;
    auto here = std::count_if(left.begin(), left.end(), [this](node_id id) { return now_.voters.contains(id); });
    bool by_tie = now_.tie == cluster_config::tie::proof && 2 * static_cast<std::size_t>(here) == now_.voters.size();
    return !by_tie && state_.nodes.at(lost).watchdog.count() == 0 && cluster::fencing_pause(state_, now_.at);
}

}  // namespace mainstay::policy
