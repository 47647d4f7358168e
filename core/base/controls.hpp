// Makes a foreign text safe for a terminal and for a line of a log.
#pragma once

#include <string>

namespace mainstay {

// Puts blanks in the place of control characters, and of the marks that turn the direction of writing.
[[nodiscard]] std::string without_controls(std::string text);

}  // namespace mainstay
