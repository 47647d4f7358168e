// Asks each node for what the shell needs before the program of a service can begin: that program in the PATH, and the
// directories of the files that the shell opens.
#pragma once

#include <string>
#include <vector>

#include "model/rules/programs.hpp"

namespace mainstay {

// Before the name of a program, or before an absolute directory. A node that lacks it answers `no_file`. A node of an
// earlier version always answers `missing`.
inline constexpr std::string_view shell_prefix = "shell:";

[[nodiscard]] inline std::string without_shell_prefix(const std::string& path) {
    return path.starts_with(shell_prefix) ? path.substr(shell_prefix.size()) : path;
}

// Returns those names and directories. A line with several commands may test for them or make them, so it has none.
// Only a `cd DIRECTORY &&` may come first.
[[nodiscard]] std::vector<std::string> needs_of_shell(std::string line);

void judge_shell_need(const named_program& item, const program_looks& looks, problems& found);

}  // namespace mainstay
