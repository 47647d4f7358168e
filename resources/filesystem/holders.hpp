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

}  // namespace mainstay::filesystem
