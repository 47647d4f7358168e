#include "model/serviceguard/chapter.hpp"

namespace mainstay::serviceguard {

translated_line* find_line(chapter_lines lines, std::string_view keyword) {
    auto found =
        std::find_if(lines.begin(), lines.end(), [keyword](const auto& line) { return line.from.keyword == keyword; });
    return found == lines.end() ? nullptr : &*found;
}

void also_read(translated_line& line, std::string keyword, std::string rest) {
    statement made{line.from.where, keyword, std::move(keyword), std::move(rest)};
    for (char& c : made.keyword)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    line.to.push_back(std::move(made));
}

void pass_over(translated_line& line, std::string why) {
    line.what = fate::not_needed;
    line.to.clear();
    line.why = std::move(why);
}

void read_as(translated_line& line, std::string keyword, std::string rest, std::string why) {
    pass_over(line, std::move(why));
    line.what = fate::translated;
    also_read(line, std::move(keyword), std::move(rest));
}

void warn_of(translated_line& line, std::string why, std::vector<std::string> advice) {
    pass_over(line, std::move(why));
    line.advice = std::move(advice);
    line.reported = true;
}

void refuse(translated_line& line, std::string why, std::vector<std::string> advice) {
    warn_of(line, std::move(why), std::move(advice));
    line.what = fate::refused;
}

std::string message_of(const translated_line& line) {
    return (line.what == fate::not_needed ? "has no effect: " : "") + line.why + lines_to_write(line.advice);
}

std::vector<translated_line> translate(std::vector<statement> file, std::span<const ip_subnet> here) {
    std::vector<translated_line> lines;
    lines.reserve(file.size());
    for (auto& item : file) lines.push_back({item, fate::kept, {std::move(item)}});
    auto opens = [](const translated_line& line) {
        return line.from.keyword == "cluster_name" || line.from.keyword == "package_name";
    };
    for (auto first = std::find_if(lines.begin(), lines.end(), opens); first != lines.end();) {
        auto next = std::find_if(first + 1, lines.end(), opens);
        bool of_package = first->from.keyword == "package_name";
        const chapter_lines chapter(first, next);
        judge_foreign_keywords(chapter, of_package);
        if (of_package) {
            translate_package(chapter);
        } else {
            translate_cluster(chapter, here);
        }
        // A line that is no text has been reported already. Only its keyword is known.
        for (auto& line : chapter)
            if (line.from.spoiled) line = {line.from, fate::kept, {line.from}};
        first = next;
    }
    return lines;
}

}  // namespace mainstay::serviceguard
