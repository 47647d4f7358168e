#include "node/packages/exit_text.hpp"

#include <algorithm>

namespace mainstay::node {

std::string last_line(const std::string& text) {
    constexpr std::size_t shown_max = 160;
    std::string last;
    for (auto rest = text;;) {
        auto end = rest.find_last_not_of("\n\r ");
        if (end == std::string::npos) return last;
        auto begin = rest.find_last_of('\n', end);
        auto from = begin == std::string::npos ? 0 : begin + 1;
        auto line = rest.substr(from, std::min(end - from + 1, shown_max));
        // "Try 'sleep --help' for more information." comes after what was wrong.
        if (!line.starts_with("Try ") || line.find("--help") == std::string::npos) return line;
        if (last.empty()) last = line;
        rest.resize(from);
    }
}

std::string how_it_ended(const process_exited& item) {
    if (item.code == unseen_end) return "ended while nobody watched it";
    std::string text = item.timed_out  ? "did not end in time"
                       : item.code < 0 ? "killed by signal " + std::to_string(-item.code)
                                       : "exit " + std::to_string(item.code);
    auto said = last_line(item.tail);
    return said.empty() ? text : text + ", said: " + said;
}

std::string words_of(const std::string& part, const std::string& said) {
    return said.empty() ? part : part + ": " + said;
}

std::string how_it_ended(const plugin_answer& item) {
    std::string text = to_string(item.outcome);
    return item.text.empty() ? text : text + ", said: " + last_line(item.text);
}

}  // namespace mainstay::node
