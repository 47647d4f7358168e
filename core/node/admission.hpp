// Keeps entries small enough for the log. A command of an administrator that is too large is refused before it is sent.
// The words of scripts and plugins are cut to the length that the history keeps.
#pragma once

#include <string>

#include "cluster/log/commands.hpp"

namespace mainstay::node {

// Why the command is too large, with the number; empty = it is not.
[[nodiscard]] std::string against_size(const cluster::command_body& asked);
void cut_to_size(std::string& text);
// Cuts every text of a command, except configurations and plans, which have their own limits.
void cut_to_size(cluster::command_body& body);

}  // namespace mainstay::node
