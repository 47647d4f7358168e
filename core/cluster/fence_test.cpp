#include "cluster/fence_test.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/alarms.hpp"
#include "cluster/wrong_settings.hpp"
#include "model/node_changes.hpp"
#include "model/rules/check.hpp"

namespace mainstay::cluster {

namespace {

constexpr std::string_view asked_for = "asked for by ";
constexpr std::string_view with_device = " with device ";
constexpr std::string_view these_settings = "these settings of ";
constexpr std::string_view changed_at_work = "Changed during the fence: ";
constexpr std::string_view not_heard = ", while it was silent or being stopped";

// Null also if the device has been changed since, because the result does not name it any more.
const fence_state* confirmed_fence(const state& now, node_id target) {
    auto found = now.fences.find(target);
    if (found == now.fences.end() || !found->second.done || !now.nodes.contains(target)) return nullptr;
    const auto& result = found->second.result;
    return result.outcome == fence_outcome::off_confirmed && !result.device.empty() ? &found->second : nullptr;
}

cluster_event lived_on(const state& now, node_id self, const fence_state& fence, const std::string& sign) {
    auto said = "power off confirmed by " + fence.result.device + ", but " + sign;
    return {self, "", lived_on_event, "alarm", {{"target", now.node_name(self)}, {"said", std::move(said)}}};
}

bool rests_on(const state& now, const package_state& item, const fence_state& fence) {
    auto started = item.start_by.when;
    if (item.proof != proof_kind::fenced || started < fence.confirmed) return false;
    return std::none_of(now.fences.begin(), now.fences.end(), [&](const auto& other) {
        return other.second.done && other.second.confirmed > fence.confirmed && other.second.confirmed <= started;
    });
}

// Empty if the node has no lines of its own.
settings settings_for(const stonith_device& device, const std::string& node) {
    return device.node_params.contains(node) ? selecting_settings(device, node) : settings();
}

// The node that a device was seen to switch off with these settings; or empty.
std::string node_hit_with(const state& now, const settings& lines) {
    for (const auto& [target, fence] : now.fences)
        for (const auto& device : now.config.cluster.stonith)
            if (has_hit(now, target) && names_device(fence.result, device.name) &&
                settings_for(device, now.node_name(target)) == lines)
                return now.node_name(target);
    return {};
}

std::string seen_to_switch(const std::string& node, const std::string& hit) {
    return fmt::format("{}{} were seen to switch {} off", these_settings, node, hit);
}

// An alarm that only a change of the settings has raised does not count.
bool has_hit_wrong_machine(const state& now, const std::string& device) {
    return std::any_of(now.alarms.begin(), now.alarms.end(), [&device](const auto& item) {
        return is_wrong_device_alarm(item.first, device) && !item.second.text.starts_with(these_settings);
    });
}

// A new name does not correct a device. Returns its former name, if it was wrong about this node; or empty.
std::string distrusted_as(const state& now, const stonith_device& wanted, const std::string& node) {
    const auto& devices = now.config.cluster.stonith;
    if (!wanted.covers(node) ||
        std::any_of(devices.begin(), devices.end(), [&wanted](const auto& item) { return item.name == wanted.name; }))
        return {};
    for (const auto& former : devices)
        if (now.alarms.contains(wrong_device_alarm(former.name, node)) && select_alike(former, wanted, node))
            return former.name;
    return {};
}

std::string untrusted_text(const std::string& fault, const std::string& device, const std::string& node) {
    return fmt::format(
        "{0}. So fencing device {1} fences nobody by itself until you correct them (hactl edit), or test them "
        "(hactl node fence {2} --device {1}). That test may switch another machine off",
        fault, device, node);
}

void add_former_mistakes(const state& now, const cluster_config& wanted, std::vector<swapped_target>& found) {
    for (const auto& device : wanted.stonith)
        for (const auto& node : wanted.nodes) {
            auto is_it = [&](const auto& item) { return item.device == device.name && item.node == node.name; };
            if (!brings_wrong_settings_back(now, device, node.name) || std::any_of(found.begin(), found.end(), is_it))
                continue;
            const auto fault =
                std::string(these_settings) + node.name + " were found wrong before, and may be from an old file";
            found.push_back({device.name, node.name, device.where, untrusted_text(fault, device.name, node.name)});
        }
}

std::string renamed_text(const state& now, const std::string& former, const std::string& device,
                         const std::string& node) {
    const auto& said = now.alarms.at(wrong_device_alarm(former, node)).text;
    // against_swapped_test() needs that first sentence.
    const auto fault = said.starts_with(these_settings)
                           ? said.substr(0, said.find(". "))
                           : fmt::format("{} has the settings with which {} was wrong about {}", device, former, node);
    return untrusted_text(fault, device, node);
}

// The node that has the lines now which `wanted` gives to `node`, and that gets other ones; or empty.
std::string former_holder(const state& now, const stonith_device& wanted, const std::string& node) {
    const auto lines = settings_for(wanted, node);
    for (auto former : now.config.cluster.stonith) {
        former.params = wanted.params;
        if (former.name != wanted.name || settings_for(former, node) == lines) continue;
        for (const auto& [other, own] : wanted.node_params)
            if (settings_for(former, other) == lines && settings_for(wanted, other) != lines) return other;
    }
    return {};
}

// The state keeps only the last fence of a node. So nobody may know any more that the present lines were right.
void warn_of_exchanged_lines(const state& now, const stonith_device& device, problems& found) {
    if (is_distrusted(now, device.name)) return;  // this change may be the correction
    for (const auto& [node, own] : device.node_params)
        if (const auto other = own.empty() ? "" : former_holder(now, device, node); !other.empty())
            checking::add_warning(
                found, own.front().where, "stonith_node_param",
                fmt::format("{0} gets the settings that {1} has now. If those were right, a fence of {0} will switch "
                            "{1} off. Move the packages away from both, then test it: {2}",
                            node, other, command_to_test(now, device.name, node)));
}

// An old file may bring back a wrong address that was corrected without a test.
void warn_of_lost_test(const state& now, const stonith_device& device, problems& found) {
    for (auto former : now.config.cluster.stonith) {
        if (former.name != device.name || is_distrusted(now, device.name)) continue;
        former.params = device.params;
        for (const auto& [node, own] : device.node_params)
            if (const auto id = now.find_node(node); !own.empty() && has_hit(now, id) &&
                                                     names_device(now.fences.at(id).result, device.name) &&
                                                     settings_for(former, node) != settings_for(device, node))
                checking::add_warning(
                    found, own.front().where, "stonith_node_param",
                    fmt::format("this replaces the settings that were seen to switch {} off. Is the file an old one? "
                                "With a wrong "
                                "address or outlet, packages can run twice. If the change is right, test it: {}",
                                node, command_to_test(now, device.name, node)));
    }
}

}  // namespace

std::string command_to_test(const state& now, const std::string& device, const std::string& node) {
    return "hactl node fence " + node +
           (fence_levels(now.config.cluster, node).size() > 1 ? " --device " + device : "");
}

std::vector<swapped_target> swapped_targets(const state& now, const cluster_config& wanted) {
    std::vector<swapped_target> found;
    for (const auto& device : wanted.stonith)
        for (const auto& node : wanted.nodes)
            if (const auto former = distrusted_as(now, device, node.name); !former.empty())
                found.push_back(
                    {device.name, node.name, device.where, renamed_text(now, former, device.name, node.name)});
    for (const auto& device : wanted.stonith)
        for (const auto& [node, own] : device.node_params) {
            const auto lines = settings_for(device, node);
            // If the device has hit a wrong machine after its test, this change may be the correction.
            const auto hit = own.empty() || lines.empty() || has_hit_wrong_machine(now, device.name)
                                 ? ""
                                 : node_hit_with(now, lines);
            // If that node keeps the same settings, they do not select the machine. If that node is removed, another
            // machine may get its outlet.
            if (hit.empty() || settings_for(device, hit) == lines || node_named(wanted, hit) == nullptr) continue;
            found.push_back(
                {device.name, node, own.front().where,
                 fmt::format("{0}. So fencing device {2} fences nobody by "
                             "itself until you correct them (hactl edit), or test them ({3}). Move the packages away "
                             "from {1} before that test",
                             seen_to_switch(node, hit), hit, device.name, command_to_test(now, device.name, node))});
        }
    add_former_mistakes(now, wanted, found);
    return found;
}

problems against_swapped_targets(const state& now, const cluster_config& wanted) {
    problems found;
    for (auto& item : swapped_targets(now, wanted))
        checking::add_warning(found, item.where, "stonith_node_param", std::move(item.text));
    if (!found.empty()) return found;
    for (const auto& device : wanted.stonith) warn_of_exchanged_lines(now, device, found);
    if (!found.empty()) return found;
    for (const auto& device : wanted.stonith) warn_of_lost_test(now, device, found);
    return found;
}

std::string against_swapped_test(const state& now, const std::string& node) {
    const auto target = now.nodes.find(now.find_node(node));
    if (target == now.nodes.end() || target->second.status != node_status::up) return {};
    auto alarm_that = [&now](const std::string& meant, const std::string& hit) {
        for (const auto& device : now.config.cluster.stonith)
            if (const auto alarm = now.alarms.find(wrong_device_alarm(device.name, meant));
                alarm != now.alarms.end() && alarm->second.text.starts_with(seen_to_switch(meant, hit)))
                return alarm->second.text;
        return std::string();
    };
    for (const auto& [name, item] : now.packages) {
        if (!item.active()) continue;
        const auto owner = now.node_name(item.owner);
        if (auto text = alarm_that(node, owner); !text.empty())
            return fmt::format("package {} runs on {}, and {}", name, owner, text);
        if (auto text = alarm_that(owner, node); !text.empty())
            return fmt::format("package {} runs on {}, and the settings of the two nodes may be swapped: {}", name,
                               owner, text);
    }
    return {};
}

// The fence of a lost node holds no change back, because that may be the repair of its device.
std::string against_change_in_test(const state& now, const cluster_config& wanted) {
    for (const auto& [id, node] : now.nodes) {
        if (node.fence_asked_by.empty() || !now.being_fenced(id)) continue;
        for (const auto& level : levels_to_use(now, id))
            for (const auto* device : level)
                if (!keeps_its_aim(wanted, *device, node.name))
                    return fmt::format(
                        "fencing device {} can't be changed while hactl node fence {} is under way: try again when "
                        "that has ended",
                        device->name, node.name);
    }
    return {};
}

void doubt_fences_side_by_side(state& now, node_id booting) {
    auto is_off = [&now](node_id id) {
        return confirmed_fence(now, id) != nullptr && now.nodes.at(id).status == node_status::fenced;
    };
    auto is_other_off = [&](const auto& item) { return item.first != booting && is_off(item.first); };
    if (!is_off(booting) || std::none_of(now.fences.begin(), now.fences.end(), is_other_off)) return;
    for (auto& [target, fence] : now.fences)
        if (is_off(target) && !fence.request.reason.starts_with(asked_for) && !is_blind(fence.request))
            fence.request.reason += not_heard;
}

void doubt_fences_that_left_off(state& now) {
    for (auto& [target, fence] : now.fences)
        if (!fence.request.reason.starts_with(asked_for) && !is_blind(fence.request)) fence.request.reason += not_heard;
}

void doubt_fence_after_reset(state& now, node_id booted) {
    if (confirmed_fence(now, booted) == nullptr) return;
    auto& request = now.fences.at(booted).request;
    if (now.nodes.at(booted).boot.machine <= request.boot.machine + 1 && !request.reason.starts_with(asked_for) &&
        !is_blind(request))
        request.reason += not_heard;
}

// Until the result comes, its detail lists the changed devices.
void outdate(fence_state& fence, const std::string& device) {
    if (!fence.done) fence.result.detail.append(changed_at_work).append(device).append(". ");
}

fence_result without_changed_devices(const fence_state& fence, fence_result result) {
    if (fence.done) return result;
    const auto& marks = fence.result.detail;
    for (auto at = marks.find(changed_at_work); at != std::string::npos; at = marks.find(changed_at_work, at)) {
        at += changed_at_work.size();
        if (names_device(result, marks.substr(at, marks.find(". ", at) - at))) result.device.clear();
    }
    return result;
}

std::string actor_with_device(const std::string& actor, const std::string& device) {
    return std::string(actor).append(with_device).append(device);
}

std::string device_asked_for(const fence_request& request) {
    const auto at = request.reason.find(with_device);
    if (at == std::string::npos) return {};
    auto name = request.reason.substr(at + with_device.size());
    if (is_blind(request)) name.erase(name.size() - not_heard.size());
    return name;
}

std::vector<std::vector<const stonith_device*>> levels_to_use(const state& now, node_id target) {
    auto levels = fence_levels(now.config.cluster, now.node_name(target));
    auto node = now.nodes.find(target);
    auto at = node == now.nodes.end() ? std::string::npos : node->second.fence_asked_by.find(with_device);
    if (at == std::string::npos) return levels;
    auto name = node->second.fence_asked_by.substr(at + with_device.size());
    std::erase_if(levels, [&name](const auto& level) {
        return std::none_of(level.begin(), level.end(), [&name](const auto* device) { return device->name == name; });
    });
    return levels;
}

std::string reason_of_asked_fence(const std::string& asker, bool tests) {
    return std::string(asked_for).append(asker).append(tests ? "" : not_heard);
}

bool is_blind(const fence_request& request) { return request.reason.ends_with(not_heard); }

bool is_test(const fence_request& request) { return request.reason.starts_with(asked_for) && !is_blind(request); }

bool failed_by_executor(const state& now, node_id target) {
    auto fence = now.fences.find(target);
    if (fence == now.fences.end() || !fence->second.request.executor) return false;
    auto name = now.node_name(target);
    const auto& devices = now.config.cluster.stonith;
    return std::all_of(devices.begin(), devices.end(), [&](const auto& device) {
        return !device.covers(name) ||
               device_fails(now, device.name, now.node_name(fence->second.request.executor), name);
    });
}

bool was_test_of_another(const state& now, const std::string& device, node_id target) {
    auto found = now.fences.find(target);
    if (found == now.fences.end() || !found->second.request.reason.contains(with_device)) return false;
    // The result names no device if the executor went down in the test.
    if (found->second.result.device.empty())
        return !is_blind(found->second.request) &&
               !found->second.request.reason.ends_with(actor_with_device("", device));
    return !names_device(found->second.result, device);
}

std::string failed_test_alarm(const std::string& device, const std::string& node) {
    return subject_of(alarm_kind::failed_test, device + ' ' + node);
}

std::string failed_test_text(const std::string& device, const std::string& node) {
    return fmt::format(
        "fencing device {0} did not switch {1} off when it was last asked to. Repair it, then: "
        "hactl node fence {1} --device {0}",
        device, node);
}

cluster_event failed_test_report(node_id self, const std::string& device, const std::string& node,
                                 const std::string& said) {
    return {self, "", failed_test_event, "warning", {{"target", node}, {"device", device}, {"said", said}}};
}

void keep_failed_tests(state& now, node_id target) {
    // If the node was silent before, its BMC may have lost the power with it.
    auto last = now.fences.find(target);
    if (last == now.fences.end() || is_blind(last->second.request)) return;
    const auto node = now.node_name(target);
    for (const auto& device : now.config.cluster.stonith)
        if (has_failed_its_test(now, device.name, target))
            now.alarms.try_emplace(failed_test_alarm(device.name, node),
                                   alarm{failed_test_text(device.name, node), last->second.confirmed});
}

void end_failed_tests(state& now, node_id target) {
    for (const auto& device : now.config.cluster.stonith) {
        if (!names_device(now.fences.at(target).result, device.name)) continue;
        now.alarms.erase(failed_test_alarm(device.name, now.node_name(target)));
        (void)take_failed_test(now, device, now.node_name(target));
    }
}

bool has_failed_its_test(const state& now, const std::string& device, node_id target) {
    if (now.alarms.contains(failed_test_alarm(device, now.node_name(target)))) return true;
    auto found = now.fences.find(target);
    if (found == now.fences.end() || !found->second.done) return false;
    const auto& fence = found->second;
    return fence.result.outcome == fence_outcome::unknown && names_device(fence.result, device) &&
           fence.request.reason.starts_with(asked_for);
}

std::string overtaken_device(const state& now, node_id target) {
    const auto* fence = confirmed_fence(now, target);
    if (fence == nullptr) return {};
    auto name = device_asked_for(fence->request);
    return names_device(fence->result, name) ? "" : name;
}

bool needs_another_test(const state& now, const std::string& device, node_id target) {
    return has_failed_its_test(now, device, target) || overtaken_device(now, target) == device;
}

std::string overtaken_text(const state& now, node_id target) {
    return fmt::format(
        "fencing device {0} did not confirm in time that {1} is off, so {2} was used too. This verifies neither. "
        "Check how {0} reports off, then: hactl node fence {1} --device {0}",
        overtaken_device(now, target), now.node_name(target), now.fences.at(target).result.device);
}

// The device may have switched another machine. So this one must have booted since. If it had failed before the fence,
// that boot says something only where the device has switched it on.
bool has_hit(const state& now, node_id target) {
    const auto* fence = confirmed_fence(now, target);
    if (fence == nullptr || is_blind(fence->request) || ran_on(now, target)) return false;
    bool switches_on = now.config.cluster.fence_action == cluster_config::after_off::cycle;
    return (switches_on || fence->request.reason.starts_with(asked_for)) &&
           now.nodes.at(target).boot.machine > fence->request.boot.machine;
}

// If the same daemon is heard again, the leader notices that itself (proof_broken).
std::vector<cluster_event> alarms_without_boot(const state& now, node_id self) {
    const auto* fence = confirmed_fence(now, self);
    if (fence == nullptr || ran_on(now, self)) return {};
    const auto& node = now.nodes.at(self);
    bool is_back = node.status == node_status::up && node.boot > fence->request.boot;
    if (!is_back || node.boot.machine != fence->request.boot.machine) return {};
    return {lived_on(now, self, *fence, "the machine has not booted since")};
}

// A reset shortly before a fence is usual, and the two times come from two clocks. So a small difference is no sign.
std::vector<cluster_event> alarms_after_reset(const state& now, node_id self, wall_time reset, wall_time present) {
    constexpr std::int64_t clocks_differ_us = 500'000;
    const auto* fence = confirmed_fence(now, self);
    if (fence == nullptr || now.nodes.at(self).boot.machine != fence->request.boot.machine + 1) return {};
    auto late_us = reset.us - fence->confirmed.us;
    auto name = now.node_name(self);
    if (late_us < clocks_differ_us || now.alarms.contains(subject_of(alarm_kind::clock_off, name))) return {};
    auto sign = fmt::format("it reset itself {:.1f} s later by its own clock", static_cast<double>(late_us) / 1e6);
    std::vector<cluster_event> alarms{lived_on(now, self, *fence, sign)};
    // The leader has dated the join of this node, so the node's clock is not further ahead than this.
    const auto ahead_us = present.us - now.nodes.at(self).status_by.when.us;
    if (late_us - ahead_us >= clocks_differ_us) alarms.front().details.emplace_back(sure_after_reset, "yes");
    for (const auto& [package, item] : now.packages)
        if (item.owner != self && item.start_by.when < reset && rests_on(now, item, *fence))
            alarms.push_back(active_twice(now, self, package));
    return alarms;
}

cluster_event active_twice(const state& now, node_id self, const std::string& package) {
    auto text = fmt::format(
        "it still ran on {} when {} was told to start it: if both have written data, compare it. Then hactl "
        "package enable {} ends this alarm",
        now.node_name(self), now.node_name(now.packages.at(package).owner), package_of(package));
    return {self, package, "active_twice", "alarm", {{"said", std::move(text)}}};
}

node_id fence_test_of(const state& now, node_id executor) {
    auto life = now.nodes.find(executor);
    if (life == now.nodes.end()) return {};
    for (const auto& [target, fence] : now.fences) {
        const auto& request = fence.request;
        // off_times names the newest request against a node that was up.
        bool is_open = !fence.done && request.id == now.off_times.request && request.reason.starts_with(asked_for);
        if (is_open && request.executor == executor && request.executor_boot == life->second.boot) return target;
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
    // The result may stand in the log that was given up. Then the executor may have gone down much later.
    auto text = now.nodes.at(executor).status_by.reason.contains("certified")
                    ? fmt::format(
                          "{0} was to switch {1} off, and was certified down before the result was known here. If {1} "
                          "kept its power then, their addresses or outlets may be swapped.",
                          now.node_name(executor), now.node_name(target))
                    : failed_fence_test_text(now, executor, target);
    auto& fence = now.fences.at(target);
    fence.done = true;
    fence.confirmed = when;
    fence.result = {fence.request.id, fence_outcome::unknown, "", text};
    auto levels = levels_to_use(now, target);
    now.nodes.at(target).fence_asked_by.clear();
    if (levels.empty()) return;
    for (const auto* device : levels.front())
        now.alarms[wrong_device_alarm(device->name, now.node_name(target))] = {
            fmt::format("{} Fencing device {} fences nobody by itself until you correct it (hactl edit) or test it "
                        "again ({})",
                        text, device->name, command_to_test(now, device->name, now.node_name(target))),
            when};
}

}  // namespace mainstay::cluster
