#include "base/shell_words.hpp"

#include <algorithm>
#include <cctype>

namespace mainstay {

namespace {

// Returns the place of the ) that closes a $( before `at`, or the end of the line.
std::size_t end_of_substitution(std::string_view line, std::size_t at) {
    std::string awaited = ")";  // the closing marks, the innermost last
    for (; at < line.size(); ++at) {
        const char here = line[at];
        const char inner = awaited.back();
        if (here == inner) {
            awaited.pop_back();
            if (awaited.empty()) return at;
        } else if (inner != '\'' && here == '\\') {
            ++at;
        } else if (here == '(' && (inner == ')' || (inner == '"' && line[at - 1] == '$'))) {
            awaited += ')';
        } else if (inner == ')' && (here == '"' || here == '\'')) {
            awaited += here;
        }
    }
    return line.size();
}

bool is_letter_of_variable(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

// True if `text` begins with a $ that does more than $NAME or ${NAME}.
bool begins_with_expression(std::string_view text) {
    if (!text.starts_with("${")) return text.starts_with("$(");
    const auto* end = std::find_if_not(text.begin() + 2, text.end(), is_letter_of_variable);
    return end == text.end() || *end != '}';
}

class line_cutter {
public:
    std::vector<simple_command> cut(std::string_view line) && {
        for (std::size_t at = 0; at < line.size(); ++at) {
            char here = line[at];
            char next = at + 1 < line.size() ? line[at + 1] : ' ';
            if (quote_ != '\'' && begins_with_expression(line.substr(at))) computes_ = true;
            if (quote_ != '\'' && here == '\\') {
                word_ += next;
                ++at;
            } else if (quote_ != '\'' && (here == '`' || (here == '$' && next == '('))) {
                // A command inside of a word counts as one of its own, and the word is not known.
                auto begin = at + (here == '`' ? 1 : 2);
                at = here == '`' ? std::min(line.find('`', begin), line.size()) : end_of_substitution(line, begin);
                const auto inside = line.substr(begin, at - begin);
                bool is_arithmetic =
                    inside.starts_with('(') && inside.ends_with(')') && !inside.contains("$(") && !inside.contains('`');
                if (here == '`' || !is_arithmetic) commands_.push_back({{"eval", std::string(inside)}, {}});
                word_ += '$';
            } else if (quote_ == 0 ? here == '"' || here == '\'' : here == quote_) {
                quote_ = quote_ == 0 ? here : '\0';
            } else if (quote_ != 0) {
                word_ += here;
            } else {
                take_unquoted(here);
            }
        }
        take_unquoted(';');
        return std::move(commands_);
    }

private:
    void take_unquoted(char here) {
        const bool is_pattern = here == '*' || here == '?' || (here == ']' && !word_.empty());
        if ((is_pattern || here == '~') && !word_.starts_with("http")) computes_ = true;
        if (std::string_view(" \t<>;&|()\n").find(here) == std::string::npos) return void(word_ += here);
        bool redirects = here == '<' || here == '>';
        if (redirects && word_.find_first_not_of("0123456789") == std::string::npos) word_.clear();
        if (!word_.empty()) take_word();
        if (here == '&' && redirection_ != 0) takes_descriptor_ = true;
        if (here == '(') redirection_ = 0;  // <(COMMAND)
        if (redirects && redirection_ != '>') redirection_ = here;
        if (redirects || here == ' ' || here == '\t' || redirection_ != 0) return;
        if (!words_.empty()) words_.insert(words_.end(), inputs_.begin(), inputs_.end());
        inputs_.clear();
        if (!words_.empty() || !redirected_.empty())
            commands_.push_back(
                {std::exchange(words_, {}), std::exchange(redirected_, {}), std::exchange(computes_, false)});
    }

    void take_word() {
        bool is_descriptor = std::exchange(takes_descriptor_, false) && redirection_ != 0 &&
                             word_.find_first_not_of("0123456789-") == std::string::npos;
        if (!is_descriptor) (redirection_ == 0 ? words_ : redirected_).push_back(word_);
        if (redirection_ == '<') inputs_.push_back(word_);
        redirection_ = 0;
        word_.clear();
    }

    std::vector<simple_command> commands_;
    std::vector<std::string> words_;
    std::vector<std::string> inputs_;
    std::vector<std::string> redirected_;
    std::string word_;
    bool computes_ = false;
    char quote_ = 0;
    char redirection_ = 0;           // the next word stands behind this < or >
    bool takes_descriptor_ = false;  // 2>&1 opens no file, but 2>1 does
};

bool sets_variable(const std::string& line, const std::string& name) {
    for (auto at = line.find(name + '='); at != std::string::npos; at = line.find(name + '=', at + 1))
        if (at == 0 || !is_letter_of_variable(line[at - 1])) return true;
    return false;
}

}  // namespace

std::vector<simple_command> simple_commands_of(std::string_view line) { return line_cutter().cut(line); }

std::string with_variables(std::string line, const shell_variables& variables) {
    constexpr std::size_t bytes_max = 64U << 10U;
    for (auto at = line.find('$'); at != std::string::npos && line.size() < bytes_max; at = line.find('$', at)) {
        bool braces = line[at + 1] == '{';
        auto begin = at + (braces ? 2 : 1);
        auto end = begin;
        while (is_letter_of_variable(line[end])) ++end;
        auto name = line.substr(begin, end - begin);
        auto known =
            std::find_if(variables.rbegin(), variables.rend(), [&name](auto& item) { return item.first == name; });
        // ${NAME:?} and ${NAME:-DEFAULT} are the value too, if there is one.
        bool has_fallback = braces && known != variables.rend() && !known->second.empty() &&
                            line.find_first_of("?-=", end) == end + (line[end] == ':' ? 1 : 0);
        if (has_fallback) end = std::min(line.find_first_of("{}$`", end), line.size());
        if (known == variables.rend() || (braces && line[end] != '}') || sets_variable(line, name) ||
            known->second.find_first_of("$`'\"\\;&|<>()\n") != std::string::npos) {
            ++at;
            continue;
        }
        line.replace(at, end - at + (braces ? 1 : 0), known->second);
    }
    return line;
}

std::string as_shell_word(std::string_view word) {
    std::string out = "'";
    for (char c : word) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return out + '\'';
}

}  // namespace mainstay
