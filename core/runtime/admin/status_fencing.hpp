// What the status says about fencing: whether it was seen to work, and which device fails for which node.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "node/node.hpp"

namespace mainstay::runtime {

// Of the whole cluster.
[[nodiscard]] nlohmann::ordered_json fencing_status(const node::node& core, time_point now);

// One entry for each device that can fence `target`.
[[nodiscard]] nlohmann::ordered_json devices_status(const node::node& core, node_id target, time_point now);

}  // namespace mainstay::runtime
