// Makes a foreign text safe for a terminal and for a line of a log.
#pragma once

#include <string>
#include <string_view>

namespace mainstay {

// Returns the length of the UTF-8 sequence at the front of a text that is not empty, or 0 if there is none. Overlong
// forms and surrogates do not count, because two spellings of one name would be two names.
[[nodiscard]] std::size_t utf8_length(std::string_view text);

// Puts blanks in the place of control characters, and of the marks that turn the direction of writing. A byte that is
// not UTF-8 becomes a question mark, because grep would take the whole log for a binary file.
[[nodiscard]] std::string without_controls(std::string text);

}  // namespace mainstay
