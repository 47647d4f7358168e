// Turns the canonical text of one chapter (written.hpp) into a text for people. Not for other folders.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace mainstay {

enum class leave_out { defaults_and_subnets, defaults, nothing };

// The lines of `canonical`, with the spelling and the comments that `former` has for them. A line that `former` lacks
// may be left out. That can change the meaning, so the caller has to compare it.
[[nodiscard]] std::string reworded(const std::string& canonical, const std::string& former, leave_out what);

// Splits the text into lines. Each keeps its line end, if it has one.
[[nodiscard]] std::vector<std::string_view> whole_lines(std::string_view text);

}  // namespace mainstay
