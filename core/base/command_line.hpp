// Which files a command line for /bin/sh runs with the rights of its caller, as far as the line itself shows that.
#pragma once

#include <string>
#include <vector>

namespace mainstay {

// All paths are absolute.
struct files_run {
    std::string program;  // of the first command, behind `exec`, `env`, `nice` and the like; or empty
    std::string script;   // if that program is a shell or another interpreter; or empty
    // Programs and scripts of the other commands, and the places that code is loaded from (PATH=, /opt/app/$NAME).
    std::vector<std::string> more;
    std::vector<std::string> names;  // of programs that are looked up in PATH
};

// The arguments of any other program are its own affair. So what `runuser` starts is not named.
[[nodiscard]] files_run files_run_by(const std::string& command);

}  // namespace mainstay
