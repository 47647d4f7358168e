#include "node/fencing/device_probes.hpp"

#include <algorithm>
#include <utility>

#include "base/limits.hpp"
#include "model/node_changes.hpp"

namespace mainstay::node {

namespace {

// A failing device is asked more often, so that its repair is seen soon.
constexpr duration again_after_failure{30'000'000};
// Switching off takes longer than a status: the device logs in, switches and reads back. A reserve comes on top.
constexpr int calls_per_fence = 3;
constexpr duration fence_reserve{2'000'000};
// A device may answer a status at once and still need seconds to switch a node off: some hold the power button down.
// Until a fence of a running machine has shown how long that takes, this time is allowed for it. With less two healthy
// nodes that lose each other would both be shot.
constexpr duration switch_reserve{10'000'000};

// All nodes begin their rounds after the same events. In a large cluster they take turns, or a device would get dozens
// of logins at once.
duration turn_of(const cluster_config& cluster, const std::string& self) {
    constexpr duration each{250'000};
    if (cluster.nodes.size() <= limits::all_hear_all) return {};
    auto is_self = [&self](const auto& item) { return item.name == self; };
    return each * (std::find_if(cluster.nodes.begin(), cluster.nodes.end(), is_self) - cluster.nodes.begin());
}

std::uint64_t boot_of_machine(const cluster::state& state, const std::string& node) {
    const auto found = state.nodes.find(state.find_node(node));
    return found == state.nodes.end() ? 0 : found->second.boot.machine;
}

// 0 = none.
std::uint64_t newest_fence_by(const cluster::state& state, const std::string& device) {
    std::uint64_t newest = 0;
    for (const auto& [node, fence] : state.fences)
        if (fence.result.device == device && fence.result.outcome == cluster::fence_outcome::off_confirmed)
            newest = std::max(newest, fence.result.id);
    return newest;
}

// Another node has reported that this device does not work. When that node fences, it still tries the device first, and
// only then those of the next level.
bool fails_for_others(const cluster::state& state, const stonith_device& device, const std::string& self) {
    return std::any_of(state.ids.begin(), state.ids.end(), [&](const auto& node) {
        return node.first != self && cluster::device_fails(state, device.name, node.first, self);
    });
}

duration time_of_off(const cluster::state& state, duration slowest_answer) {
    auto told = calls_per_fence * slowest_answer;
    auto seen = state.off_times.longest;
    return seen.count() > 0 ? std::max(seen, told) + fence_reserve : told + switch_reserve;
}

// Earlier answers say nothing about a device with another address or account. A node that is added or removed changes
// nothing for the others.
void note_settings(const stonith_device& device, device_probes::look& seen) {
    std::map<std::string, std::string> settings{{"", device.plugin}};
    auto add = [&settings](const std::string& node, const auto& params) {
        for (const auto& param : params) settings[node].append("\n").append(param.name).append(" ").append(param.value);
    };
    add("", device.params);
    for (const auto& [node, params] : device.node_params) add(node, params);
    bool is_changed = std::any_of(settings.begin(), settings.end(), [&seen](const auto& item) {
        return seen.settings.contains(item.first) && seen.settings.at(item.first) != item.second;
    });
    seen.settings = std::move(settings);
    if (is_changed && seen.works == true) seen.works.reset();
}

}  // namespace

void device_probes::tick(const cluster::state& state, const std::string& self, bool fences, time_point now,
                         effects& out) {
    const auto& cluster = state.config.cluster;
    std::erase_if(devices_, [&](const auto& item) {
        return std::none_of(cluster.stonith.begin(), cluster.stonith.end(),
                            [&](const auto& device) { return device.name == item.first; });
    });
    // Don't keep a device busy with probes while it is needed for a fence.
    bool fencing = fences || std::any_of(state.fences.begin(), state.fences.end(),
                                         [&state](const auto& item) { return state.being_fenced(item.first); });
    // Open probes are ended for the fence, so their results say nothing about the device.
    if (fencing) forget_questions(now);
    // A device that was found broken may do this fence. So it is asked again as soon as the fence is over.
    for (auto& [name, seen] : devices_)
        if (fencing && seen.works == false) seen.next = std::min(seen.next, now);
    if (cluster.fencing == cluster_config::fencing_mode::none || fencing) return;
    for (const auto& device : cluster.stonith) {
        auto& seen = devices_[device.name];
        auto ask = [&](const std::string& node) {
            auto request = out.call(asker::device_probe, device.name, "status", {{"node", node}}, device.timeout);
            seen.open[request] = node;
            seen.asked = now;
            seen.boots[node] = boot_of_machine(state, node);
        };
        // The device has just switched a node off. If we had found it broken, ask it again at once.
        auto fence = newest_fence_by(state, device.name);
        if (std::exchange(seen.fence, fence) < fence && seen.works == false) seen.next = std::min(seen.next, now);
        for (auto& [node, again] : seen.doubted)
            if (again <= now) ask(node), again = never;
        if (seen.next == time_point::min()) {
            note_settings(device, seen);
            seen.next = now + turn_of(cluster, self);
        }
        bool begins = seen.open.empty() && seen.left.empty() && now >= seen.next;
        if (begins) begin_round(seen, device, cluster, self);
        // Ask about one node after the other, so that a slow device has its whole time for each.
        if (!seen.open.empty() || seen.left.empty()) continue;
        auto node = std::move(seen.left.back());
        seen.left.pop_back();
        ask(node);
    }
}

void device_probes::begin_round(look& seen, const stonith_device& device, const cluster_config& cluster,
                                const std::string& self) {
    seen.next = never;
    seen.doubted.clear();
    if (device.probe_interval.count() == 0) return;
    seen.troubles.clear();
    seen.lives.clear();
    seen.slowest = {};
    for (auto node = cluster.nodes.rbegin(); node != cluster.nodes.rend(); ++node)
        if (node->name != self && device.covers(node->name)) seen.left.push_back(node->name);
    seen.asked_about = seen.left.size();
}

void device_probes::forget_questions(time_point now) {
    for (auto& [name, seen] : devices_) {
        if (seen.open.empty() && seen.left.empty()) continue;
        seen.open.clear();
        seen.left.clear();
        seen.next = now;
    }
}

bool device_probes::answered(const cluster::state& state, const plugin_answer& item, const std::set<std::string>& heard,
                             moment at) {
    for (auto& entry : devices_) {
        const auto& name = entry.first;
        auto& seen = entry.second;
        auto asked = seen.open.find(item.request);
        if (asked == seen.open.end()) continue;
        bool told = item.outcome == call_outcome::on || item.outcome == call_outcome::off;
        // The node was removed during this round. That is no failure and no success, so the round begins again.
        if (!told && node_named(state.config.cluster, asked->second) == nullptr) {
            seen.open.clear();
            seen.left.clear();
            seen.doubted.clear();
            seen.next = at.now;
            return true;
        }
        if (!told)
            seen.troubles[asked->second] = "status of " + asked->second + ": " +
                                           (item.text.empty() ? std::string(to_string(item.outcome)) : item.text);
        auto node = asked->second;
        seen.open.erase(asked);
        // A true "off" may arrive after the next boot, above all if somebody holds it back.
        bool off_and_heard = item.outcome == call_outcome::off && heard.contains(node) &&
                             seen.boots[node] == boot_of_machine(state, node);
        bool first = seen.doubted.try_emplace(node, never).second;
        if (first) seen.slowest = std::max(seen.slowest, at.now - seen.asked);
        // The node may have lost its power just now, while its last beats still count as heard.
        if (off_and_heard && first) {
            seen.doubted[node] = at.now + 2 * state.times().member_timeout;
        } else if (off_and_heard) {
            seen.lives = node;
            auto& text = seen.troubles[node] = "it says that ";
            text.append(node).append(" is off, and ").append(node) +=
                " is heard: it switches something else, or its answer is wrong";
            if (!item.text.empty()) text.append(" (").append(item.text) += ')';
        }
        bool doubts = std::any_of(seen.doubted.begin(), seen.doubted.end(),
                                  [](const auto& each) { return each.second != never; });
        if (!seen.open.empty() || !seen.left.empty() || doubts) return true;
        seen.failing = std::move(seen.troubles);
        seen.troubles.clear();
        seen.works = seen.failing.empty();
        seen.when = at.wall;
        const auto& devices = state.config.cluster.stonith;
        auto device = std::find_if(devices.begin(), devices.end(), [&](const auto& each) { return each.name == name; });
        if (device == devices.end()) return true;
        auto wait = *seen.works ? device->probe_interval : std::min(device->probe_interval, again_after_failure);
        // A device that was changed meanwhile is asked again at once.
        if (seen.next == never) seen.next = at.now + wait;
        return true;
    }
    return false;
}

std::optional<duration> device_probes::time_to_fence(const cluster::state& state, const cluster_config& cluster,
                                                     const std::string& self) const {
    // Only other nodes ask the device that switches this node off. So a device with the same plugin stands in for it.
    std::map<std::string, duration> answers;
    for (const auto& device : cluster.stonith) {
        auto seen = devices_.find(device.name);
        if (seen == devices_.end() || seen->second.works != true) continue;
        auto& slowest = answers[device.plugin];
        slowest = std::max(slowest, seen->second.slowest);
    }
    duration all{0};
    for (const auto& level : fence_levels(cluster, self)) {
        duration longest{0};
        bool fails = false;
        for (const auto* device : level) {
            if (fails_for_others(state, *device, self)) {
                longest = std::max(longest, device->timeout * device->tries);
                fails = true;
                continue;
            }
            auto alike = answers.find(device->plugin);
            if (alike == answers.end()) return std::nullopt;
            longest = std::max(longest, std::min(device->timeout, time_of_off(state, alike->second)));
        }
        all += longest;
        if (!fails) return all;
    }
    return std::nullopt;
}

void device_probes::ask_again() {
    for (auto& [name, seen] : devices_) seen.next = time_point::min();
}

}  // namespace mainstay::node
