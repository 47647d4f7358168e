#include "cluster/wrong_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cluster/text_hash.hpp"

namespace mainstay::cluster {

namespace {

// No name begins like this.
constexpr std::string_view record_mark = "(wrong settings) ";

// A new account or time limit does not correct a device that was wrong about a node.
bool may_correct(std::string_view parameter) {
    return !parameter.starts_with("pass") && !parameter.starts_with("user") && parameter != "cipher" &&
           parameter != "timeout";
}

// The way to read the state back may be a correction, but it does not lead `off` to another machine.
bool may_select_machine(std::string_view parameter) {
    constexpr std::array others{"privilege", "check_guid", "reply_time", "expect", "baud", "assume_off_after"};
    return may_correct(parameter) && !parameter.starts_with("on_") && !parameter.starts_with("status_") &&
           !std::ranges::contains(others, parameter);
}

settings all_settings(const stonith_device& device, const std::string& node) {
    settings out;
    for (const auto& item : device.params) out[item.name] = item.value;
    if (const auto own = device.node_params.find(node); own != device.node_params.end())
        for (const auto& item : own->second) out[item.name] = item.value;
    return out;
}

std::uint64_t hash_of_settings(std::string plugin, const settings& values) {
    for (const auto& [name, value] : values) plugin.append("\n").append(name).append(" ").append(value);
    return hash_of(plugin);
}

std::string record_of(const stonith_device& device, const std::string& node) {
    auto values = all_settings(device, node);
    std::erase_if(values, [](const auto& item) { return !may_correct(item.first); });
    return fmt::format("{}{} {}", record_mark, node, hash_of_settings(device.plugin, values));
}

}  // namespace

std::string record_of_failed_test(const stonith_device& device, const std::string& node) {
    return fmt::format("{}{} {} {} failed", record_mark, node,
                       hash_of_settings(device.plugin, all_settings(device, node)), device.timeout.count());
}

bool select_alike(const stonith_device& one, const stonith_device& other, const std::string& node) {
    return record_of(one, node) == record_of(other, node);
}

settings selecting_settings(const stonith_device& device, const std::string& node) {
    auto out = all_settings(device, node);
    std::erase_if(out, [](const auto& item) { return !may_select_machine(item.first); });
    return out;
}

std::uint64_t aim_of(const stonith_device& device, const std::string& node) {
    return hash_of_settings(device.plugin, selecting_settings(device, node));
}

bool keeps_its_aim(const cluster_config& wanted, const stonith_device& device, const std::string& node) {
    return std::any_of(wanted.stonith.begin(), wanted.stonith.end(), [&](const auto& item) {
        return item.name == device.name && item.covers(node) && aim_of(item, node) == aim_of(device, node);
    });
}

void remember_wrong_settings(state& now, const stonith_device& device, const std::string& node) {
    now.alarms[record_of(device, node)].text =
        "former settings of fencing device " + device.name + " were wrong about " + node;
}

void forget_wrong_settings(state& now, const stonith_device& device, const std::string& node) {
    now.alarms.erase(record_of(device, node));
}

bool brings_wrong_settings_back(const state& now, const stonith_device& wanted, const std::string& node) {
    if (now.alarms.empty() || !wanted.covers(node)) return false;
    const auto record = record_of(wanted, node);
    for (const auto& present : now.config.cluster.stonith)
        if (present.name == wanted.name && now.find_node(node) && present.covers(node) &&
            record_of(present, node) == record)
            return false;
    return now.alarms.contains(record);
}

void remember_failed_test(state& now, const stonith_device& device, const std::string& node, wall_time when) {
    now.alarms[record_of_failed_test(device, node)] = {
        "former settings of fencing device " + device.name + " did not switch " + node + " off", when};
}

std::optional<wall_time> take_failed_test(state& now, const stonith_device& device, const std::string& node) {
    const auto record = now.alarms.extract(record_of_failed_test(device, node));
    return record.empty() ? std::nullopt : std::optional(record.mapped().since);
}

bool is_record_of_settings(const std::string& subject) { return subject.starts_with(record_mark); }

}  // namespace mainstay::cluster
