// A restart in one package may end the services and resources of the packages that need it. That is no fault of theirs.
#pragma once

#include <map>
#include <string>

#include "node/packages/runner.hpp"

namespace mainstay::node {

// Tells each runner whether a package that it needs on this node, directly or not, restarts a part or may do so.
// Of a restart on another node it learns from the log.
void tell_repairs(std::map<std::string, runner>& runners, const configuration& config, const std::string& own_node,
                  time_point at);

}  // namespace mainstay::node
