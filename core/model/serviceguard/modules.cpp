// The modules of a modular package (SG 3.2). What Serviceguard's own modules do, the daemon does. The script of a
// toolkit becomes an external script, at the place that operation_sequence gives it. All other modules are refused,
// because a package without them would seem to run and would not.
#include <algorithm>
#include <array>

#include "model/serviceguard/chapter.hpp"
#include "model/syntax/keyword.hpp"
#include "model/toolkit.hpp"

namespace mainstay::serviceguard {
namespace {

constexpr std::array own_modules{
    "basic",   "failover",       "multi_node",   "system_multi_node", "priority",         "dependency",
    "weight",  "monitor_subnet", "service",      "package_ip",        "generic_resource", "resource",
    "pev",     "volume_group",   "external_pre", "filesystem",        "external",         "acp",
    "pr_cntl", "vmfs",           "all",          "multi_node_all",    "default"};

bool is_own_module(const std::string& name) {
    return name.starts_with("sg/") && std::ranges::contains(own_modules, name.substr(3));
}

std::string instead_of(const std::string& module) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 6> known{{
        {"sg/cfs", "there is no cluster file system; give each file system to one package with fs_name"},
        {"sgerac/", "Oracle RAC is not supported; run a single instance in a failover package"},
        {"sg/xdc", "assemble the mirror in an external_pre_script"},
        {"xdc/", "assemble the mirror in an external_pre_script"},
        {"dts/", "Metrocluster is not supported; switch the disk arrays over in an external_pre_script"},
        {"ccl/", "Continentalclusters is not supported"},
    }};
    for (const auto& [begin, text] : known)
        if (module.starts_with(begin)) return std::string(text);
    return "name its script as an external_script, and its attributes as pev_NAME";
}

// sg/package_ip of $SGCONF/scripts/sg/package_ip.sh
std::string module_of_script(const translated_line& line) {
    constexpr std::string_view folder = "/scripts/";
    auto path = value_of(line);
    if (auto at = path.rfind(folder); at != std::string::npos) path.erase(0, at + folder.size());
    return path.ends_with(".sh") ? path.substr(0, path.size() - 3) : path;
}

bool runs_module(chapter_lines lines, std::string_view module) {
    return std::any_of(lines.begin(), lines.end(), [module](const auto& line) {
        return line.from.keyword == "operation_sequence" && module_of_script(line) == module;
    });
}

void place_script(translated_line& line, chapter_lines before, chapter_lines after) {
    auto module = module_of_script(line);
    if (is_own_module(module)) return pass_over(line, "the daemon does this step itself");
    if (toolkit_of(module).empty())
        return refuse(line, "the module script " + module + " is not known: " + instead_of(module));
    auto become = [&line](const char* keyword, const char* when) {
        read_as(line, keyword, line.from.rest, std::string("the script of the toolkit starts ") + when);
    };
    bool mounts_later = runs_module(after, "sg/filesystem");
    if (mounts_later && (runs_module(before, "sg/volume_group") || runs_module(before, "sg/service"))) {
        refuse(line,
               "no script can run at this place of a start; move the line before volume_group.sh, or between "
               "filesystem.sh and service.sh");
    } else if (runs_module(before, "sg/service")) {  // as the last line of SGeSAP's sequence does
        become("external_script", "just before the services, and stops after them: no script runs later than they do");
        line.reported = true;
    } else if (mounts_later || runs_module(after, "sg/volume_group")) {
        become("external_pre_script", "before the storage");
    } else if (runs_module(after, "sg/package_ip")) {
        become("external_storage_script", "after the storage and before the addresses");
    } else {
        become("external_script", "after the addresses and before the services");
    }
}

void judge_module(translated_line& line, chapter_lines lines) {
    auto module = value_of(line);
    auto toolkit = toolkit_of(module);
    auto is_its_script = [&toolkit](const translated_line& other) {
        return (other.from.keyword == "operation_sequence" || other.from.keyword.starts_with("external_")) &&
               is_script_of(toolkit, value_of(other));
    };
    if (module == "sg/pr_cntl") {
        warn_of(line, "no persistent reservations are made; the fencing device keeps a lost node off the disks");
    } else if (is_own_module(module)) {
        pass_over(line, "its keywords are always there");
    } else if (toolkit.empty()) {
        refuse(line, "the module " + module + " is not known: " + instead_of(module));
    } else if (std::any_of(lines.begin(), lines.end(), is_its_script)) {
        pass_over(line, "the script of the toolkit does its work");
    } else {
        refuse(line, "nothing would start " + module + ": no operation_sequence line names a script of it");
    }
}

// Toolkits before A.11.20 name their attributes without the module: ORACLE_HOME, XFS.
bool is_bare_attribute(const translated_line& line) {
    const auto& word = line.from.written;
    if (line.what != fate::kept || word.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") != std::string::npos)
        return false;
    auto keywords = parsing::package_keywords();
    return parsing::find_keyword(keywords, line.from.keyword) == nullptr &&
           std::none_of(keywords.begin(), keywords.end(),
                        [&line](const auto& row) { return is_one_slip(line.from.keyword, row.name); });
}

// A script of a toolkit that follows the module of the external scripts is read after them.
void move_late_scripts(chapter_lines lines) {
    std::vector<std::uint32_t> late;
    for (std::size_t i = 0; i < lines.size(); ++i) {
        if (lines[i].from.keyword != "operation_sequence" || lines[i].to.empty()) continue;
        const auto& keyword = lines[i].to.front().keyword;
        if ((keyword == "external_script" && runs_module(lines.first(i), "sg/external")) ||
            (keyword == "external_pre_script" && runs_module(lines.first(i), "sg/external_pre")))
            late.push_back(lines[i].from.where.line);
    }
    if (late.empty()) return;
    std::stable_partition(lines.begin(), lines.end(),
                          [&late](const auto& line) { return !std::ranges::contains(late, line.from.where.line); });
}

}  // namespace

void translate_modules(chapter_lines lines) {
    std::string toolkit_module;
    for (std::size_t i = 0; i < lines.size(); ++i) {
        auto& line = lines[i];
        const auto& keyword = line.from.keyword;
        if (keyword == "module_name") {
            judge_module(line, lines);
            if (!toolkit_of(value_of(line)).empty()) toolkit_module = value_of(line);
        } else if (keyword == "operation_sequence") {
            place_script(line, lines.first(i), lines.subspan(i + 1));
        } else if (keyword.contains('/') && keyword.front() != '/' && toolkit_of(keyword).empty()) {
            refuse(line, "this is an attribute of a module that is not known: " + instead_of(keyword));
        } else if (!toolkit_module.empty() && is_bare_attribute(line)) {
            read_as(line, toolkit_module + '/' + line.from.written, line.from.rest,
                    "it is an attribute of the toolkit");
        }
    }
    move_late_scripts(lines);
}

}  // namespace mainstay::serviceguard
