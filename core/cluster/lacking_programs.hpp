// What the nodes have reported about the programs that they would need.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// The words of the alarm. Empty if the node lacks nothing.
[[nodiscard]] inline std::string lack_text(const state& current, const std::string& instance, node_id node) {
    auto found = current.alarms.find(package_of(instance) + ' ' + program_event + ' ' + current.node_name(node));
    return found == current.alarms.end() ? std::string() : found->second.text;
}

// A start is still tried there, because the report may be a minute old. But nobody should count on it.
[[nodiscard]] inline bool lacks_program(const state& current, const std::string& instance, node_id node) {
    return !lack_text(current, instance, node).empty();
}

}  // namespace mainstay::cluster
