#include "hactl/convert/keepalived_syntax.hpp"

#include <algorithm>

namespace mainstay::hactl::convert {

namespace {

// A brace is a word of its own, and # or ! begins a comment. Quoted words keep their first quote as a mark.
text_lines tokens_in(std::string_view line) {
    text_lines tokens;
    while (true) {
        line.remove_prefix(std::min(line.find_first_not_of(" \t\r"), line.size()));
        if (line.empty() || line[0] == '#' || line[0] == '!') return tokens;
        if (line[0] != '"' && line[0] != '\'') {
            auto size = line[0] == '{' || line[0] == '}' ? 1 : std::min(line.find_first_of(" \t\r{}#!"), line.size());
            tokens.emplace_back(line.substr(0, size));
            line.remove_prefix(size);
            continue;
        }
        auto& word = tokens.emplace_back("\"");
        std::size_t at = 1;
        for (; at < line.size() && line[at] != line[0]; ++at) {
            if (line[at] == '\\' && at + 1 < line.size() && line[at + 1] == line[0]) ++at;
            word += line[at];
        }
        line.remove_prefix(std::min(at + 1, line.size()));
    }
}

}  // namespace

const block* block::find(std::string_view keyword) const {
    auto found =
        std::find_if(inside.rbegin(), inside.rend(), [keyword](const auto& b) { return b.from.keyword == keyword; });
    return found == inside.rend() ? nullptr : &*found;
}

std::string block::value_of(std::string_view keyword) const {
    const auto* line = find(keyword);
    return line == nullptr ? std::string() : line->value();
}

block read_blocks(const named_text& file, draft& out) {
    constexpr std::size_t deepest = 16;
    block whole;
    std::vector<block*> open{&whole};
    source_position where{file.name, 0};
    for (const auto& line : split_at(file.text, "\n")) {
        ++where.line;
        bool begins = true;
        for (const auto& token : tokens_in(line)) {
            auto& siblings = open.back()->inside;
            bool is_brace = token == "{" || token == "}";
            auto word = token.substr(token[0] == '"' ? 1 : 0);
            if (token == "{" && !siblings.empty() && open.size() < deepest) {
                open.push_back(&siblings.back());
            } else if (token == "}" && open.size() > 1) {
                open.pop_back();
            } else if (is_brace) {
                out.refuse({where, token}, cluster_file, "this brace belongs to no block");
            } else if (begins) {
                // The value of a definition ($NAME=VALUE) may be a password.
                siblings.push_back({{where, word.substr(0, word.find('='))}, {}, {}});
            } else {
                siblings.back().values.push_back(word);
            }
            begins = is_brace;
        }
    }
    if (open.size() > 1) out.refuse(open.back()->from, cluster_file, "its closing brace is missing");
    return whole;
}

}  // namespace mainstay::hactl::convert
