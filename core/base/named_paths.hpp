// Finds the paths that a command line hands to a program of root's, whatever that program does with it.
//
// files_run_by() lists only what it knows to be run, and no list of wrappers and options is ever complete. Here the
// rule is the opposite: a path is left out only behind a change of the user that we know.
#pragma once

#include <set>
#include <string>

namespace mainstay {

// The paths begin with /, with ~USER or with a variable. They may have patterns in them.
[[nodiscard]] std::set<std::string> paths_named_by(const std::string& line);

// The plain words of the same commands. Any of them may be a program that is looked up in PATH, as by `xargs NAME`.
// If the line sets PATH, each word also comes with those directories.
[[nodiscard]] std::set<std::string> names_used_by(const std::string& line);

// True for /etc, /var/lib and the like. Files of users lie somewhere below these on every machine.
[[nodiscard]] bool is_of_the_whole_system(const std::string& directory);

}  // namespace mainstay
