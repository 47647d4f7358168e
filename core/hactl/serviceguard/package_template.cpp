// cmmakepkg: templates of package files, and of a control script.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <sstream>

#include "control_script.hpp"
#include "hactl/serviceguard/files.hpp"
#include "model/value.hpp"

namespace mainstay::hactl::cm {

namespace {

struct package_module {
    std::string_view name;
    std::string_view purpose;
    std::string_view lines;  // KEYWORD [VALUE], separated by commas; `#` marks those that a package may do without
};

// A package has exactly one of the first three.
constexpr std::size_t base_modules = 3;
constexpr std::array package_modules{
    package_module{"sg/failover", "runs on one node at a time",
                   "package_type failover,node_name *,auto_run yes,node_fail_fast_enabled no,"
                   "failover_policy configured_node,failback_policy manual"},
    package_module{"sg/multi_node", "runs on several nodes at once",
                   "package_type multi_node,node_name *,auto_run yes,node_fail_fast_enabled no"},
    package_module{"sg/system_multi_node", "runs on every node",
                   "package_type system_multi_node,node_name *,auto_run yes,node_fail_fast_enabled yes"},
    package_module{"sg/basic", "time limits and the log",
                   "run_script_timeout no_timeout,halt_script_timeout no_timeout,successor_halt_timeout no_timeout,"
                   "#script_log_file,#log_level"},
    package_module{"sg/priority", "how important the package is", "priority no_priority"},
    package_module{"sg/dependency", "other packages that it needs or excludes",
                   "#dependency_name,#dependency_condition,#dependency_location"},
    package_module{"sg/weight", "how much of a node it takes", "#weight_name,#weight_value"},
    package_module{"sg/monitor_subnet", "subnets that its node must be on",
                   "#monitored_subnet,#monitored_subnet_access"},
    package_module{"sg/package_ip", "addresses that move with it", "#ip_subnet,#ip_address"},
    package_module{"sg/service", "programs that are started and watched",
                   "#service_name,#service_cmd,#service_restart,#service_fail_fast_enabled,#service_halt_timeout"},
    package_module{"sg/generic_resource", "conditions that a monitor reports",
                   "#generic_resource_name,#generic_resource_evaluation_type,#generic_resource_up_criteria"},
    package_module{"sg/volume_group", "LVM volume groups", "#vgchange_cmd,#vg"},
    package_module{"sg/filesystem", "file systems",
                   "#fs_name,#fs_server,#fs_directory,#fs_type,#fs_mount_opt,#fs_umount_opt,#fs_fsck_opt"},
    package_module{"sg/pev", "variables for its scripts", "#pev_"},
    package_module{"sg/external_pre", "scripts that start before all other parts", "#external_pre_script"},
    package_module{"sg/external", "scripts that start before the services", "#external_script"},
    package_module{"sg/acp", "who may run and halt it", "#user_name,#user_host,#user_role"},
};
// These stand for a base module and all optional ones.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> module_sets{
    {{"sg/all", "sg/failover"}, {"sg/default", "sg/failover"}, {"sg/multi_node_all", "sg/multi_node"}}};

constexpr std::string_view legacy_lines =
    "package_type FAILOVER,node_name *,auto_run YES,node_fail_fast_enabled NO,failover_policy CONFIGURED_NODE,"
    "failback_policy MANUAL,run_script,run_script_timeout NO_TIMEOUT,halt_script,halt_script_timeout NO_TIMEOUT,"
    "#service_name,#service_fail_fast_enabled,#service_halt_timeout,#subnet";

std::string template_lines(std::string_view list, const command_line& line) {
    std::string out = "\n";
    std::istringstream in{std::string(list)};
    for (std::string item; std::getline(in, item, ',');) {
        auto blank = std::min(item.find(' '), item.size());
        auto keyword = item.substr(0, blank);
        if (line.value('v', "2") == "2") out += keyword_comment(keyword.substr(keyword.starts_with('#') ? 1 : 0), true);
        if (line.has('p')) keyword = in_capitals(keyword);
        out += blank == item.size() ? keyword + '\n' : fmt::format("{:<31}{}\n", keyword, item.substr(blank));
    }
    return out;
}

std::string module_list() {
    std::string out;
    for (const auto& item : package_modules) out += fmt::format("{:<24}{}\n", item.name, item.purpose);
    for (const auto& [name, base] : module_sets) out += fmt::format("{:<24}{} and all optional modules\n", name, base);
    return out;
}

// As positions in package_modules.
result<std::set<std::size_t>> modules_named(const std::vector<std::string>& names) {
    std::set<std::size_t> out;
    for (const auto& name : names) {
        const auto* set = std::find_if(module_sets.begin(), module_sets.end(),
                                       [&name](const auto& item) { return item.first == name; });
        bool known = false;
        for (std::size_t i = 0; i < package_modules.size(); ++i) {
            const auto& own = package_modules.at(i).name;
            if (set == module_sets.end() ? own != name : i < base_modules && own != set->second) continue;
            out.insert(i);
            known = true;
        }
        if (!known) return fail("there is no module " + name + "; cmmakepkg -l lists the modules");
    }
    return out;
}

// The example, without its address and its service.
std::string control_script() {
    std::string out;
    std::istringstream in(example_control_script);
    for (std::string line; std::getline(in, line);) {
        auto end = line.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
        bool sets = end != 0 && end != std::string::npos && line.substr(end).starts_with("[0]=");
        out += (sets ? '#' + line.substr(0, end) + "[0]=\"\"" : line) + '\n';
    }
    return out;
}

}  // namespace

result<std::string> package_template(const command_line& line, const std::string& begun) {
    if (line.has('l')) return module_list();
    if (line.has('s')) return control_script();
    auto name = line.value('n');
    if (line.has('n') && !is_valid_name(name))
        return fail(fmt::format("'{}' is no package name; expected {}", name, name_rule));
    std::string out = line.value('v') == "0"
                          ? ""
                          : "# Fill this in, then: cmapplyconf -P FILE. `hactl help KEYWORD` explains a line.\n";
    out += template_lines(name.empty() ? "package_name" : "package_name " + name, line);
    if (line.has('p')) return out + template_lines(legacy_lines, line);
    if (line.has('i') && !line.has('m')) return fail("-i needs the modules to add: -m MODULE");
    auto chosen = modules_named(line.has('m') ? line.values('m') : std::vector<std::string>{"sg/all"});
    if (!chosen) return std::unexpected(chosen.error());
    auto bases = std::distance(chosen->begin(), chosen->lower_bound(base_modules));
    if (bases > (line.has('i') ? 0 : 1))
        return fail("a package has only one of sg/failover, sg/multi_node and sg/system_multi_node");
    if (line.has('i')) {
        out = begun;
    } else {
        if (bases == 0) chosen->insert(0);
        chosen->insert({base_modules, base_modules + 1});  // sg/basic and sg/priority
    }
    for (auto index : *chosen) out += template_lines(package_modules.at(index).lines, line);
    return out;
}

}  // namespace mainstay::hactl::cm
