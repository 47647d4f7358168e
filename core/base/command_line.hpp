// Finds the files that a /bin/sh command line runs with the caller's rights, as far as the line itself shows them.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace mainstay {

// All paths are absolute.
struct files_run {
    std::string program;  // of the first command, after `exec`, `env`, `nice` and the like; or empty
    std::string script;   // set if that program is a shell or another interpreter
    // Programs and scripts of the other commands, and the places that code is loaded from (PATH=, /opt/app/$NAME).
    std::vector<std::string> more;
    std::vector<std::string> names;        // of programs that are looked up in PATH
    std::vector<std::string> directories;  // in which the commands may run, each with a slash at its end
};

// The arguments of other programs are not examined. So a program that `runuser` starts is not listed.
// The line begins in one of `directories`, or in /.
[[nodiscard]] files_run files_run_by(const std::string& command, const std::vector<std::string>& directories = {});

// True if these words begin with setpriv, su, runuser or sudo, and surely name a user other than root. These programs
// do nothing with their other arguments while they are root.
[[nodiscard]] bool gives_up_root(std::span<const std::string> words);

// The words of a line without quotes, signs and directories: "/bin/su --user=a" gives su, --user and a.
[[nodiscard]] std::vector<std::string> bare_words_of(const std::string& command);

// A member of such a group can read or change what is root's, or reach the devices of the cluster.
[[nodiscard]] bool is_group_with_power(const std::string& name);

// True if a setpriv in the line changes the user, but leaves its program in the group root.
[[nodiscard]] bool keeps_group_root(const std::string& command);

// True if the line is one program with its arguments, perhaps behind `nice`, `timeout` or the like. Any other line is
// code, and nobody can tell from its text which files it uses.
[[nodiscard]] bool is_plain_command(const std::string& line);

// How each warning of such a line ends.
inline constexpr std::string_view not_plain_text = "is more than a program with its arguments";

}  // namespace mainstay
