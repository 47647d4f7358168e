// How the daemon writes a line of its own log.
#pragma once

#include <string>

namespace mainstay::runtime {

// Writes one line to standard error. The guard copies it to the daemon's log.
void log_line(const std::string& severity, const std::string& text);

}  // namespace mainstay::runtime
