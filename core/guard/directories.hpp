// Creates the directories for logs, locks and sockets, which must exist before anything else.
#pragma once

#include <sys/types.h>

#include <string>

namespace mainstay::guard {

// Creates the directory with `mode`, and its parents with 0755. Returns false on failure; errno says why.
[[nodiscard]] bool make_directories(const std::string& path, mode_t mode = 0755);

// Scripts may print secrets, and a script that makes its log itself lets all users read it.
inline constexpr mode_t log_directory_mode = 0750;
// Users reach users.sock by its name. One who could list the directory could hold its lock, and make the guard wait.
inline constexpr mode_t run_directory_mode = 0711;

}  // namespace mainstay::guard
