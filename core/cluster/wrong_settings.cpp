#include "cluster/wrong_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cluster/text_hash.hpp"

namespace mainstay::cluster {

namespace {

// No name begins like this.
constexpr std::string_view record_mark = "(wrong settings) ";

// A new account or time limit does not lead to another machine.
bool may_select_machine(const std::string& parameter) {
    return !parameter.starts_with("pass") && !parameter.starts_with("user") && parameter != "cipher" &&
           parameter != "timeout";
}

std::string settings_text(const stonith_device& device, const std::string& node, bool (*counts)(const std::string&)) {
    std::map<std::string, std::string> settings;
    for (const auto& item : device.params) settings[item.name] = item.value;
    if (const auto own = device.node_params.find(node); own != device.node_params.end())
        for (const auto& item : own->second) settings[item.name] = item.value;
    auto text = device.plugin;
    for (const auto& [name, value] : settings)
        if (counts(name)) text.append("\n").append(name).append(" ").append(value);
    return text;
}

std::string record_of(const stonith_device& device, const std::string& node) {
    return fmt::format("{}{} {}", record_mark, node, hash_of(settings_text(device, node, may_select_machine)));
}

// Any other parameter or time limit may be the repair.
std::string record_of_failed_test(const stonith_device& device, const std::string& node) {
    const auto text = settings_text(device, node, [](const std::string&) { return true; });
    return fmt::format("{}{} {} {} failed", record_mark, node, hash_of(text), device.timeout.count());
}

}  // namespace

bool select_alike(const stonith_device& one, const stonith_device& other, const std::string& node) {
    return record_of(one, node) == record_of(other, node);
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
