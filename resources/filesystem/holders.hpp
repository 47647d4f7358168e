// Processes that keep a directory busy: open files, working and root directories, programs and
// libraries below it.
#pragma once

#include <string>
#include <vector>

#include "common/processes.hpp"

namespace mainstay::filesystem {

[[nodiscard]] std::vector<kit::process> holders_of(const std::string& directory);

// Returns the processes that would keep using files that a mount hides. An empty directory has none. Otherwise any
// user, or a shell that root has left there, could keep a package from starting.
[[nodiscard]] std::vector<kit::process> hidden_by_mount(const std::string& directory);

// True for /proc/PID of a container. Its paths are its own, even when they read like ours, so it is never a holder.
[[nodiscard]] bool lives_elsewhere(const std::string& process);

}  // namespace mainstay::filesystem
