#include "policy/decide_fences.hpp"

#include <algorithm>

#include "cluster/fail_fast.hpp"
#include "cluster/fence_limit.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/late_fence.hpp"
#include "cluster/staying.hpp"
#include "policy/deciding.hpp"

namespace mainstay::policy {

using cluster::late_fence_time;
using cluster::node_status;
using cluster::package_state;

namespace {

class fence_decider : deciding {
public:
    using deciding::deciding;

    void run() {
        for (const auto& [id, node] : state_.nodes) fence(id, node);
        tell_of_fence_limit();
        for (const auto& [id, node] : state_.nodes) end_fear_of_late_fence(id, node);
    }

private:
    // A node that was halted or stopped in good order may still hold a package whose halt failed. The machine is
    // healthy, so it is not switched off unless somebody has asked for the package since.
    [[nodiscard]] static bool waits_for_proof(const package_state& item, const cluster::node_state& node) {
        bool stopped = node.halted && (!item.switching || cluster::is_shutdown(node.halted_by.actor));
        bool wanted = (item.switching && item.switching_by.when > item.phase_by.when) || item.wish.to_run();
        return item.active() && (!cluster::has_failed_to_halt(item) || wanted || !stopped);
    }

    // A machine that is shut down may never boot again, so only a fence ends the wait for it. If no other node can take
    // the package, as when all are shut down, a fence would only switch that machine on again.
    [[nodiscard]] bool is_left_behind(const std::string& name, const package_state& item) const {
        const auto* config = state_.find_package(name);
        if (!item.active() || !item.switching || !cluster::machine_stops(state_, item.owner) || config == nullptr ||
            config->everywhere() || state_.halted)
            return false;
        return std::ranges::any_of(state_.candidates(name, *config),
                                   [&](node_id id) { return judge(state_, *config, item, id).eligible; });
    }

    [[nodiscard]] bool proof_is_awaited(node_id id, const cluster::node_state& node) const {
        return std::any_of(state_.packages.begin(), state_.packages.end(), [&](const auto& item) {
            return item.second.owner == id && item.second.owner_boot.machine <= node.boot.machine &&
                   (waits_for_proof(item.second, node) || is_left_behind(item.first, item.second));
        });
    }

    // A lost node is fenced when a package waits for the proof (D5). A node that is declared lost just now is fenced in
    // the same decision, which saves a round trip and a sync before its packages run again. A node that a majority
    // hears is not fenced. A failed request is repeated after its back-off.
    void fence(node_id id, const cluster::node_state& node) {
        bool asked = !node.fence_asked_by.empty() && node.status != node_status::fenced;
        if (!asked) {
            bool lost = node.status == node_status::lost || falls_silent(id, node);
            if (!lost || !proof_is_awaited(id, node) || left_alone(id)) return;
            if (state_.config.cluster.fencing == cluster_config::fencing_mode::none || seen_.cut_off) return;
            if (is_set(seen_.heard_by_majority, id) || is_set(seen_.heard_again, id)) return;
            // The node has no fencing device and needs none, because its watchdog is the proof.
            if (node.watchdog.count() > 0 && fence_levels(state_.config.cluster, node.name).empty()) return;
        }
        auto open = state_.fences.find(id);
        bool pending = open != state_.fences.end() && !open->second.done &&
                       open->second.request.boot.machine >= node.boot.machine && executor_lives(open->second.request);
        if (pending || (asked && test_fails_now(id))) return;
        auto due = std::max(when(seen_.fence_again, id, time_point::min()),
                            when(seen_.unheard_since_asked, id, time_point::min()));
        if (due > seen_.now) return at(due);
        if (!asked && cluster::fencing_pause(state_, seen_.wall, fences_)) return void(fence_held_back_ = true);
        if (asked && node.status == node_status::up && is_other_test_under_way(id)) return;
        auto executor = choose_executor(id);
        if (!executor) return;
        cluster::fence_request request;
        request.id = state_.fence_ids + 1 + fences_;
        ++fences_;
        request.node = id;
        request.boot = node.boot;
        request.executor = executor;
        request.executor_boot = state_.nodes.at(executor).boot;
        bool heard = node.status == node_status::up && !seen_.unheard_since_asked.contains(id);
        bool is_test = heard && !cluster::is_shutting_down(state_, id);
        request.reason =
            asked ? cluster::reason_of_asked_fence(node.fence_asked_by, is_test) : "lost while it runs packages";
        add(request);
    }

    // If one test ended the node that carries out another, the device would be blamed for that.
    [[nodiscard]] bool is_other_test_under_way(node_id target) const {
        return fences_ > 0 || std::any_of(state_.fences.begin(), state_.fences.end(), [&](const auto& item) {
                   auto node = state_.nodes.find(item.first);
                   return item.first != target && !item.second.done && node != state_.nodes.end() &&
                          node->second.boot.machine == item.second.request.boot.machine &&
                          !node->second.fence_asked_by.empty();
               });
    }

    // The node that was to switch `target` off is written down as lost in this same decision.
    [[nodiscard]] bool test_fails_now(node_id target) const {
        return std::any_of(state_.nodes.begin(), state_.nodes.end(), [&](const auto& item) {
            return falls_silent(item.first, item.second) && cluster::fence_test_of(state_, item.first) == target;
        });
    }

    // The alarm comes when fence_limit holds a fence back, and stays as long as it would hold the next one back.
    void tell_of_fence_limit() {
        auto pause = cluster::fencing_pause(state_, seen_.wall, fences_);
        bool stands = state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::fence_limit));
        if (pause && (stands || fence_held_back_)) at(seen_.now + *pause);
        if (stands && !pause) add(cluster::cluster_event{seen_.self, "", "fence_limit", "info", {}});
        if (!stands && fence_held_back_) add(cluster::cluster_event{seen_.self, "", "fence_limit", "alarm", {}});
    }

    void end_fear_of_late_fence(node_id id, const cluster::node_state& node) {
        if (!cluster::may_still_lose_power(state_, id)) return;
        const auto since = state_.alarms.at(cluster::subject_of(cluster::alarm_kind::fence_given_up, node.name)).since;
        const auto left = late_fence_time - duration{seen_.wall.us - since.us};
        // A time far in the future is from a clock that was wrong.
        if (left.count() > 0 && left <= 2 * late_fence_time) return at(seen_.now + left);
        add(cluster::cluster_event{seen_.self,
                                   "",
                                   cluster::late_fence_event,
                                   "info",
                                   {{"target", node.name}, {"said", "the wait for a late fence is over"}}});
    }

    [[nodiscard]] bool can_fence(node_id id, const cluster::node_state& node) const {
        return node.status == node_status::up && !is_set(seen_.silent, id) && !seen_.standing_still.contains(id) &&
               !state_.too_old(id);
    }

    [[nodiscard]] bool executor_lives(const cluster::fence_request& request) const {
        auto found = state_.nodes.find(request.executor);
        return found != state_.nodes.end() && found->second.boot == request.executor_boot &&
               can_fence(found->first, found->second);
    }

    // The leader tries first. After each failed try the next living node takes over, because it may reach a device that
    // the others can't.
    [[nodiscard]] node_id choose_executor(node_id target) const {
        std::vector<node_id> able;
        if (seen_.self != target && state_.nodes.contains(seen_.self)) able.push_back(seen_.self);
        for (const auto& [id, node] : state_.nodes)
            if (id != target && id != seen_.self && can_fence(id, node)) able.push_back(id);
        if (able.empty()) return {};
        // A halted node has no vote. Its proof would break no tie, so the other voter would cut the power once more.
        std::stable_partition(able.begin(), able.end(), [&](node_id id) {
            return target != seen_.self || cluster::stay_of(state_, id) == cluster::stay::in_cluster;
        });
        // A node that has reported a failing device would only use up the device's time limit.
        const auto& devices = state_.config.cluster.stonith;
        auto broken = std::stable_partition(able.begin(), able.end(), [&](node_id id) {
            return std::none_of(devices.begin(), devices.end(), [&](const auto& device) {
                return cluster::device_fails(state_, device.name, state_.node_name(id), state_.node_name(target));
            });
        });
        if (broken != able.begin()) able.erase(broken, able.end());
        auto tries = seen_.fence_tries.find(target);
        std::size_t turn = tries == seen_.fence_tries.end() ? 0 : tries->second;
        return able[turn % able.size()];
    }

    std::uint64_t fences_ = 0;
    bool fence_held_back_ = false;
};

}  // namespace

void decide_fences(const cluster::state& state, const view& seen, outcome& out) {
    fence_decider(state, seen, out).run();
}

}  // namespace mainstay::policy
