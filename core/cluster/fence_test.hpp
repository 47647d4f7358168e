// A fence test is `hactl node fence` of a node that is up. If the node that asks the device goes down instead, the
// device has probably switched the wrong machine. Any further fence by it would hit another healthy one.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// The node that the present life of `executor` is to switch off in a fence test; or none.
[[nodiscard]] node_id fence_test_of(const state& now, node_id executor);

// The node has said that it still ran after its last fence.
[[nodiscard]] bool ran_on(const state& now, node_id target);

[[nodiscard]] std::string failed_fence_test_text(const state& now, node_id executor, node_id target);

// `executor` is lost, or has booted: its test has failed, and the devices are not trusted until the next one.
void fail_fence_test_of(state& now, node_id executor, wall_time when);

}  // namespace mainstay::cluster
