// Turns the table of commands into help in a terminal, the manual page, and shell completions.
#pragma once

#include <string>
#include <vector>

#include "hactl/command.hpp"

namespace mainstay::hactl {

// Returns the help of one command, of a noun with its verbs, or of all commands if `words` is empty. Lines are folded
// at 80 columns.
[[nodiscard]] std::string help_text(const std::vector<std::string>& words);

// hactl(8), for `man`.
[[nodiscard]] std::string manual_page();

// Returns the completions of the last word, which may be empty. It asks the daemon for the names of packages and nodes.
[[nodiscard]] std::vector<std::string> completions(const surroundings& around, const std::vector<std::string>& words);

}  // namespace mainstay::hactl
