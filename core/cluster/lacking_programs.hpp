// What the nodes have reported about the programs that they would need.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// A start is still tried there, because the report may be a minute old. But nobody should count on it.
[[nodiscard]] inline bool lacks_program(const state& current, const std::string& instance, node_id node) {
    return current.alarms.contains(package_of(instance) + ' ' + program_event + ' ' + current.node_name(node));
}

}  // namespace mainstay::cluster
