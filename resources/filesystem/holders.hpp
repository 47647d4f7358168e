// Processes that keep a directory busy: open files, working and root directories, programs and
// libraries below it.
#pragma once

#include <string>
#include <vector>

#include "common/processes.hpp"

namespace mainstay::filesystem {

[[nodiscard]] std::vector<kit::process> holders_of(const std::string& directory);

// Those who would go on with files that nobody sees any more. A user who only stands in an empty directory is left out:
// else any user could keep a package from starting.
[[nodiscard]] std::vector<kit::process> hidden_by_mount(const std::string& directory);

}  // namespace mainstay::filesystem
