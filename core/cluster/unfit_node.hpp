// What the nodes have reported that would make the start of a package fail.
#pragma once

#include <string>
#include <string_view>

#include "cluster/state.hpp"
#include "model/parts.hpp"

namespace mainstay::cluster {

// The alarm about an address or a disk that a machine has by itself ends so. The alarm about a server does not.
inline constexpr std::string_view stray_blocks_start = "and the package can't start";

// The words of the alarm, or empty. The node lacks a program, or any node has an address or a disk of the package by
// itself. A start is still tried, because the report may be a minute old. But nobody should count on it.
[[nodiscard]] inline std::string why_unfit(const state& current, const std::string& instance, node_id node) {
    if (current.alarms.empty()) return {};
    auto alarm_of = [&](const char* event, node_id id) {
        auto found = current.alarms.find(package_of(instance) + ' ' + event + ' ' + current.node_name(id));
        return found == current.alarms.end() ? std::string() : found->second.text;
    };
    for (const auto& [id, other] : current.nodes)
        if (auto text = alarm_of(stray_event, id);
            other.status == node_status::up && text.ends_with(stray_blocks_start))
            return text;
    // The plugin systemd-unit refuses to start beside such a server.
    if (auto text = alarm_of(stray_event, node); text.find(" runs outside of systemd") != std::string::npos)
        return text;
    return alarm_of(program_event, node);
}

// The words of the alarm, if the node that runs the package lacks a script that its halt would call. Else empty.
[[nodiscard]] inline std::string why_halt_fails(const state& current, const std::string& instance) {
    const auto* config = current.find_package(instance);
    auto owner = current.node_name(current.packages.at(instance).owner);
    auto alarm = current.alarms.find(package_of(instance) + ' ' + program_event + ' ' + owner);
    if (config == nullptr || alarm == current.alarms.end()) return {};
    auto is_named = [&](const std::string& path) {
        return alarm->second.text.find(": " + path + ' ') != std::string::npos;
    };
    bool lacks = !config->halt_script.empty() && is_named(config->halt_script);
    for (const auto& script : external_scripts_of(*config)) lacks = lacks || is_named(script.name);
    return lacks ? alarm->second.text : "";
}

// The node would not learn that it has to start a package.
[[nodiscard]] inline bool gets_no_log(const state& current, node_id node) {
    return !current.alarms.empty() &&
           current.alarms.contains(subject_of(alarm_kind::log_stalled, current.node_name(node)));
}

[[nodiscard]] inline bool is_unfit(const state& current, const std::string& instance, node_id node) {
    return !why_unfit(current, instance, node).empty();
}

}  // namespace mainstay::cluster
