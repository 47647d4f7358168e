#include "cluster/fence_test.hpp"

#include <fmt/format.h>

#include "cluster/alarms.hpp"

namespace mainstay::cluster {

node_id fence_test_of(const state& now, node_id executor) {
    auto life = now.nodes.find(executor);
    if (life == now.nodes.end()) return {};
    for (const auto& [target, fence] : now.fences) {
        const auto& request = fence.request;
        // off_times names the newest request against a node that was up.
        bool is_test = !fence.done && request.id == now.off_times.request && request.reason.starts_with("asked for");
        if (is_test && request.executor == executor && request.executor_boot == life->second.boot) return target;
    }
    return {};
}

bool ran_on(const state& now, node_id target) {
    return now.alarms.contains(subject_of(alarm_kind::lived_on, now.node_name(target)));
}

std::string failed_fence_test_text(const state& now, node_id executor, node_id target) {
    return fmt::format("{} went down while it was to switch {} off. Are their addresses or outlets swapped?",
                       now.node_name(executor), now.node_name(target));
}

void fail_fence_test_of(state& now, node_id executor, wall_time when) {
    auto target = fence_test_of(now, executor);
    if (!now.nodes.contains(target)) return;
    auto text = failed_fence_test_text(now, executor, target);
    auto& fence = now.fences.at(target);
    fence.done = true;
    fence.confirmed = when;
    fence.result = {fence.request.id, fence_outcome::unknown, "", text};
    now.nodes.at(target).fence_asked_by.clear();
    auto levels = fence_levels(now.config.cluster, now.node_name(target));
    if (levels.empty()) return;
    for (const auto* device : levels.front())
        now.alarms[wrong_device_alarm(device->name, now.node_name(target))] = {
            fmt::format("{} Fencing device {} fences nobody by itself until you correct it (hactl edit) or test it "
                        "again (hactl node fence {})",
                        text, device->name, now.node_name(target)),
            when};
}

}  // namespace mainstay::cluster
