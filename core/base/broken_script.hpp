// Exit code 2 is a proof in several places: "the node is off", "the package is down", "the server does not run". But
// sh, bash and Python also exit with 2 when they can't go on with a script.
#pragma once

#include <string_view>

namespace mainstay {

[[nodiscard]] inline bool has_syntax_error(std::string_view output) {
    for (const char* words :
         {": Syntax error: ", ": syntax error near ", ": syntax error: unexpected ", ": unexpected EOF while "})
        if (output.find(words) != std::string_view::npos) return true;
    return false;
}

// True if the output has the words with which they give up. They are known in English only.
[[nodiscard]] inline bool is_broken_script(std::string_view output) {
    for (const char* words :
         {": parameter not set", ": Bad substitution", ": arithmetic expression: ", ": shift: can't shift",
          ": can't open file '", ": 0: cannot open", ": .: cannot open", ": set: Illegal option", ": invalid choice",
          "arguments are required", ": error: unrecognized arguments"})
        if (output.find(words) != std::string_view::npos) return true;
    return has_syntax_error(output);
}

}  // namespace mainstay
