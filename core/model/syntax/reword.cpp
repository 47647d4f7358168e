#include "model/syntax/reword.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "model/syntax/lexer.hpp"
#include "model/syntax/print.hpp"

namespace mainstay {

namespace {

struct written_line {
    std::string section;  // the last line above it that names something: "service_name probe"
    std::string keyword;
    std::string value;
    std::string above;   // comment lines and empty lines
    std::string head;    // indentation, keyword, blanks
    std::string behind;  // a comment at the end of the line
    bool used = false;
};

struct written_text {
    std::vector<written_line> lines;
    std::string end;  // comments below the last keyword
};

written_text read_written(const std::string& text) {
    written_text out;
    std::string section;
    for (auto whole : whole_lines(text)) {
        auto line = whole.substr(0, whole.find_last_not_of("\r\n") + 1);
        problems ignored;
        auto found = split_statements("", line, ignored);
        if (found.empty()) {
            if (ignored.empty()) out.end.append(line) += '\n';
            continue;
        }
        const auto& said = found.front();
        auto at = line.find(said.rest, line.find(said.written) + said.written.size());
        if (said.rest.empty() || at == std::string_view::npos) continue;
        if (said.keyword.ends_with("_name")) section = said.keyword + ' ' + said.rest;
        out.lines.push_back({section, said.keyword, said.rest, std::exchange(out.end, {}),
                             std::string(line.substr(0, at)), std::string(line.substr(at + said.rest.size()))});
    }
    return out;
}

// Found by printing parts that nobody has filled in, so a new keyword needs no line here.
std::set<std::pair<std::string, std::string>> default_lines() {
    cluster_config cluster;
    cluster.stonith.emplace_back();
    cluster.arbitrators.emplace_back();
    cluster.event_sources.emplace_back();
    package_config package;
    package.services.emplace_back().command = "-";
    package.filesystems.emplace_back();
    package.volume_groups.emplace_back();
    std::set<std::pair<std::string, std::string>> out;
    for (auto& line : read_written(print_cluster(cluster) + print_package(package)).lines)
        out.emplace(std::move(line.keyword), std::move(line.value));
    return out;
}

// For each wanted line the former one that it continues, or null. The better matches are made first.
std::vector<const written_line*> match_lines(const written_text& wanted, written_text& former) {
    std::vector<const written_line*> out(wanted.lines.size());
    auto match = [&](auto fits) {
        for (std::size_t i = 0; i < out.size(); ++i) {
            if (out[i] != nullptr) continue;
            auto found = std::find_if(former.lines.begin(), former.lines.end(), [&](const auto& line) {
                return !line.used && line.keyword == wanted.lines[i].keyword && fits(line, wanted.lines[i]);
            });
            if (found == former.lines.end()) continue;
            found->used = true;
            out[i] = &*found;
        }
    };
    auto same_words = [](const auto& a, const auto& b) { return split_words(a.value) == split_words(b.value); };
    auto is_single = [&wanted](const auto& line) {
        return std::count_if(wanted.lines.begin(), wanted.lines.end(),
                             [&line](const auto& other) { return other.keyword == line.keyword; }) == 1;
    };
    match([&](const auto& a, const auto& b) { return a.section == b.section && same_words(a, b); });
    match([](const auto& a, const auto& b) { return a.section == b.section; });
    match(same_words);
    match([&](const auto&, const auto& b) { return is_single(b); });
    return out;
}

}  // namespace

std::vector<std::string_view> whole_lines(std::string_view text) {
    std::vector<std::string_view> out;
    while (!text.empty()) {
        out.push_back(text.substr(0, std::min(text.find('\n'), text.size()) + 1));
        text.remove_prefix(out.back().size());
    }
    return out;
}

std::string reworded(const std::string& canonical, const std::string& former, leave_out what) {
    auto wanted = read_written(canonical);
    auto old = read_written(former);
    auto matches = match_lines(wanted, old);
    auto defaults = default_lines();
    std::string out;
    for (std::size_t i = 0; i < matches.size(); ++i) {
        const auto& line = wanted.lines[i];
        if (const auto* was = matches[i]) {
            out.append(was->above).append(was->head).append(line.value).append(was->behind) += '\n';
            continue;
        }
        bool subnet = line.keyword == "subnet" || (line.keyword == "monitored_subnet" && line.value != "none");
        if (subnet && what == leave_out::defaults_and_subnets) continue;
        if (defaults.contains({line.keyword, line.value}) && what != leave_out::nothing) continue;
        out.append(line.above).append(line.head, 0, line.head.find_last_not_of(' ') + 2).append(line.value) += '\n';
    }
    return out + old.end;
}

}  // namespace mainstay
