// What the nodes have reported that would make the start of a package fail.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "base/disk_words.hpp"
#include "base/unit_name.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/state.hpp"
#include "model/mount_path.hpp"
#include "model/parts.hpp"
#include "model/rules/programs.hpp"

namespace mainstay::cluster {

// The alarm about an address or a disk that a machine has by itself ends so. The alarm about a server does not.
inline constexpr std::string_view stray_blocks_start = "and the package can't start";
// In the alarm stray_part, between the name of a service and the pid of its copy.
inline constexpr const char* stray_service = " (a service, seen as process ";
// In the alarm stray_part. The plugin systemd-unit refuses to start beside such a server.
inline constexpr const char* outside_of_systemd = " runs outside of systemd";
// In the alarm program_missing, before the number of a port that is taken.
inline constexpr const char* needs_port = "it needs TCP port ";

// The words of the alarm program_missing.
[[nodiscard]] inline std::string unfit_text(const std::string& node, const std::string& package,
                                            const std::string& lack) {
    return "node " + node + " could not run package " + package + ": " + lack;
}

[[nodiscard]] inline bool tells_of_stray_disk(const std::string& alarm) {
    return alarm.ends_with(stray_blocks_start) && alarm.contains(stray_mount);
}

// On a node that never runs the package, a name like /dev/sdb is most likely another disk.
[[nodiscard]] inline bool names_disk_of(const package_config& config, const std::string& node,
                                        const std::string& alarm) {
    return tells_of_stray_disk(alarm) &&
           std::any_of(config.filesystems.begin(), config.filesystems.end(), [&](const auto& mount) {
               const auto path = device_path(mount.name);
               const bool is_unique = path.starts_with("/dev/disk/by-") && path.contains("id/");
               return (is_unique || config.may_run_on(node)) &&
                      alarm.contains(": " + mount.name + std::string(stray_mount));
           });
}

// Says which node has a disk of the package mounted by itself; or empty. A second mount would destroy the data, so no
// start is tried. A refused start shows it some seconds before the alarm does.
[[nodiscard]] inline std::string disk_held_outside(const state& current, const package_config& config,
                                                   const package_state& item) {
    if (config.filesystems.empty() || config.everywhere()) return {};
    // Only the beginning counts, because the rest of a reason may have names that a user has chosen.
    auto is_refusal = [&config](const std::string& reason) {
        return std::any_of(config.filesystems.begin(), config.filesystems.end(), [&reason](const auto& mount) {
            return reason.starts_with("start_exit_2: filesystem " + mount.directory + ": " +
                                      std::string(mounted_outside));
        });
    };
    for (const auto& [id, node] : current.nodes) {
        if (node.status == node_status::fenced) continue;
        auto head = "its disk is mounted on " + node.name + " outside of Mainstay";
        if (node.status != node_status::up)
            head += ", as far as was last heard (that ends when " + node.name + " is back, fenced or certified down)";
        if (auto off = item.node_off.find(id);
            off != item.node_off.end() && config.may_run_on(node.name) && is_refusal(off->second.reason))
            return head + " (when that is mended: hactl package enable " + config.name + ' ' + node.name + ')';
        auto alarm = current.alarms.find(stray_alarm(config.name, node.name));
        if (alarm != current.alarms.end() && names_disk_of(config, node.name, alarm->second.text)) return head;
    }
    return {};
}

// The words of the node's alarm program_missing, or empty.
[[nodiscard]] inline std::string reported_lack(const state& current, const std::string& instance, node_id node) {
    if (current.alarms.empty()) return {};
    auto found = current.alarms.find(package_of(instance) + ' ' + program_event + ' ' + current.node_name(node));
    return found == current.alarms.end() ? std::string() : found->second.text;
}

// The words of the alarm, or empty. The node lacks a program, or any machine has an address or a disk of the package by
// itself. Except for a disk, a start is still tried, because the report may be a minute old. But nobody should count on
// it.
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
    if (auto text = address_conflict(current, instance); !text.empty()) return text;
    if (auto text = alarm_of(stray_event, node); text.contains(outside_of_systemd)) return text;
    return reported_lack(current, instance, node);
}

// Returns true if the node that runs the package has reported that it lacks a script which the halt calls.
[[nodiscard]] inline bool lacks_script_for_halt(const state& current, const std::string& instance) {
    const auto* config = current.find_package(instance);
    const auto lack = reported_lack(current, instance, current.packages.at(instance).owner);
    if (config == nullptr || lack.empty()) return false;
    auto is_named = [&lack](const std::string& path) { return lack.contains(": " + path + ' '); };
    bool lacks = !config->halt_script.empty() && is_named(config->halt_script);
    for (const auto& script : external_scripts_of(*config)) lacks = lacks || is_named(script.name);
    return lacks;
}

// Returns true if `lack` names the init script or the OCF agent of a resource, or the program that stops a unit.
[[nodiscard]] inline bool is_lack_of_a_resource_stop(const package_config& config, const std::string& lack) {
    return lack.contains(for_unit_stop) || std::ranges::any_of(config.resources, [&lack](const auto& item) {
               source_position where;
               const auto path = program_of_resource(item, where);
               return !path.empty() && lack.contains(": " + path + ' ');
           });
}

// The words of the alarm, if the node that runs the package lacks a program, a unit or a plugin for its halt. Else
// empty. A plugin's process may still have the code, but nobody should count on that.
[[nodiscard]] inline std::string why_halt_fails(const state& current, const std::string& instance) {
    if (auto warning = failing_halt_warning(current, instance); !warning.empty()) return warning;
    auto lack = reported_lack(current, instance, current.packages.at(instance).owner);
    const auto* config = lack.empty() ? nullptr : current.find_package(instance);
    if (config != nullptr && is_lack_of_a_resource_stop(*config, lack)) return lack;
    return lack.contains(" the plugin /") || lacks_script_for_halt(current, instance) ? lack : "";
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
