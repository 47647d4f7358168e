#include "runtime/admin/change_questions.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "cluster/service_warnings.hpp"
#include "model/node_changes.hpp"
#include "model/parts.hpp"
#include "model/rules/check.hpp"
#include "model/rules/shell_needs.hpp"
#include "model/syntax/changes.hpp"

namespace mainstay::runtime {

namespace {

// Leaves out the subnets that are monitored. Empty if a new script may bring the subnet.
std::map<std::string, source_position> subnets_of_added_addresses(const package_config& before,
                                                                  const package_config& after) {
    std::map<std::string, source_position> found;
    const auto coming = parts_only_in(after, before);
    if (std::any_of(coming.begin(), coming.end(), [](const part& item) { return is_script(item.kind); })) return found;
    for (const auto& item : after.addresses)
        if (std::count(coming.begin(), coming.end(), part{part_kind::address, item.address, item.subnet}) > 0)
            found.emplace(item.subnet, item.where);
    for (const auto& item : after.monitored_subnets) found.erase(item.subnet);
    return found;
}

}  // namespace

void require_added_services(const cluster::state& now, std::vector<named_program>& programs) {
    std::set<std::pair<std::string, std::string>> known;
    for (const auto& item : programs_of(now.config)) known.emplace(item.package, item.path);
    std::set<std::string> with_new_script;
    std::vector<named_program> needed;
    // Scripts stand before the services of their package.
    for (auto& item : programs) {
        const bool is_file = item.path.starts_with('/') || item.path.starts_with(shell_prefix);
        if (!is_file || known.contains({item.package, item.path})) continue;
        if (item.keyword.starts_with("external_")) with_new_script.insert(item.package);
        if (!item.keyword.starts_with("service_") || with_new_script.contains(item.package)) continue;
        auto at_once = item;
        at_once.required = true;
        at_once.nodes.clear();
        for (const auto& [name, package] : now.packages)
            if (package.active() && cluster::package_of(name) == item.package &&
                std::erase(item.nodes, now.node_name(package.owner)) > 0)
                at_once.nodes.push_back(now.node_name(package.owner));
        if (at_once.nodes.empty()) continue;
        item.alone = false;
        needed.push_back(std::move(at_once));
    }
    programs.insert(programs.end(), needed.begin(), needed.end());
}

void note_active_nodes(const cluster::state& now, std::vector<named_program>& programs) {
    std::map<std::string, std::vector<std::string>> active;
    for (const auto& [name, package] : now.packages)
        if (package.active()) active[cluster::package_of(name)].push_back(now.node_name(package.owner));
    for (auto& item : programs)
        if (item.path.starts_with(unit_prefix)) item.active_on = active[item.package];
}

problems against_unseen_owner(const cluster::state& asked_in, const cluster::state& now, const configuration& wanted,
                              const program_looks& looks) {
    problems found;
    for (const auto& [name, item] : now.packages) {
        const auto* after = item.active() ? find_package(wanted, cluster::package_of(name)) : nullptr;
        const auto then = asked_in.packages.find(name);
        if (after == nullptr || then == asked_in.packages.end() || !needs_a_trial(*now.find_package(name), *after))
            continue;
        const auto owner = now.node_name(item.owner);
        const auto look = looks.find(owner);
        std::string text;
        if (then->second.generation != item.generation ||
            (then->second.phase != item.phase && item.phase == cluster::package_phase::halting))
            text = "package " + name + " was started, moved or halted while this change was checked: try again";
        else if (look != looks.end() && !look->second.silence.empty() &&
                 now.nodes.at(item.owner).status == cluster::node_status::up)
            text = fmt::format(
                "{} runs package {} and would use the new settings at once, but could not check them: {}. Try "
                "again when it answers, or halt the package first",
                owner, name, look->second.silence);
        if (!text.empty()) checking::add_error(found, after->where, "package_name", std::move(text));
    }
    return found;
}

std::vector<named_program> scripts_to_stop(const cluster::state& now, const configuration& wanted) {
    std::vector<named_program> out;
    for (const auto& [name, running] : now.packages) {
        const auto* before = now.find_package(name);
        const auto* after = find_package(wanted, cluster::package_of(name));
        if (running.phase != cluster::package_phase::running || before == nullptr || after == nullptr) continue;
        const auto not_started = cluster::parts_warned_of(now, name, "script_not_started");
        for (const auto& going : parts_only_in(*before, *after))
            if (is_script(going.kind) && going.name.starts_with('/') &&
                std::count(not_started.begin(), not_started.end(), name_of(going)) == 0)
                out.push_back({.path = going.name,
                               .package = after->name,
                               .keyword = "package_name",
                               .where = after->where,
                               .nodes = {now.node_name(running.owner)},
                               .goes = true});
    }
    return out;
}

std::vector<named_program> added_mount_points(const cluster::state& now, const configuration& wanted) {
    std::vector<named_program> out;
    for (const auto& after : wanted.packages)
        for (const auto& item : after.filesystems) {
            const auto* before = now.find_package(after.name);
            auto is_it = [&item](const auto& known) { return known.directory == item.directory; };
            if (before != nullptr && std::any_of(before->filesystems.begin(), before->filesystems.end(), is_it))
                continue;
            out.push_back({std::string(filled_prefix) + item.directory, after.name, "fs_directory",
                           checking::position(item.lines, "fs_directory", item.where)});
            for (const auto& node : wanted.cluster.nodes)
                if (after.may_run_on(node.name)) out.back().nodes.push_back(node.name);
            for (const auto& [name, running] : now.packages)
                if (running.active() && cluster::package_of(name) == after.name)
                    out.back().active_on.push_back(now.node_name(running.owner));
        }
    return out;
}

std::vector<named_program> added_subnets(const cluster::state& now, const configuration& wanted) {
    std::vector<named_program> out;
    for (const auto& [name, running] : now.packages) {
        const auto* before = now.find_package(name);
        const auto* after = find_package(wanted, cluster::package_of(name));
        const auto* node = node_named(wanted.cluster, now.node_name(running.owner));
        if (!running.active() || before == nullptr || after == nullptr || node == nullptr) continue;
        for (const auto& item : after->monitored_subnets) {
            auto is_it = [&item](const auto& known) { return known.subnet == item.subnet; };
            if (std::any_of(before->monitored_subnets.begin(), before->monitored_subnets.end(), is_it)) continue;
            if (item.partial && !is_on(*node, item.subnet)) continue;
            out.push_back({std::string(subnet_prefix) + item.subnet,
                           after->name,
                           "monitored_subnet",
                           checking::position(after->lines, "monitored_subnet", after->where),
                           {node->name}});
        }
        for (const auto& [subnet, where] : subnets_of_added_addresses(*before, *after))
            out.push_back({std::string(subnet_prefix) + subnet, after->name, "ip_subnet", where, {node->name}});
    }
    return out;
}

}  // namespace mainstay::runtime
