// The keywords of a package as a whole. Each also has a line in docs/reference/configuration.md; a test checks that.
#include <algorithm>
#include <array>

#include "base/limits.hpp"
#include "model/syntax/builder.hpp"
#include "model/syntax/keywords_access.hpp"
#include "model/syntax/rows.hpp"

namespace mainstay::parsing {

namespace {

void open_package(builder& b, const statement& s) {
    auto& package = b.out.config.packages.emplace_back();
    package.name = b.name(s).value_or("");
    package.where = s.where;
}

void add_candidate(builder& b, const statement& s) {
    auto value = b.word(s, "the name of a node, or * for all");
    if (!value) return;
    auto& package = b.package();
    auto& nodes = package.nodes;
    // "*" is the same as no line at all; together with names it is a contradiction.
    bool star = *value == "*";
    bool earlier_star = package.lines.count("node_name *") != 0 && !star;
    if (earlier_star || (star && !nodes.empty())) {
        b.error(s, "* means all nodes; it cannot stand together with names", "either * or names of nodes");
    } else if (!star && std::ranges::contains(nodes, *value)) {
        b.error(s, "node " + *value + " is named twice",
                "each node once; the order of the lines is the order of preference");
    } else if (!star && !is_valid_name(*value)) {
        b.error(s, "'" + *value + "' can't be the name of a node", std::string(name_rule));
    } else if (!star) {
        nodes.push_back(*value);
    }
}

void add_script(builder& b, const statement& s, std::vector<std::string>& list) {
    std::string path;
    b.path(s, path);
    if (path.empty()) return;
    bool twice = std::ranges::contains(list, path);
    if (twice) b.error(s, path + " stands twice", "each script once");
    if (!twice) list.push_back(path);
}

// pev_NAME VALUE: a variable for the package's scripts.
void set_variable(builder& b, const statement& s) {
    auto name = s.written.substr(4);
    bool plain = std::all_of(name.begin(), name.end(), [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '_';
    });
    std::string value;
    bool empty = s.rest == "\"\"" || s.rest == "''";  // meant so, unlike a value that was forgotten
    if (!empty) b.text(s, value);
    if (!plain) {
        b.error(s, "'" + name + "' can't name a variable", "pev_ and letters, digits or _");
    } else if (!b.package().variables.emplace(name, value).second) {
        b.error(s, "given twice in this package", "one of the two lines");
    } else {
        b.package().lines.emplace("pev_" + name, s.where);
    }
}

void write_variables(page& out, const keyword&) {
    for (const auto& [name, value] : out.at<package_config>().variables) out.line("pev_" + name, quoted_whole(value));
}

void add_attribute(builder& b, const statement& s) {
    auto name = s.keyword.substr(s.keyword.rfind('/') + 1);
    if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") != std::string::npos)
        return b.error(s, "'" + name + "' can't name a variable", "letters, digits or _ after the last /");
    if (leaves_quote_open(s.rest)) return b.error(s, "a quote is left open");
    b.package().attributes.emplace_back(s.written, whole_value(s.rest));
    b.package().lines.emplace(s.written, s.where);
}

void write_attributes(page& out, const keyword&) {
    for (const auto& [name, value] : out.at<package_config>().attributes) out.line(name, quoted_whole(value));
}

void write_candidates(page& out, const keyword& k) {
    const auto& nodes = out.at<package_config>().nodes;
    if (nodes.empty()) out.line(k.name, "*");
    for (const auto& node : nodes) out.word(k.name, node);
}

struct priority_or_none {
    static void read(builder& b, const statement& s, std::optional<std::uint32_t>& priority) {
        if (same_word(s.rest, "no_priority")) return priority.reset();
        std::uint32_t value = 0;
        b.count(s, 1, limits::priority_max, value);
        if (value != 0) priority = value;
    }
    static void write(page& out, std::string_view name, std::optional<std::uint32_t> priority) {
        out.line(name, priority ? std::to_string(*priority) : "no_priority");
    }
};

bool fails_over(const page& out) { return !out.at<package_config>().everywhere(); }

constexpr auto type_words = words("failover", "multi_node", "system_multi_node");
constexpr auto failover_words = words("configured_node", "min_package_node", "site_preferred", "site_preferred_manual");
constexpr auto failback_words = words("manual", "automatic");
constexpr auto description_row =
    row<&package_config::description, any_text>(section::package, "description", counts::at_once, "a text for people")
        .never_secret();

constexpr auto attribute_row =
    keyword{section::package,  "tkit/*",
            counts::when_down, "an attribute of a Serviceguard toolkit; its script finds it as SG_NAME",
            add_attribute,     write_attributes}
        .repeating();

constexpr std::array package_table{
    opener<package_config>(section::package, "package_name", counts::when_down, "begins a package and names it",
                           open_package),
    description_row,
    description_row.also_called("package_description"),
    row<&package_config::type, one_of<type_words>>(
        section::package, "package_type", counts::when_down,
        "failover, multi_node or system_multi_node: on how many nodes it runs at once"),
    keyword{section::package, "node_name", counts::at_once,
            "a node that the package may run on, first choice first; * is all", add_candidate, write_candidates}
        .never_secret()
        .repeating(),
    row<&package_config::auto_run, yes_no>(section::package, "auto_run", counts::next_cluster_start,
                                           "start the package with the cluster, and elsewhere after a failure"),
    row<&package_config::node_fail_fast, yes_no>(
        section::package, "node_fail_fast_enabled", counts::at_once,
        "reset the node when the package fails and may have left something behind"),
    row<&package_config::failover_policy, one_of<failover_words>>(section::package, "failover_policy", counts::at_once,
                                                                  "how the next node is chosen")
        .only_if(fails_over),
    row<&package_config::failback_policy, one_of<failback_words>>(
        section::package, "failback_policy", counts::at_once,
        "manual or automatic: whether the package goes back to its first node by itself")
        .only_if(fails_over),
    row<&package_config::failover_limit, number<0, 100>>(
        section::package, "failover_limit", counts::at_once,
        "allow at most this many failovers within failover_limit_time; 0 is no limit")
        .only_if(fails_over),
    row<&package_config::failover_limit_time, time_span<one_second, 7 * one_day>>(
        section::package, "failover_limit_time", counts::at_once, "the time in which failover_limit counts")
        .only_if(fails_over),
    row<&package_config::priority, priority_or_none>(section::package, "priority", counts::at_once,
                                                     "1 to 3000 or no_priority; a smaller number is more important"),
    row<&package_config::run_script, absolute_path>(section::package, "run_script", counts::when_down,
                                                    "the script that is called with `start`"),
    // SG 3.3 allows no less than a second. Shorter times are for tests.
    row<&package_config::run_script_timeout, script_timeout<one_ms>>(
        section::package, "run_script_timeout", counts::next_start, "the time limit for each step of the start"),
    row<&package_config::halt_script, absolute_path>(section::package, "halt_script", counts::when_down,
                                                     "the script that is called with `stop`"),
    row<&package_config::halt_script_timeout, script_timeout<one_ms>>(
        section::package, "halt_script_timeout", counts::next_halt, "the time limit for each step of the halt"),
    row<&package_config::halt_exit_2_is_down, yes_no>(
        section::package, "halt_exit_2_is_down", counts::next_halt,
        "believe that the package is down when the `stop` of a script exits with 2")
        .unless_default(),
    row<&package_config::successor_halt_timeout, script_timeout<0>>(
        section::package, "successor_halt_timeout", counts::next_halt,
        "how long the halt waits for packages that depend on this one"),
    row<&package_config::script_log_file, absolute_path>(section::package, "script_log_file", counts::at_once,
                                                         "the file for the output of scripts and services"),
    row<&package_config::log_level, number<0, 5>>(section::package, "log_level", counts::at_once,
                                                  "from 1 on, the package's log says how each step ended"),
    row<&package_config::external_pre_scripts, list_by<add_script>>(
        section::package, "external_pre_script", counts::when_down,
        "a script that starts before everything else and stops after it")
        .repeating()
        .naming(part_kind::pre_script),
    row<&package_config::external_storage_scripts, list_by<add_script>>(
        section::package, "external_storage_script", counts::when_down,
        "a script that starts after the file systems and before the addresses")
        .repeating()
        .naming(part_kind::storage_script),
    row<&package_config::external_scripts, list_by<add_script>>(
        section::package, "external_script", counts::when_down,
        "a script that starts before the services and stops after them")
        .repeating()
        .naming(part_kind::external_script),
    keyword{section::package, "pev_*", counts::at_once,
            "pev_NAME VALUE: the scripts find VALUE as PEV_NAME in their environment", set_variable, write_variables}
        .repeating(),
    attribute_row,
    attribute_row.also_called("ecmt/*"),
    attribute_row.also_called("nfs/*"),
    attribute_row.also_called("sgesap/*"),
};

}  // namespace

std::span<const keyword> package_keywords() {
    static const auto whole = [] {
        std::vector<keyword> all(package_table.begin(), package_table.end());
        for (auto more : {placement_keywords(), storage_keywords(), parts_keywords()})
            all.insert(all.end(), more.begin(), more.end());
        all.push_back(user_name_row(section::package_access));
        all.push_back(user_host_row(section::package_access));
        all.push_back(user_role_row(section::package_access, "package_admin: the users may run and halt this package"));
        return all;
    }();
    return whole;
}

}  // namespace mainstay::parsing
