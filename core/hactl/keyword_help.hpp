// Turns the rows of the configuration's keywords into `hactl help KEYWORD`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace mainstay::hactl {

// Returns paragraphs that are not folded yet, or none if there is no such keyword. The case of `word` does not matter,
// as in the files. A word that both the cluster and a package have is explained twice.
[[nodiscard]] std::vector<std::string> keyword_help(std::string_view word);

// Returns each keyword once. Of `pev_*` it returns the beginning.
[[nodiscard]] std::vector<std::string_view> keyword_names();

// Keywords are compared in lower case.
[[nodiscard]] std::string keyword_spelling(std::string_view word);

}  // namespace mainstay::hactl
