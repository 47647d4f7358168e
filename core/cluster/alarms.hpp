// The kinds of alarms. An alarm stands in state::alarms under its subject until it is cleared. The subject is a text,
// because snapshots hold it and plugins raise alarms under names of their own; code gets it from subject_of().
// Alarms about two things (a device and a node, a part of a package) have their functions in state.hpp.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace mainstay::cluster {

enum class alarm_kind : std::uint8_t {
    package_failed,
    package_down,
    failover_limit,
    active_twice,
    maintenance_overdue,
    failed_start,
    fence_failed,
    fence_given_up,
    failed_test,
    lived_on,
    power_on_failed,
    store_damaged,
    store_cramped,
    clock_off,
    log_stalled,
    watchdog_failed,
    cut_off,
    on_battery,
    notifier_fails,
    links_taken_back,
    fence_limit,
    count_
};

// `about`: the name of the package, node, event source or notifier.
[[nodiscard]] std::string subject_of(alarm_kind kind, const std::string& about = {});

// All alarm subjects of a package or a node. Nobody would clear these alarms once it is out of the configuration.
[[nodiscard]] std::vector<std::string> subjects_of_package(const std::string& name);
[[nodiscard]] std::vector<std::string> subjects_of_node(const std::string& name);

// The alarm is of a kind that is good to know, but nothing has to be done about it at once.
[[nodiscard]] bool is_only_warning(const std::string& subject);

}  // namespace mainstay::cluster
