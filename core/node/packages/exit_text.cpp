#include "node/packages/exit_text.hpp"

#include <algorithm>
#include <array>

#include "base/unseen_end.hpp"
#include "model/secrets.hpp"
#include "model/syntax/reword.hpp"

namespace mainstay::node {
namespace {

bool is_complaint(std::string line) {
    for (char& c : line)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    constexpr std::array words{"error",  "fatal",  "failed",    "cannot",  "can't",          "could not",
                               "unable", "denied", "not found", "no such", "does not exist", "already in use"};
    return std::any_of(words.begin(), words.end(), [&line](auto word) { return line.contains(word); });
}

// The guard keeps only the end of an output, so a line may also begin in the middle of a UTF-8 character.
std::string whole_characters(std::string_view line, std::size_t bytes_max) {
    auto is_inside = [&line](std::size_t at) { return at < line.size() && (line[at] & 0xc0) == 0x80; };
    for (int i = 0; i < 3 && is_inside(0); ++i) line.remove_prefix(1);
    for (int i = 0; i < 3 && is_inside(bytes_max); ++i) --bytes_max;
    return std::string(line.substr(0, bytes_max));
}

}  // namespace

std::string last_line(const std::string& text) {
    constexpr std::size_t shown_max = 160;
    std::string last;
    for (auto rest = text;;) {
        auto end = rest.find_last_not_of("\n\r ");
        if (end == std::string::npos) return last;
        auto begin = rest.find_last_of('\n', end);
        auto from = begin == std::string::npos ? 0 : begin + 1;
        auto line = whole_characters(std::string_view(rest).substr(from, end - from + 1), shown_max);
        // "Try 'sleep --help' for more information." comes after what was wrong.
        if (!line.starts_with("Try ") || !line.contains("--help")) return line;
        if (last.empty()) last = line;
        rest.resize(from);
    }
}

std::string lines_that_say_why(const std::string& text) {
    constexpr std::size_t lines_max = 3;
    std::vector<std::string> lines;
    for (auto whole : whole_lines(text)) {
        auto line = last_line(std::string(whole));
        line.erase(0, line.find_first_not_of(" \t"));
        if (!line.empty() && !line.starts_with('#'))
            lines.push_back(std::move(line));  // a frame says only that it failed
    }
    auto first = std::find_if(lines.begin(), lines.end(), is_complaint);
    if (first == lines.end()) return last_line(text);
    std::vector<std::string> chosen;
    // A control script only names its step. The program that failed has said why in the line before.
    auto is_of_a_program = [](const std::string& line) { return line.substr(0, line.find(' ')).ends_with(':'); };
    if (first != lines.begin() && first->starts_with("ERROR:  ") &&
        (first->starts_with("ERROR:  Function") || is_of_a_program(first[-1])))
        chosen.push_back(first[-1]);
    std::copy_if(first, lines.end(), std::back_inserter(chosen), is_complaint);
    chosen.resize(std::min(chosen.size(), lines_max));
    if (chosen.size() < lines_max && chosen.back() != lines.back() && last_line(text).ends_with(lines.back()))
        chosen.push_back(lines.back());
    std::string out;
    for (const auto& line : chosen) out += (out.empty() ? "" : " | ") + line;
    return out;
}

std::string how_it_ended(const process_exited& item) {
    if (item.code == unseen_end) return "ended while nobody watched it";
    if (item.code == unseen_exit_code && !item.timed_out && item.tail.contains(nobody_saw_the_end))
        return "ended with an exit code that nobody saw";
    std::string text = item.timed_out  ? "did not end in time"
                       : item.code < 0 ? "killed by signal " + std::to_string(-item.code)
                                       : "exit " + std::to_string(item.code);
    auto said = item.code > 0 && !item.timed_out ? lines_that_say_why(item.tail) : last_line(item.tail);
    return said.empty() ? text : text + before_output + said;
}

std::string words_of(const std::string& part, const std::string& said) {
    return said.empty() ? part : part + ": " + said;
}

std::string how_it_ended(const plugin_answer& item) {
    std::string text = to_string(item.outcome);
    if (item.text.contains(before_output)) return words_of(text, last_line(item.text));
    return item.text.empty() ? text : text + before_output + last_line(item.text);
}

}  // namespace mainstay::node
