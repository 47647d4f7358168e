// Cuts a /bin/sh command line into commands and words.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace mainstay {

struct simple_command {
    // Without quotes. A file that the command reads with < is its last word, because a shell would run it.
    std::vector<std::string> words;
    std::vector<std::string> redirected;  // the files that the shell itself opens
    bool computes_words = false;          // by a pattern, a ~, or an expression such as ${NAME%x}
};

// A command inside of a word, $(COMMAND), becomes `eval COMMAND`, and leaves a $ in that word.
[[nodiscard]] std::vector<simple_command> simple_commands_of(std::string_view line);

using shell_variables = std::vector<std::pair<std::string, std::string>>;

// Replaces $NAME and ${NAME}. The last value of a name counts. A variable stays if the line sets it itself, or if its
// value would be taken for the shell's syntax.
[[nodiscard]] std::string with_variables(std::string line, const shell_variables& variables);

// Returns text that the shell reads as this one word.
[[nodiscard]] std::string as_shell_word(std::string_view word);

}  // namespace mainstay
