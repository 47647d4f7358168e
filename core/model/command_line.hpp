// Which files a command line for /bin/sh runs, as far as that is plain to see.
#pragma once

#include <string>

namespace mainstay {

// Absolute paths, or empty.
struct files_run {
    std::string program;
    std::string script;  // if the program is a shell or another interpreter
};

// Looks at the first command only, behind `exec`, `env` and assignments of variables.
[[nodiscard]] files_run files_run_by(const std::string& command);

}  // namespace mainstay
