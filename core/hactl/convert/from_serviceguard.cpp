// Writes down what the model makes of a Serviceguard file.
#include <algorithm>

#include "hactl/convert/draft.hpp"
#include "model/syntax/keyword.hpp"

namespace mainstay::hactl::convert {

namespace {

// The names of variables and of a toolkit's attributes keep their case.
std::string line_of_statement(const statement& line) {
    bool is_name = line.keyword.starts_with("pev_") || line.keyword.contains('/');
    return (is_name ? line.written : line.keyword) + (line.rest.empty() ? "" : " ") + line.rest;
}

bool is_our_keyword(const std::string& keyword) {
    return parsing::find_keyword(parsing::cluster_keywords(), keyword) != nullptr ||
           parsing::find_keyword(parsing::package_keywords(), keyword) != nullptr;
}

void write_translated(const serviceguard::translated_line& line, const std::string& file, draft& out) {
    const origin from{line.from.where, line.from.written};
    if (line.what == fate::refused) return out.refuse(from, file, line.why, line.advice);
    if (line.what == fate::kept && !is_our_keyword(line.from.keyword))
        return out.refuse(from, file, "this keyword is unknown");
    if (line.reported || !line.advice.empty()) out.advise(from, file, line.why, line.advice);
    text_lines written;
    for (const auto& item : line.to) written.push_back(line_of_statement(item));
    out.write(file, written);
    if (line.what != fate::translated) written.clear();
    written.insert(written.end(), line.advice.begin(), line.advice.end());
    out.note(from, line.what, line.why, std::move(written));
}

}  // namespace

void from_serviceguard(const named_text& file, draft& out) {
    problems unreadable;
    auto lines = serviceguard::translate(split_statements(file.name, file.text, unreadable), out.here.networks);
    auto opens = [](const auto& line) { return is_among(line.from.keyword, "cluster_name package_name"); };
    auto file_for = [&out](const statement& head) {
        return head.keyword == "cluster_name" ? cluster_file
                                              : draft::file_of(out.new_name("package", whole_value(head.rest)));
    };
    // What stands before the first name goes into the first file, where the check finds it.
    auto first = std::find_if(lines.begin(), lines.end(), opens);
    auto target = first == lines.end() ? cluster_file : file_for(first->from);
    for (auto line = lines.begin(); line != lines.end(); ++line) {
        if (line != first && opens(*line)) target = file_for(line->from);
        if (!line->from.spoiled) write_translated(*line, target, out);
    }
    for (const auto& item : unreadable)
        out.refuse({item.where, item.keyword.empty() ? "line" : item.keyword}, target, item.message);
}

}  // namespace mainstay::hactl::convert
