#include "runtime/configuration_files.hpp"

#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <sstream>

#include "base/limits.hpp"
#include "model/parts.hpp"
#include "model/rules/check.hpp"
#include "model/syntax/print.hpp"
#include "runtime/host_addresses.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::runtime {

namespace {

// Every plugin that the configuration names has to load on this node.
void require(const plugin_instance& item, const std::string& plugin_dir, const std::set<std::string>& known,
             const std::map<std::string, std::string>& broken, problems& found) {
    if (item.plugin.empty() || known.contains(item.plugin)) return;
    problem missing;
    missing.where = item.where;
    missing.keyword = item.plugin;
    auto reason = broken.find(item.plugin);
    missing.message =
        reason != broken.end() ? reason->second : "there is no plugin " + item.plugin + " in " + plugin_dir;
    std::vector<std::string_view> words(known.begin(), known.end());
    missing.nearest = nearest_word(item.plugin, words);
    if (missing.nearest.empty() && reason == broken.end()) missing.message += ": see hactl plugin list";
    found.push_back(std::move(missing));
}

void sort_as(problems& found, std::span<const named_text> files) {
    std::vector<std::string> order;
    for (const auto& item : files) order.push_back(item.name);
    sort_by_position(found, order);
}

// Errors first where not all are shown: nobody reads more.
void shorten(problems& found) {
    if (found.size() <= limits::problems) return;
    std::stable_partition(found.begin(), found.end(),
                          [](const auto& item) { return item.severity == problem::level::error; });
    auto level = found[limits::problems].severity;
    auto more = std::to_string(found.size() - limits::problems);
    found.resize(limits::problems);
    found.push_back({level, {}, {}, more + " more problems are not shown", {}, {}});
}

// The cluster keeps the configuration as `cluster get` prints it. A line that just fits into its file may be too long
// there, because it is indented or quoted.
void require_short_lines(const std::string& canonical, std::span<const named_text> files, problems& found) {
    auto longest_in = [](const std::string& text) {
        std::pair<std::size_t, std::uint32_t> longest;  // its size and its number
        std::istringstream lines(text);
        std::uint32_t number = 0;
        for (std::string line; std::getline(lines, line);) longest = std::max(longest, {line.size(), ++number});
        return longest;
    };
    auto size = longest_in(canonical).first;
    if (size <= limits::line_bytes) return;
    auto file = std::max_element(files.begin(), files.end(),
                                 [&](const auto& a, const auto& b) { return longest_in(a.text) < longest_in(b.text); });
    checking::add_error(found, {file->name, longest_in(file->text).second}, "",
                        "this line has " + std::to_string(size) + " bytes as the cluster writes it down",
                        "at most " + std::to_string(limits::line_bytes));
}

}  // namespace

parse_outcome parse_here(std::span<const named_text> files, const configuration& in_force) {
    auto known = networks_of(in_force);
    auto parsed = parse_files(files, known);
    if (parsed.ok()) return parsed;  // the kernel may be slow to tell the addresses
    for (const auto& own : host_networks()) known.push_back(own);
    return parse_files(files, known);
}

checked_files check_files(std::span<const named_text> files, std::span<const plugin::listed_plugin> installed,
                          const std::string& plugin_dir, const configuration& in_force) {
    checked_files out;
    auto parsed = parse_here(files, in_force);
    std::vector<plugin_schema> schemas;
    std::set<std::string> known;
    std::map<std::string, std::string> broken;
    for (const auto& item : installed) {
        if (item.info) {
            known.insert(item.info->name);
            schemas.push_back(plugin::to_schema(*item.info));
        } else {
            broken[item.file.stem().string()] = item.info.error().message;
        }
    }
    out.found = examine(parsed, schemas);
    bool parsed_well = parsed.ok();
    out.config = std::move(parsed.config);
    const auto& cluster = out.config.cluster;
    out.plugin_files = files_of_plugins(cluster, schemas);
    if (parsed_well)
        for (const auto& item : effective_links(cluster)) require(item, plugin_dir, known, broken, out.found);
    for (const auto& item : cluster.stonith) require(item, plugin_dir, known, broken, out.found);
    for (const auto& item : cluster.arbitrators) require(item, plugin_dir, known, broken, out.found);
    for (const auto& item : cluster.event_sources) require(item, plugin_dir, known, broken, out.found);
    for (const auto& item : cluster.notifiers) require(item, plugin_dir, known, broken, out.found);
    for (const auto& package : out.config.packages)
        for (const auto& item : parts_of(package))
            if (about(item.kind).how == run_as::plugin)
                require(instance_of(cluster, package, item), plugin_dir, known, broken, out.found);
    if (!has_errors(out.found)) {
        out.canonical = print_configuration(out.config);
        if (auto wrong = too_large(out.canonical); !wrong.empty()) {
            out.found.push_back({problem::level::error, {}, {}, std::move(wrong), {}, {}});
        }
        require_short_lines(out.canonical, files, out.found);
        if (has_errors(out.found)) out.canonical.clear();
    }
    sort_as(out.found, files);
    shorten(out.found);
    return out;
}

void add_problems(checked_files& checked, std::span<const named_text> files, problems more) {
    for (auto& item : more) checked.found.push_back(std::move(item));
    sort_as(checked.found, files);
    if (has_errors(checked.found)) checked.canonical.clear();
}

void add_programs(checked_files& checked, std::span<const named_text> files, const std::vector<named_program>& programs,
                  const program_looks& looks) {
    add_problems(checked, files, judge_programs(checked.config, programs, looks));
}

void add_validations(checked_files& checked, std::span<const named_text> files,
                     const std::vector<script_to_validate>& scripts, const validation_results& results) {
    add_problems(checked, files, judge_validations(checked.config, scripts, results));
}

result<configuration> read_initial(const std::string& config_dir) {
    auto path = config_dir + "/cluster.conf";
    std::ifstream in(path);
    if (!in)
        return fail(path + ": " + std::strerror(errno) +
                    "; it tells a node that is in no cluster yet where the others are");
    if (auto wrong = against_own_file(path); !wrong.empty()) return fail(path + " " + wrong);
    std::array<named_text, 1> files{named_text{path, std::string(std::istreambuf_iterator<char>(in), {})}};
    auto parsed = parse_here(files);
    for (const auto& item : parsed.found)
        if (item.severity == problem::level::error) return fail(to_text(item));
    return std::move(parsed.config);
}

std::string stamp_of_initial(const std::string& config_dir) {
    struct stat info{};
    if (::stat((config_dir + "/cluster.conf").c_str(), &info) != 0) return {};
    return std::to_string(info.st_ino) + " " + std::to_string(info.st_size) + " " +
           std::to_string(info.st_mtim.tv_sec) + "." + std::to_string(info.st_mtim.tv_nsec);
}

std::string missing_node(const cluster_config& cluster, const std::string& node) {
    std::string names;
    for (const auto& item : cluster.nodes) {
        if (item.name == node) return {};
        names += (names.empty() ? "" : ", ") + item.name;
    }
    return cluster.where.file + " has no node " + node + " (the host name, or --node), it has " + names;
}

}  // namespace mainstay::runtime
