#include "cluster/failed_starts.hpp"

#include <fmt/core.h>

namespace mainstay::cluster {

namespace {

std::string failed_start_alarm(const state& current, const std::string& instance, node_id node) {
    return subject_of(alarm_kind::failed_start, instance + ' ' + current.node_name(node));
}

void remember_failed_start(state& current, const std::string& instance, node_id node, const provenance& failure) {
    current.alarms[failed_start_alarm(current, instance, node)] = {
        fmt::format("package {0} may start on {1} again, but its last start there has failed. After a repair, "
                    "hactl package enable {0} {1} ends this warning. The failure was: {2}",
                    package_of(instance), current.node_name(node), failure.reason),
        failure.when};
}

}  // namespace

void enable_rejoined_node(state& current, node_id node) {
    for (auto& [name, item] : current.packages)
        if (auto off = item.node_off.extract(node);
            off && off.mapped().reason.starts_with(to_string(report::start_exit_2)))
            remember_failed_start(current, name, node, off.mapped());
    prune_failed_starts(current);
}

void keep_failed_start_over_stop(state& current, const std::string& instance, node_id node) {
    const auto& item = current.packages.at(instance);
    const auto off = item.node_off.find(node);
    if (off != item.node_off.end() && off->second.reason.starts_with(to_string(report::start_exit_2)))
        remember_failed_start(current, instance, node, off->second);
    else if (item.owner == node && item.switching_by.reason.starts_with(to_string(report::start_exit_1)))
        remember_failed_start(current, instance, node, item.switching_by);
}

bool has_failed_start(const state& current, const std::string& instance, node_id node) {
    return !current.alarms.empty() && current.alarms.contains(failed_start_alarm(current, instance, node));
}

void forget_failed_start(state& current, const std::string& instance, node_id node) {
    if (!current.alarms.empty()) current.alarms.erase(failed_start_alarm(current, instance, node));
}

void prune_failed_starts(state& current) {
    std::erase_if(current.alarms, [&current, head = subject_of(alarm_kind::failed_start)](const auto& alarm) {
        if (!alarm.first.starts_with(head)) return false;
        auto blank = alarm.first.rfind(' ');
        auto instance = alarm.first.substr(head.size(), blank - head.size());
        auto node = alarm.first.substr(blank + 1);
        const auto* config = current.packages.contains(instance) ? current.find_package(instance) : nullptr;
        return config == nullptr || !current.find_node(node) || !config->may_run_on(node);
    });
}

}  // namespace mainstay::cluster
