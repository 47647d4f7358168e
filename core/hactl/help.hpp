// Turns the table of commands into help in a terminal, the manual page, and shell completions.
#pragma once

#include <string>
#include <vector>

#include "hactl/command.hpp"

namespace mainstay::hactl {

// Returns the help of one command, of a noun with its verbs, of a keyword of the configuration, or of all commands if
// `words` is empty. A command wins over a keyword of the same name. Lines are folded at 80 columns.
[[nodiscard]] std::string help_text(const std::vector<std::string>& words);
// Returns the complaint if `word` is neither a command nor a keyword, with the nearest of them. Otherwise it is empty.
[[nodiscard]] std::string no_help_about(const std::string& word);

// hactl(8), for `man`.
[[nodiscard]] std::string manual_page();

// Returns the words that fit an argument as the table of commands names it: PACKAGE, [NODE] or EVENT.
[[nodiscard]] std::vector<std::string> words_for_argument(const surroundings& around, std::string_view argument);

// Returns the completions of the last word, which may be empty. It asks the daemon for the names of packages and nodes.
[[nodiscard]] std::vector<std::string> completions(const surroundings& around, const std::vector<std::string>& words);

}  // namespace mainstay::hactl
