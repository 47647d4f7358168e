#include "runtime/admin/status_fencing.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "cluster/alarms.hpp"
#include "cluster/fence_test.hpp"
#include "node/peers/audience.hpp"

namespace mainstay::runtime {

namespace {

using json = nlohmann::ordered_json;
using cluster::node_status;

class fencing_reader {
public:
    fencing_reader(const node::node& core, time_point now) : core_(core), state_(core.state()), now_(now) {}

    [[nodiscard]] json summary() const {
        bool none = state_.config.cluster.fencing == cluster_config::fencing_mode::none;
        wall_time verified;
        bool failed = !unfenced_in_tie().empty();
        for (const auto& [target, fence] : state_.fences) {
            if (!fence.done) continue;
            if (is_verified(target)) verified.us = std::max(verified.us, fence.confirmed.us);
            bool bad = fence.result.outcome == cluster::fence_outcome::failed ||
                       fence.result.outcome == cluster::fence_outcome::unknown;
            bad = bad && !(is_fresh() && cluster::failed_by_executor(state_, target));
            // A node outside the cluster has not learnt of later repairs, and may not have asked the devices itself.
            failed = failed || (bad && !seen_since(target, fence.confirmed) && (is_fresh() || core_.settled()));
        }
        auto only_from = failed ? std::set<std::string>{} : fencing_fails_only_from();
        const auto& devices = state_.config.cluster.stonith;
        bool answers = !devices.empty();
        std::set<std::string> failing;
        for (const auto& device : devices) {
            auto seen = core_.devices().all().find(device.name);
            bool known = seen != core_.devices().all().end() && seen->second.works;
            answers = answers && known && *seen->second.works;
            const auto& nodes = state_.config.cluster.nodes;
            bool fails =
                (known && !*seen->second.works) || cluster::fences_in_vain(state_, device) ||
                std::any_of(nodes.begin(), nodes.end(), [&](const auto& item) {
                    return device.covers(item.name) &&
                           (fails_about(device, item.name) || is_tried_again(device, state_.find_node(item.name)) ||
                            cluster::has_failed_its_test(state_, device.name, state_.find_node(item.name)));
                });
            if (fails) failing.insert(device.name);
        }
        bool others_remain = !failed && !failing.empty() && can_do_without(failing);
        failed = failed || !failing.empty();
        json out{{"mode", none ? "none" : "required"},
                 {"state", none              ? "none"
                           : failed          ? "failed"
                           : verified.us > 0 ? "verified"
                           : answers         ? "answers"
                                             : "unverified"},
                 {"verified_at", verified.us > 0 ? json(verified.us) : json(nullptr)},
                 {"untested", never_switched()}};
        if (auto names = verified_devices(); !names.empty()) out["verified_with"] = names;
        if (auto names = changed_devices(); !none && !names.empty()) out["changed"] = names;
        // Only a test shows how long the standby has to wait before it fences.
        bool waits = core_.times().tie_break == cluster_config::tie::proof && !state_.config.cluster.tie_break_delay;
        if (waits && verified.us > 0 && state_.off_times.longest.count() == 0) out["untimed"] = true;
        if (!only_from.empty()) out["only_from"] = only_from;
        if (others_remain) out["only_devices"] = failing;
        return out;
    }

    void add_device(json& list, const stonith_device& device, const std::string& name, node_id id) const {
        if (!device.covers(name)) return;
        json out{{"name", device.name}, {"state", "unknown"}, {"checked_at", nullptr}};
        auto fence = state_.fences.find(id);
        // A daemon without a quorum has asked no device yet. A failure whose alarm has ended may be long repaired.
        const bool may_be_over = !core_.settled() && fence != state_.fences.end() &&
                                 fence->second.result.outcome != cluster::fence_outcome::off_confirmed &&
                                 !state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::fence_failed, name));
        if (fence != state_.fences.end() && fence->second.done && !may_be_over &&
            cluster::names_device(fence->second.result, device.name)) {
            out["state"] = fence->second.result.outcome == cluster::fence_outcome::off_confirmed ? "ok" : "failed";
            out["checked_at"] = fence->second.confirmed.us;
        }
        auto seen = core_.devices().all().find(device.name);
        bool newer = seen != core_.devices().all().end() && seen->second.works &&
                     (out["checked_at"].is_null() || seen->second.when.us > out["checked_at"]);
        const bool last_fence_failed = out["state"] == "failed";
        bool in_doubt = false;  // it has failed, but only for other nodes
        if (unfenced_in_tie().contains(id) || is_tried_again(device, id) ||
            cluster::needs_another_test(state_, device.name, id)) {
            out["state"] = "failed";
        } else if (cluster::fences_in_vain(state_, device) || fails_about(device, name)) {
            const auto from = fails_only_from(device, name);
            if (!from.empty() && (newer || !last_fence_failed)) out["only_from"] = from;
            out["state"] = "failed";
            in_doubt = from.empty() && !last_fence_failed && !is_known_to_fail(device, id);
        } else if (newer) {
            bool fails = seen->second.fails_for_all() || seen->second.failing.contains(name);
            out["state"] = fails ? "failed" : "ok";
            out["checked_at"] = seen->second.when.us;
            in_doubt = fails && id == core_.self() && !last_fence_failed;  // no node asks about itself
        }
        if (in_doubt) out.update({{"state", "unknown"}, {"in_doubt", true}});
        list.push_back(std::move(out));
    }

private:
    [[nodiscard]] bool is_fresh() const { return is_led(core_.look(now_)); }
    [[nodiscard]] bool is_verified(node_id target) const {
        return cluster::has_hit(state_, target) && cluster::overtaken_device(state_, target).empty();
    }

    // No device could switch these nodes off just now. Without a leader the log can't say so.
    [[nodiscard]] std::set<node_id> unfenced_in_tie() const {
        std::set<node_id> nodes;
        for (const auto& attempt : core_.tie_attempts())
            if (attempt.fence_failed) nodes.insert(attempt.wanted.silent.begin(), attempt.wanted.silent.end());
        return nodes;
    }

    // The device has failed to fence this lost node, and the next fence is under way. The state keeps only the newest
    // fence, so the alarm has to tell. Once a probe has failed too, it says more exactly from where the device fails.
    [[nodiscard]] bool is_tried_again(const stonith_device& device, node_id target) const {
        const auto node = state_.nodes.find(target);
        if (node == state_.nodes.end() || node->second.status != node_status::lost || !state_.being_fenced(target))
            return false;
        const auto& name = node->second.name;
        const auto alarm = state_.alarms.find(cluster::subject_of(cluster::alarm_kind::fence_failed, name));
        return alarm != state_.alarms.end() && alarm->second.since.us >= node->second.status_by.when.us &&
               alarm->second.text.contains(' ' + device.name + ": ") && !fails_about(device, name);
    }

    // Each node may have a BMC of its own. So a failure for another node does not count, nor does what the target says.
    [[nodiscard]] bool is_known_to_fail(const stonith_device& device, node_id target) const {
        return cluster::is_distrusted(state_, device.name) || cluster::is_unproven(state_, target) ||
               std::ranges::any_of(state_.nodes, [&](const auto& item) {
                   return item.first != target && item.second.status == node_status::up &&
                          cluster::device_fails(state_, device.name, item.second.name, state_.node_name(target));
               });
    }

    // The devices whose last fence has hit its node. Empty if that holds for all of them.
    [[nodiscard]] std::vector<std::string> verified_devices() const {
        std::vector<std::string> names;
        for (const auto& device : state_.config.cluster.stonith)
            if (std::any_of(state_.fences.begin(), state_.fences.end(), [&](const auto& item) {
                    return is_verified(item.first) && cluster::names_device(item.second.result, device.name);
                }))
                names.push_back(device.name);
        return names.size() < state_.config.cluster.stonith.size() ? names : std::vector<std::string>();
    }

    // These had answered before, but not yet with their present settings.
    [[nodiscard]] std::vector<std::string> changed_devices() const {
        std::vector<std::string> names;
        for (const auto& [name, seen] : core_.devices().all())
            if (seen.awaits_answer_after_change()) names.push_back(name);
        return names;
    }

    // True if a fencing device of the target has answered a probe since the failure.
    [[nodiscard]] bool seen_since(node_id target, wall_time failure) const {
        const auto& devices = state_.config.cluster.stonith;
        return std::any_of(devices.begin(), devices.end(), [&](const auto& device) {
            const auto seen = core_.devices().all().find(device.name);
            return device.covers(state_.node_name(target)) && seen != core_.devices().all().end() &&
                   seen->second.works.value_or(false) && seen->second.when.us > failure.us;
        });
    }

    // About this node, when a node that is up has asked. No node asks about itself, so it has this from the others.
    // Without a leader no repair is written down, so the log's word is too old.
    [[nodiscard]] bool fails_about(const stonith_device& device, const std::string& target) const {
        if (!is_fresh()) return false;
        return std::any_of(state_.nodes.begin(), state_.nodes.end(), [&](const auto& item) {
            return item.second.status == node_status::up &&
                   cluster::device_fails(state_, device.name, item.second.name, target);
        });
    }

    // The nodes from which the device fails, if another node can still fence the target with it. Else nothing.
    [[nodiscard]] std::set<std::string> fails_only_from(const stonith_device& device, const std::string& target) const {
        std::set<std::string> failing;
        bool works = false;
        for (const auto& [id, item] : state_.nodes) {
            if (item.status != node_status::up) continue;
            bool fails = cluster::device_fails(state_, device.name, item.name, target);
            if (fails) failing.insert(item.name);
            works = works || (!fails && item.name != target);
        }
        return works && is_fresh() && !cluster::fences_in_vain(state_, device) ? failing : std::set<std::string>{};
    }

    // The same for all devices and targets.
    [[nodiscard]] std::set<std::string> fencing_fails_only_from() const {
        std::set<std::string> failing;
        for (const auto& device : state_.config.cluster.stonith)
            for (const auto& node : state_.config.cluster.nodes) {
                if (!device.covers(node.name)) continue;
                auto from = fails_only_from(device, node.name);
                if (from.empty() && (fails_about(device, node.name) || cluster::fences_in_vain(state_, device)))
                    return {};
                failing.merge(from);
            }
        return failing;
    }

    // A test of one node says nothing about the address or the outlet of another.
    [[nodiscard]] std::vector<std::string> never_switched() const {
        std::vector<std::string> names;
        for (const auto& [id, item] : state_.nodes)
            if (!is_verified(id)) names.push_back(item.name);
        return names;
    }

    // True if each node has a fencing level without any of these devices.
    [[nodiscard]] bool can_do_without(const std::set<std::string>& devices) const {
        const auto& cluster = state_.config.cluster;
        auto is_whole = [&](const auto& level) {
            return std::none_of(level.begin(), level.end(), [&](auto* one) { return devices.contains(one->name); });
        };
        return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const auto& node) {
            auto levels = fence_levels(cluster, node.name);
            return std::any_of(levels.begin(), levels.end(), is_whole);
        });
    }

    const node::node& core_;
    const cluster::state& state_;
    time_point now_;
};

}  // namespace

json fencing_status(const node::node& core, time_point now) { return fencing_reader(core, now).summary(); }

json devices_status(const node::node& core, node_id target, time_point now) {
    json list = json::array();
    const fencing_reader reader(core, now);
    for (const auto& device : core.state().config.cluster.stonith)
        reader.add_device(list, device, core.state().node_name(target), target);
    return list;
}

}  // namespace mainstay::runtime
