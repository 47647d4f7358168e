// What a node hands in for the log fits there: too large a command of an administrator is refused before anything of it
// is on its way, and what scripts and plugins say is cut to what history keeps.
#pragma once

#include <string>

#include "cluster/log/commands.hpp"

namespace mainstay::node {

// Why the command is too large, with the number; empty = it is not.
[[nodiscard]] std::string against_size(const cluster::command_body& asked);
void cut_to_size(std::string& text);
// Every text of a command, but those that have limits of their own: configurations and plans.
void cut_to_size(cluster::command_body& body);

}  // namespace mainstay::node
