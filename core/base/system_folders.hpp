// The directories in which the system keeps its programs.
#pragma once

#include <set>
#include <string>

namespace mainstay {

[[nodiscard]] inline std::set<std::string> system_folders() {
    return {"/bin", "/sbin", "/usr/bin", "/usr/sbin", "/usr/local/bin", "/usr/local/sbin"};
}

}  // namespace mainstay
