// A restart in one package may end the services and resources of the packages that need it. That is no fault of theirs.
#pragma once

#include <map>
#include <set>
#include <string>

#include "node/packages/runner.hpp"

namespace mainstay::node {

// Tells each runner whether a package that it needs on this node, directly or not, restarts a part or may do so.
// Of a restart on another node it learns from the log.
void tell_repairs(std::map<std::string, runner>& runners, const configuration& config, const std::string& own_node,
                  time_point at);

// The packages that need one of `needed`, while that waits for a slow change or for a restarted service.
[[nodiscard]] std::set<std::string> behind_a_pause(const cluster::state& known, const std::set<std::string>& needed);

}  // namespace mainstay::node
