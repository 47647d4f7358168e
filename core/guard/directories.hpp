// Creates the directories for logs, locks and sockets, which must exist before anything else.
#pragma once

#include <string>

namespace mainstay::guard {

// Creates the directory and its parents with mode 0755. Returns false on failure; errno says why.
[[nodiscard]] bool make_directories(const std::string& path);

}  // namespace mainstay::guard
