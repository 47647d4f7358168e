// Remembers the settings with which a fencing device was wrong about a node, after they have been corrected or removed.
// An old file may bring them back. The records stand among the alarms, because snapshots have no other room for them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

using settings = std::map<std::string, std::string>;

// The two differ at most by their names, accounts and time limits.
[[nodiscard]] bool select_alike(const stonith_device& one, const stonith_device& other, const std::string& node);
// The parameters that may decide which machine is switched off in the name of that node.
[[nodiscard]] settings selecting_settings(const stonith_device& device, const std::string& node);
// A hash of those parameters and the plugin. Two devices with the same aim switch the same machine.
[[nodiscard]] std::uint64_t aim_of(const stonith_device& device, const std::string& node);
// `wanted` has a device of that name with the same aim.
[[nodiscard]] bool keeps_its_aim(const cluster_config& wanted, const stonith_device& device, const std::string& node);

void remember_wrong_settings(state& now, const stonith_device& device, const std::string& node);
// The device has switched that very node off with them.
void forget_wrong_settings(state& now, const stonith_device& device, const std::string& node);
// The device was wrong with these settings, and the configuration in force does not have them.
[[nodiscard]] bool brings_wrong_settings_back(const state& now, const stonith_device& wanted, const std::string& node);

// This text changes with any parameter or time limit, because each of them may be the repair after a failed test.
[[nodiscard]] std::string record_of_failed_test(const stonith_device& device, const std::string& node);
// The device did not switch that node off in its test, and is now changed or removed.
void remember_failed_test(state& now, const stonith_device& device, const std::string& node, wall_time when);
// The time of such a test with the same settings, under any name of the device. The record is removed.
[[nodiscard]] std::optional<wall_time> take_failed_test(state& now, const stonith_device& device,
                                                        const std::string& node);

// This entry of state::alarms is such a record. It is not shown as an alarm.
[[nodiscard]] bool is_record_of_settings(const std::string& subject);

}  // namespace mainstay::cluster
