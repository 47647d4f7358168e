// Can a user become root through a path that a command names, or through the commands of a unit?
#pragma once

#include <string>
#include <vector>

#include "model/rules/programs.hpp"

namespace mainstay {

// In the answer to these questions, `writer` says why a start would be refused, and `digest` says what is only in
// doubt. A node of an earlier version leaves both empty.
inline constexpr std::string_view named_prefix = "named:";        // before a path, or the name of a program
inline constexpr std::string_view commands_prefix = "commands:";  // before a unit
inline constexpr std::string_view machine_question = "machine:";  // Mainstay's own directories, and root's PATH
// No node is asked for this one. It stands for a line that is no plain command.
inline constexpr std::string_view line_of_code = "named:";

[[nodiscard]] inline bool is_about_root_commands(std::string_view path) {
    return path.starts_with(named_prefix) || path.starts_with(commands_prefix) || path == machine_question;
}

// Returns a command of a service with the package's variables in their places.
[[nodiscard]] std::string as_it_runs(const package_config& package, const std::string& command);

// Returns the warnings that the words of a command deserve, whatever files the nodes have.
[[nodiscard]] std::vector<std::string> slips_in_command(const std::string& command, bool by_root);

// Returns an error for each new service that starts a unit or a container and never stops it.
[[nodiscard]] problems against_unit_starts(const configuration& in_force, const configuration& wanted);

// True if the line calls setpriv, su or runuser with the name of a user.
[[nodiscard]] bool needs_root_to_change_user(const std::string& command);

// Adds these questions to the result of programs_of(), and those for the lacks of units.
void add_further_questions(const configuration& config, std::vector<named_program>& programs);

void judge_root_commands(const named_program& item, const program_looks& looks, problems& found);

}  // namespace mainstay
