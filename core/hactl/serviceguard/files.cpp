#include "hactl/serviceguard/files.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "hactl/serviceguard/view.hpp"
#include "model/syntax/keyword.hpp"
#include "model/syntax/print.hpp"
#include "model/syntax/written.hpp"
#include "model/value.hpp"

namespace mainstay::hactl::cm {

namespace {

bool is_among(const std::string& keyword, std::initializer_list<std::string_view> list) {
    return std::ranges::contains(list, keyword);
}

struct file_style {
    bool of_package = false;
    bool capitals = false;  // the cluster and legacy packages
    bool bare_addresses = false;
    bool comments = false;
};

std::string line_of(const statement& item, const file_style& style) {
    auto keyword = item.written;
    auto value = item.rest;
    if (style.bare_addresses &&
        is_among(item.keyword, {"heartbeat_ip", "stationary_ip", "ip_subnet", "monitored_subnet"}))
        value = subnet_name(value);
    if (keyword == "description") keyword = "package_description";
    if (style.capitals && keyword == "monitored_subnet") keyword = "subnet";
    // The name of a variable keeps its case.
    if (style.capitals && !keyword.starts_with("pev_")) keyword = in_capitals(keyword);
    bool is_choice = is_among(item.keyword, {"package_type", "auto_run", "node_fail_fast_enabled", "failover_policy",
                                             "failback_policy", "service_fail_fast_enabled"});
    if (style.capitals && (is_choice || value == "no_timeout" || value == "no_priority")) value = in_capitals(value);
    return fmt::format("{:<31} {}\n", keyword, value);
}

std::string file_in(const file_style& style, const std::string& canonical) {
    std::string out;
    std::set<std::string> explained;
    std::uint32_t last_line = 0;
    for (const auto& item : settings_in(canonical)) {
        if (item.where.line > last_line + 1) out += '\n';
        last_line = item.where.line;
        if (style.comments && explained.insert(item.keyword).second)
            out += keyword_comment(item.keyword, style.of_package);
        out += line_of(item, style);
    }
    return out;
}

bool changes_nothing(const configuration& config, const std::string& package, const std::string& text) {
    std::vector<named_text> files{{"file", text}};
    if (!package.empty()) files.push_back({"cluster", print_cluster(config.cluster)});
    auto parsed = parse_configuration(files);
    return parsed.ok() && !changed_chapters(config, parsed.config).contains(package);
}

}  // namespace

std::string in_capitals(std::string text) {
    for (char& letter : text)
        if (letter >= 'a' && letter <= 'z') letter = static_cast<char>(letter - 'a' + 'A');
    return text;
}

std::string bare_seconds(duration time) {
    constexpr std::int64_t second = 1'000'000;
    return time.count() % second == 0 ? std::to_string(time.count() / second) : duration_text(time);
}

std::string restart_limit(const service_config& service) {
    if (service.by_script()) return "unknown";
    return !service.restart_max        ? "unlimited"
           : *service.restart_max == 0 ? "none"
                                       : std::to_string(*service.restart_max);
}

std::vector<statement> settings_in(const std::string& canonical) {
    problems none;
    auto all = split_statements("", canonical, none);
    for (auto& item : all) {
        auto time = parse_duration(item.rest, bare_number::refused);
        if (time && is_among(item.keyword, {"member_timeout", "heartbeat_interval"}))
            item.rest = std::to_string(time->count());
        if (time && is_among(item.keyword, {"run_script_timeout", "halt_script_timeout", "successor_halt_timeout",
                                            "service_halt_timeout"}))
            item.rest = bare_seconds(*time);
    }
    return all;
}

std::string keyword_comment(const std::string& keyword, bool of_package) {
    const auto* row =
        parsing::find_keyword(of_package ? parsing::package_keywords() : parsing::cluster_keywords(), keyword);
    return row == nullptr ? "" : fmt::format("# {}: {}.\n", keyword, row->help);
}

std::string configuration_file(const configuration& config, const std::string& package, int level) {
    const auto* own = find_package(config, package);
    auto canonical = own == nullptr ? print_cluster(config.cluster) : print_package(*own);
    file_style style{own != nullptr, own == nullptr || !own->run_script.empty(), true, level > 1};
    // Serviceguard writes addresses without a prefix. That is enough where the cluster's SUBNET lines tell it.
    style.bare_addresses = changes_nothing(config, package, file_in(style, canonical));
    auto heading =
        fmt::format("# After a change of this file: cmapplyconf -{} FILE. `hactl help KEYWORD` explains a line.\n\n",
                    own == nullptr ? 'C' : 'P');
    return (level > 0 ? heading : "") + file_in(style, canonical);
}

}  // namespace mainstay::hactl::cm
