// Exit code 2 is a proof in several places: "the node is off", "the package is down", "the server does not run". But
// sh, bash and Python also exit with 2 when they can't go on with a script.
#pragma once

#include <string_view>

namespace mainstay {

[[nodiscard]] inline bool has_syntax_error(std::string_view output) {
    for (const char* words :
         {": Syntax error: ", ": syntax error near ", ": syntax error: unexpected ", ": unexpected EOF while "})
        if (output.contains(words)) return true;
    return false;
}

// True if the output has the words with which they give up. They are known in English only.
[[nodiscard]] inline bool is_broken_script(std::string_view output) {
    for (const char* words :
         {": parameter not set", ": Bad substitution", ": arithmetic expression: ", ": shift: can't shift",
          ": can't open file '", ": 0: cannot open", ": .: cannot open", ": set: Illegal option", ": invalid choice",
          "arguments are required", ": error: unrecognized arguments"})
        if (output.contains(words)) return true;
    return has_syntax_error(output);
}

// dash may also go on after these errors. So they are not for a script whose usual answer is 2, as in a fence.
[[nodiscard]] inline bool may_be_broken_script(std::string_view output) {
    for (const char* words : {": cannot create /", ": cd: can't cd to ", ": bad variable name", ": is read only",
                              ": exit: Illegal number", ": return: Illegal number"})
        if (output.contains(words)) return true;
    return is_broken_script(output);
}

}  // namespace mainstay
