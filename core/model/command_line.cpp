#include "model/command_line.hpp"

#include <algorithm>
#include <array>

#include "model/lexer.hpp"

namespace mainstay {

namespace {

std::string if_plain_path(const std::string& word) {
    return word.starts_with('/') && word.find_first_of("$`*?[;&|<>()") == std::string::npos ? word : "";
}

bool is_interpreter(const std::string& word) {
    constexpr std::array<std::string_view, 10> names{"sh",     "bash", "dash", "ksh",  "zsh",
                                                     "python", "perl", "ruby", "node", "php"};
    auto name = word.substr(word.rfind('/') + 1);
    name.erase(name.find_last_not_of("0123456789.") + 1);
    return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace

files_run files_run_by(const std::string& command) {
    auto words = split_words(command).value_or(std::vector<std::string>());
    auto first = std::find_if(words.begin(), words.end(), [](const auto& word) {
        bool assigns = word.find('=') < word.find('/') && word.find_first_of("\"'`(") == std::string::npos;
        return !assigns && word != "exec" && word != "env" && word != "/usr/bin/env";
    });
    if (first == words.end()) return {};
    auto next = std::find_if(first + 1, words.end(), [](const auto& word) { return !word.starts_with('-'); });
    if (!is_interpreter(*first) || next == words.end()) return {if_plain_path(*first), {}};
    // Behind -c stands another command line.
    return {if_plain_path(*first),
            if_plain_path(next->substr(0, (next - 1)->ends_with('c') ? next->find(' ') : next->size()))};
}

}  // namespace mainstay
