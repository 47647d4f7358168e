// A node that rejoins may run all packages again (SG 5.3). But a boot repairs no broken file. So a warning remembers a
// start that has failed there, until the package has run there or an administrator has enabled it.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// Enables the node for all packages.
void enable_rejoined_node(state& current, node_id node);
// A node that stops enables a package whose start has just failed there. But the stop need not have been the cause.
void keep_failed_start_over_stop(state& current, const std::string& instance, node_id node);

[[nodiscard]] bool has_failed_start(const state& current, const std::string& instance, node_id node);
void forget_failed_start(state& current, const std::string& instance, node_id node);
// After a new configuration: forgets the packages that are gone, and the nodes that have left their lists.
void prune_failed_starts(state& current);

}  // namespace mainstay::cluster
