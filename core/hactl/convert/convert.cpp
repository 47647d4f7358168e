#include "hactl/convert/convert.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "hactl/convert/draft.hpp"
#include "model/value.hpp"

namespace mainstay::hactl::convert {

namespace {

enum class file_kind { unknown, serviceguard_cluster, serviceguard_package, ha_cf, haresources, authkeys, keepalived };

file_kind kind_by_content(const std::vector<heartbeat_line>& lines) {
    auto has = [&lines](std::string_view keywords) {
        auto wanted = words_in(keywords);
        return std::any_of(lines.begin(), lines.end(), [&wanted](const auto& line) {
            return std::any_of(wanted.begin(), wanted.end(),
                               [&line](const auto& word) { return same_word(word, line.words[0]); });
        });
    };
    if (has("vrrp_instance vrrp_sync_group virtual_server global_defs")) return file_kind::keepalived;
    if (has("cluster_name")) return file_kind::serviceguard_cluster;
    if (has("package_name")) return file_kind::serviceguard_package;
    if (has("node") && has("ucast bcast mcast serial udp")) return file_kind::ha_cf;
    if (has("auth")) return file_kind::authkeys;
    bool are_groups = !lines.empty() && std::all_of(lines.begin(), lines.end(), [](const auto& line) {
        return line.words.size() > 1 && is_valid_name(line.words[0]) &&
               std::any_of(line.words.begin() + 1, line.words.end(), [](const std::string& word) {
                   return word.contains("::") || parse_address(word.substr(0, word.find('/')));
               });
    });
    return are_groups ? file_kind::haresources : file_kind::unknown;
}

file_kind kind_of_file(const named_text& file) {
    auto name = split_at(file.name, "/").back();
    if (name.starts_with("authkeys")) return file_kind::authkeys;
    if (name.starts_with("ha.cf")) return file_kind::ha_cf;
    if (name.starts_with("haresources")) return file_kind::haresources;
    if (name.starts_with("keepalived.conf")) return file_kind::keepalived;
    return kind_by_content(heartbeat_lines(file));
}

void sort_verdicts(std::vector<verdict>& report, std::span<const named_text> files) {
    auto place = [files](const verdict& line) {
        auto file = std::find_if(files.begin(), files.end(), [&](const auto& f) { return f.name == line.where.file; });
        return std::pair(file - files.begin(), line.where.line);
    };
    std::stable_sort(report.begin(), report.end(), [&](const auto& a, const auto& b) { return place(a) < place(b); });
}

}  // namespace

result<conversion> convert_files(std::span<const named_text> files, const old_node& here) {
    std::map<file_kind, std::vector<const named_text*>> of;
    const named_text* cluster = nullptr;
    for (const auto& file : files) {
        if (!file.unreadable.empty()) return fail(file.name + ": " + file.unreadable);
        auto kind = kind_of_file(file);
        if (kind == file_kind::unknown)
            return fail(file.name +
                        " is of no known kind; expected a cluster or package file of Serviceguard (a control script "
                        "stays as it is), ha.cf, haresources, authkeys or keepalived.conf");
        of[kind].push_back(&file);
        if (kind != file_kind::serviceguard_cluster && kind != file_kind::ha_cf && kind != file_kind::keepalived)
            continue;
        if (cluster != nullptr)
            return fail(cluster->name + " and " + file.name + " both describe a cluster; give only one of them");
        cluster = &file;
    }
    if (of.contains(file_kind::haresources) && !of.contains(file_kind::ha_cf))
        return fail("haresources does not say which nodes there are; give ha.cf too");
    draft out(here);
    heartbeat_cluster heartbeat;
    for (const auto* file : of[file_kind::serviceguard_cluster]) from_serviceguard(*file, out);
    for (const auto* file : of[file_kind::serviceguard_package]) from_serviceguard(*file, out);
    for (const auto* file : of[file_kind::ha_cf]) heartbeat = from_ha_cf(*file, out);
    for (const auto* file : of[file_kind::haresources]) from_haresources(*file, heartbeat, out);
    for (const auto* file : of[file_kind::authkeys]) from_authkeys(*file, out);
    for (const auto* file : of[file_kind::keepalived]) from_keepalived(*file, out);
    auto done = std::move(out).finish();
    sort_verdicts(done.report, files);
    return done;
}

std::string_view word_for(fate what) {
    switch (what) {
        case fate::kept:
            return "kept";
        case fate::translated:
            return "translated";
        case fate::not_needed:
            return "not needed";
        case fate::refused:
            break;
    }
    return "refused";
}

std::string to_text(const verdict& line) {
    auto text = fmt::format("{}:{}: {}: {}", line.where.file, line.where.line, line.keyword, word_for(line.what));
    if (!line.why.empty()) text += ": " + line.why;
    for (const auto& item : line.lines) text += "\n    " + item;
    return text;
}

}  // namespace mainstay::hactl::convert
