// The answer to a command that does not exist.
#pragma once

#include <string>
#include <vector>

namespace mainstay::hactl {

// `words` are as typed. For a command that would only read, it never suggests one that changes something.
[[nodiscard]] std::string no_such_command(const std::vector<std::string>& words);

}  // namespace mainstay::hactl
