#include "hactl/serviceguard/command_line.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace mainstay::hactl::cm {

namespace {

bool is_level(const std::string& word) { return word == "0" || word == "1" || word == "2"; }

result<void> add_value(command_line& line, const option& known, const std::string& value) {
    auto& values = line.options[known.letter];
    if (value.empty()) return fail(fmt::format("option -{} needs a value", known.letter));
    if (known.what != option::takes::values && !values.empty())
        return fail(fmt::format("option -{} may be given only once", known.letter));
    if (!known.choices.empty() && fmt::format(" {} ", known.choices).find(' ' + value + ' ') == std::string::npos)
        return fail(fmt::format("-{} {} is not supported; expected one of: {}{}{}", known.letter, value, known.choices,
                                known.why_not.empty() ? "" : ". ", known.why_not));
    values.push_back(value);
    return {};
}

// Reads the letters of arguments[at]. `at` moves on if the last of them takes the next argument.
result<void> read_letters(const syntax& rules, const std::vector<std::string>& arguments, std::size_t& at,
                          command_line& line) {
    const auto& word = arguments[at];
    for (std::size_t i = 1; i < word.size(); ++i) {
        auto known = std::find_if(rules.options.begin(), rules.options.end(),
                                  [letter = word[i]](const option& item) { return item.letter == letter; });
        if (known == rules.options.end()) return fail(fmt::format("illegal option -- {}", word[i]));
        if (known->what == option::takes::refused)
            return fail(fmt::format("option -{} is not supported. {}", word[i], known->why_not));
        if (known->what == option::takes::nothing) {
            line.options.try_emplace(word[i]);
            continue;
        }
        bool joined = i + 1 < word.size();
        auto value = joined ? word.substr(i + 1) : at + 1 < arguments.size() ? arguments[at + 1] : std::string();
        if (known->what == option::takes::level && !is_level(value)) {
            line.options[word[i]] = {"2"};
            continue;
        }
        if (!joined) ++at;
        return add_value(line, *known, value);
    }
    return {};
}

}  // namespace

std::vector<std::string> command_line::values(char letter) const {
    return has(letter) ? options.at(letter) : std::vector<std::string>();
}

std::string command_line::value(char letter, std::string_view otherwise) const {
    auto all = values(letter);
    return all.empty() ? std::string(otherwise) : all.front();
}

result<command_line> read_command_line(const syntax& rules, const std::vector<std::string>& arguments) {
    command_line line;
    bool only_words = false;
    for (std::size_t at = 0; at < arguments.size(); ++at) {
        const auto& word = arguments[at];
        if (only_words || word.size() < 2 || word.front() != '-') {
            line.words.push_back(word);
        } else if (word == "--") {
            only_words = true;
        } else if (auto letters = read_letters(rules, arguments, at, line); !letters) {
            return std::unexpected(letters.error());
        }
    }
    for (std::size_t at = 0; at + 1 < rules.apart.size(); at += 3)
        if (line.has(rules.apart[at]) && line.has(rules.apart[at + 1]))
            return fail(fmt::format("options -{} and -{} exclude each other", rules.apart[at], rules.apart[at + 1]));
    if (line.words.size() < rules.words_min) return fail("a name is missing");
    if (line.words.size() > rules.words_max) return fail("'" + line.words[rules.words_max] + "' was not expected");
    return line;
}

}  // namespace mainstay::hactl::cm
