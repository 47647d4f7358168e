// Says what a fence shows of its device: that it switches the right machine, or another one.
// A fence test is `hactl node fence` of a node that is up. If the node that asks the device goes down instead, the
// device has probably switched the wrong machine. Any further fence by it would hit another healthy one.
#pragma once

#include <string>
#include <vector>

#include "cluster/log/commands.hpp"
#include "cluster/state.hpp"
#include "model/problem.hpp"

namespace mainstay::cluster {

// The node that the present life of `executor` is to switch off in a fence test; or none.
[[nodiscard]] node_id fence_test_of(const state& now, node_id executor);

// Without --device another device may do the work, and the machine is switched off for nothing.
[[nodiscard]] std::string command_to_test(const state& now, const std::string& device, const std::string& node);

// `hactl node fence --device`. The device is written after the actor of the command, because every version keeps that
// text for the node that fences. An older version ignores it there, and uses the devices in their order.
[[nodiscard]] std::string actor_with_device(const std::string& actor, const std::string& device);
// Empty if the request was not made with --device.
[[nodiscard]] std::string device_asked_for(const fence_request& request);
// The last fence of the target was asked for with --device, and did not use this device.
[[nodiscard]] bool was_test_of_another(const state& now, const std::string& device, node_id target);
// The fencing levels of the target; or only the level of the device that an administrator has asked for.
[[nodiscard]] std::vector<std::vector<const stonith_device*>> levels_to_use(const state& now, node_id target);

// The reason of a request that an administrator has asked for. It records whether the request is a test.
[[nodiscard]] std::string reason_of_asked_fence(const std::string& asker, bool tests);
// An administrator has asked for the fence of a node that was silent already, or being stopped. So its silence says
// nothing.
[[nodiscard]] bool is_blind(const fence_request& request);
[[nodiscard]] bool is_test(const fence_request& request);
// In the detail of a result that confirms a fence, these words stand before those of the devices that have failed.
inline constexpr const char* failed_before = "before, ";

// The last fence of this node has failed, but the node that tried can't reach the devices anyway, and has said so. So
// the failure says nothing about a fence by another node.
[[nodiscard]] bool failed_by_executor(const state& now, node_id target);

// In a test the device took the command and was not seen to switch this node off, and it has not done so since. Such a
// device may still answer every status request.
[[nodiscard]] bool has_failed_its_test(const state& now, const std::string& device, node_id target);
[[nodiscard]] std::string failed_test_alarm(const std::string& device, const std::string& node);
[[nodiscard]] std::string failed_test_text(const std::string& device, const std::string& node);
// This event tells of a failed test that the result of the fence does not show. It is only a warning, because an
// earlier build would keep the alarm of an unknown event for ever.
inline constexpr const char* failed_test_event = "fence_test_failed";
[[nodiscard]] cluster_event failed_test_report(node_id self, const std::string& device, const std::string& node,
                                               const std::string& said);
// The state holds only the last fence of a node. Call this before that is replaced: its failure becomes an alarm.
void keep_failed_tests(state& now, node_id target);
// Call this when the last fence has switched the node off.
void end_failed_tests(state& now, node_id target);

// What a test shows must be about the settings that are in force when it ends. Empty = no such device is changed.
// The node that takes the request asks this. The log does not, because earlier builds would accept the entry.
[[nodiscard]] std::string against_change_in_test(const state& now, const cluster_config& wanted);
// If the fence is still open, this notes that the device has been changed.
void outdate(fence_state& fence, const std::string& device);
// The result of an open fence must not count for new settings. So it names no device if one of its devices was changed.
[[nodiscard]] fence_result without_changed_devices(const fence_state& fence, fence_result result);

// The last fence of this node was the test of the returned device, but another one has confirmed it, to break a tie.
// Nobody knows which of them has switched the machine, so it verifies neither. Else this returns empty.
[[nodiscard]] std::string overtaken_device(const state& now, node_id target);
[[nodiscard]] std::string overtaken_text(const state& now, node_id target);
// It has failed its test, or was overtaken in it. The fold must not ask this, because former versions don't.
[[nodiscard]] bool needs_another_test(const state& now, const std::string& device, node_id target);

// The last fence of this node has shown that the device switches this very machine.
[[nodiscard]] bool has_hit(const state& now, node_id target);

// A node that would get the address or outlet by which another node was seen to be switched off.
struct swapped_target {
    std::string device;
    std::string node;
    source_position where;
    std::string text;
};
[[nodiscard]] std::vector<swapped_target> swapped_targets(const state& now, const cluster_config& wanted);
[[nodiscard]] problems against_swapped_targets(const state& now, const cluster_config& wanted);
// Refuses the fence of a node that is up, if its settings were seen to switch off a node that runs packages now,
// or the other way round.
[[nodiscard]] std::string against_swapped_test(const state& now, const std::string& node);

// If two fenced nodes are off together, both boot although their addresses or outlets may be swapped. So these fences
// are no evidence for has_hit(), unless they were tests.
void doubt_fences_side_by_side(state& now, node_id booting);
// Under `fence_action off` somebody has switched the machines on by hand. Call this when that setting ends, so that
// those boots do not begin to count.
void doubt_fences_that_left_off(state& now);
// A node that has reset itself boots anyway, so its boot does not verify the device.
void doubt_fence_after_reset(state& now, node_id booted);

// The alarms for a node that has noticed a sign of its own life after its power-off was confirmed: its machine has not
// booted, or has reset itself later. Both are empty if there is no such sign.
[[nodiscard]] std::vector<cluster_event> alarms_without_boot(const state& now, node_id self);
// Both times are by the node's own clock. It has joined shortly before `present`.
[[nodiscard]] std::vector<cluster_event> alarms_after_reset(const state& now, node_id self, wall_time reset,
                                                            wall_time present);
// A detail of that alarm: no difference of the clocks explains it. So the device is not used any more.
inline constexpr const char* sure_after_reset = "sure";

[[nodiscard]] cluster_event active_twice(const state& now, node_id self, const std::string& package);

// The node has said that it still ran after its last fence.
[[nodiscard]] bool ran_on(const state& now, node_id target);

[[nodiscard]] std::string failed_fence_test_text(const state& now, node_id executor, node_id target);

// `executor` is lost, or has booted: its test has failed, and the devices are not trusted until the next one.
void fail_fence_test_of(state& now, node_id executor, wall_time when);

}  // namespace mainstay::cluster
