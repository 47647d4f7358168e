// Inside of translate(): the lines of one cluster or one package, and the steps that go over them.
#pragma once

#include <algorithm>

#include "model/serviceguard/translate.hpp"

namespace mainstay::serviceguard {

using chapter_lines = std::span<translated_line>;

[[nodiscard]] inline std::string value_of(const translated_line& line) { return whole_value(line.from.rest); }
// Null if the chapter has no such line.
[[nodiscard]] translated_line* find_line(chapter_lines lines, std::string_view keyword);

// Adds a line that is read in the place of `line`.
void also_read(translated_line& line, std::string keyword, std::string rest);
void read_as(translated_line& line, std::string keyword, std::string rest, std::string why);
// The line has no effect. The second function also warns of that.
void pass_over(translated_line& line, std::string why);
void warn_of(translated_line& line, std::string why, std::vector<std::string> advice = {});
void refuse(translated_line& line, std::string why, std::vector<std::string> advice = {});

// Keywords that need no more than a row in foreign_keywords.cpp.
void judge_foreign_keywords(chapter_lines lines, bool of_package);
void translate_cluster(chapter_lines lines, std::span<const ip_subnet> here);
void translate_package(chapter_lines lines);
// module_name, operation_sequence, and the attributes of toolkits.
void translate_modules(chapter_lines lines);

}  // namespace mainstay::serviceguard
