// A command line as Serviceguard's commands read it: letters that may be joined (`-vp web`, `-fline`), and words.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace mainstay::hactl::cm {

struct option {
    enum class takes {
        nothing,
        value,    // once
        values,   // the option may repeat
        level,    // 0, 1 or 2 may follow; without a number it is 2
        refused,  // Serviceguard has it, and we can't honour it
    };
    char letter;
    takes what = takes::nothing;
    std::string_view choices = {};  // the values that we honour, separated by blanks; empty = any
    std::string_view why_not = {};  // why the option, or another value, is refused
};

struct syntax {
    std::string_view usage;
    std::vector<option> options;
    std::size_t words_min = 0;
    std::size_t words_max = 0;
    std::string_view apart = {};  // pairs of letters that exclude each other: "df dt"
};

struct command_line {
    std::map<char, std::vector<std::string>> options;
    std::vector<std::string> words;

    [[nodiscard]] bool has(char letter) const { return options.contains(letter); }
    [[nodiscard]] std::vector<std::string> values(char letter) const;
    [[nodiscard]] std::string value(char letter, std::string_view otherwise = {}) const;
};

[[nodiscard]] result<command_line> read_command_line(const syntax& rules, const std::vector<std::string>& arguments);

}  // namespace mainstay::hactl::cm
