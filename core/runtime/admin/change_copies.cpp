#include "runtime/admin/change_copies.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "cluster/leaving_parts.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/stray_words.hpp"
#include "model/mount_path.hpp"
#include "model/node_changes.hpp"
#include "model/parts.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/rules/check.hpp"
#include "model/rules/programs.hpp"
#include "model/rules/service_copies.hpp"
#include "model/syntax/changes.hpp"

namespace mainstay::runtime {

namespace {

// The log knows only the name of a service that is still ending, not its command.
void warn_of_ending_services(const cluster::state& now, const package_config& package, const part& coming,
                             const std::vector<std::string>& changing, problems& found) {
    auto warn = [&](const std::string& service, const std::string& instance) {
        checking::add_warning(found, package.where, "package_name",
                              service + " of package " + cluster::package_of(instance) +
                                  " may not have ended yet. If " + name_of(coming) +
                                  " is the same server, it would run twice: wait for package_changed in hactl history");
    };
    for (const auto& [instance, leaving] : now.leaving)
        for (const auto& [name, entry] : leaving.parts)
            if (name.starts_with(cluster::service_part("")) && name != name_of(coming) &&
                !cluster::still_there(now, package.name, name).empty())
                return warn(name, instance);
    for (const auto& instance : changing)
        if (cluster::package_of(instance) != package.name) return warn("a former service", instance);
}

// A service that gets another command keeps its name, so it is not among the leaving parts.
std::vector<std::string> packages_with_slow_change(const cluster::state& now) {
    std::vector<std::string> names;
    for (const auto& [name, item] : now.packages)
        if (!cluster::parts_warned_of(now, name, "change_takes_long").empty() ||
            !cluster::parts_warned_of(now, name, "storage_not_added").empty())
            names.push_back(name);
    return names;
}

// A script that is taken out is stopped with the new variables. Without its own, it may leave running what it has
// started.
void refuse_stop_with_other_variables(const package_config& before, const package_config& after, problems& found) {
    for (const auto& going : parts_only_in(before, after))
        for (const auto& variable : before.variables)
            if (is_script(going.kind) && std::count(after.variables.begin(), after.variables.end(), variable) == 0)
                return checking::add_error(found, after.where, "package_name",
                                           name_of(going) + " would be stopped without the value of pev_" +
                                               variable.first + " that it has now",
                                           "two steps: take the script out, wait for package_changed in hactl history, "
                                           "then change the variable");
}

// A stop gets the new value, because that may be a new password, or the repair of a failed halt.
void warn_of_other_variables(const package_config& before, const package_config& after, problems& found) {
    if (after.halt_script.empty() && (external_scripts_of(before).empty() || external_scripts_of(after).empty()))
        return;
    for (const auto& variable : before.variables)
        if (std::count(after.variables.begin(), after.variables.end(), variable) == 0)
            return checking::add_warning(
                found, after.where, "package_name",
                fmt::format("the scripts of {} will be stopped without the present value of pev_{}. If that tells them "
                            "what to stop, their server would run twice: halt the package first",
                            after.name, variable.first));
}

// A script that an earlier change has taken out needs its variables until its stop.
void refuse_other_variables_before_stop(const cluster::state& now, const std::string& instance,
                                        const package_config& after, problems& found) {
    const auto leaving = now.leaving.find(instance);
    if (leaving == now.leaving.end() || leaving->second.generation != now.packages.at(instance).generation) return;
    for (const auto& [name, entry] : leaving->second.parts)
        for (const auto& variable : now.find_package(instance)->variables)
            if (name.starts_with("external_") &&
                std::count(after.variables.begin(), after.variables.end(), variable) == 0)
                return checking::add_error(found, after.where, "package_name",
                                           name + " has not been stopped yet, and may need pev_" + variable.first +
                                               " for that: wait for package_changed in hactl history");
}

// The command of a service, or the path of a script. Else empty.
std::string program_of(const package_config& package, const part& item) {
    if (item.kind == part_kind::service) return item.detail;
    for (const auto& resource : package.resources)
        if (auto where = resource.where;
            item.kind == part_kind::resource && resource.name == item.name && resource.plugin == "init-script")
            return plain_path(init_script_of(resource, where));
    return is_script(item.kind) ? plain_path(item.kind == part_kind::control_script ? package.run_script : item.name)
                                : "";
}

// The other package may have named the script by any keyword.
void refuse_ending_script(const cluster::state& now, const package_config& package, const std::string& path,
                          problems& found) {
    for (const auto& row : part_kinds())
        if (auto text =
                is_script(row.kind) ? cluster::still_there(now, package.name, std::string(row.label) + path) : "";
            !text.empty())
            return checking::add_error(found, package.where, "package_name", std::move(text));
}

// The log refuses this for an ip_address line, but not for a resource.
void refuse_address_as_resource(const cluster::state& now, const package_config& package, problems& found) {
    for (const auto& resource : package.resources) {
        const auto address = address_of(resource);
        if (address.empty()) continue;
        auto text = cluster::still_there(now, package.name, cluster::address_part(address));
        for (const auto& [name, item] : now.packages)
            for (const auto& had : now.find_package(name)->addresses)
                if (item.active() && name != package.name && had.address == address)
                    text = fmt::format("package {} still has address {}: take it out in a change of its own", name,
                                       address);
        if (!text.empty()) checking::add_error(found, resource.where, "resource_plugin", std::move(text));
    }
}

// A script may choose its server by the name of its package, so this is a warning.
void warn_of_shared_init_scripts(const configuration& in_force, const configuration& wanted, problems& found) {
    std::map<std::string, const package_config*> as_resource;
    for (const auto& package : wanted.packages)
        for (const auto& item : package.resources)
            as_resource.emplace(program_of(package, {part_kind::resource, item.name}), &package);
    as_resource.erase("");
    if (as_resource.empty()) return;
    auto is_changed = [&in_force](const package_config& package) {
        const auto* before = find_package(in_force, package.name);
        return before == nullptr || parts_of(*before) != parts_of(package);
    };
    for (const auto& package : wanted.packages)
        for (const auto& item : parts_of(package))
            if (const auto other = as_resource.find(program_of(package, item));
                is_script(item.kind) && other != as_resource.end() && other->second != &package &&
                (is_changed(package) || is_changed(*other->second)))
                checking::add_warning(found, package.where, "package_name",
                                      fmt::format("packages {} and {} both run {}, so its server may run twice",
                                                  package.name, other->second->name, other->first));
}

// The nodes look only for the parts of the present configuration.
void warn_of_strays_out_of_sight(const cluster::state& now, const package_config& package, problems& found) {
    for (const auto& [id, node] : now.nodes) {
        const auto alarm = now.alarms.find(cluster::stray_alarm(package.name, node.name));
        const auto* former = alarm == now.alarms.end() ? nullptr : now.find_package(package.name);
        if (former == nullptr || !package.may_run_on(node.name)) continue;
        const bool has_same_resources = std::equal(former->resources.begin(), former->resources.end(),
                                                   package.resources.begin(), package.resources.end(), same_values);
        if (!has_same_resources || !parts_only_in(*former, package).empty())
            checking::add_warning(
                found, package.where, "package_name",
                "this change may end an alarm but not its cause, and then the package could run twice: " +
                    alarm->second.text);
    }
}

}  // namespace

problems against_handing_over(const cluster::state& now, const configuration& wanted) {
    std::map<std::string, std::string> given_up;  // with the package
    std::set<std::string> seen;
    problems found;
    for (const auto& [name, item] : now.packages) {
        const auto* before = now.find_package(name);
        const auto* after = find_package(wanted, cluster::package_of(name));
        if (!item.active() || before == nullptr || after == nullptr || !seen.insert(after->name).second) continue;
        refuse_stop_with_other_variables(*before, *after, found);
        refuse_other_variables_before_stop(now, name, *after, found);
        warn_of_other_variables(*before, *after, found);
        for (const auto& going : parts_only_in(*before, *after)) given_up[program_of(*before, going)] = after->name;
    }
    given_up.erase("");
    for (const auto& package : wanted.packages) refuse_address_as_resource(now, package, found);
    const auto changing = packages_with_slow_change(now);
    if (given_up.empty() && now.leaving.empty() && changing.empty()) return found;
    for (const auto& package : wanted.packages) {
        const auto* known = now.find_package(package.name);
        const auto before = known == nullptr ? package_config() : *known;
        const auto had = parts_of(before);
        for (const auto& coming : parts_of(package)) {
            // A resource may keep its name, and get another script.
            const auto program = program_of(package, coming);
            if (std::count(had.begin(), had.end(), coming) > 0 && program_of(before, coming) == program) continue;
            if (coming.kind != part_kind::service && !program.empty())
                refuse_ending_script(now, package, program, found);
            if (coming.kind == part_kind::service) warn_of_ending_services(now, package, coming, changing, found);
            auto from = given_up.find(program);
            auto is_same = [&](const part& item) { return program_of(before, item) == from->first; };
            if (from == given_up.end() || std::any_of(had.begin(), had.end(), is_same)) continue;
            checking::add_error(found, package.where, "package_name",
                                name_of(coming) + " runs what this change takes out of package " + from->second +
                                    ", and could start before that has ended",
                                "two steps: take it out, wait for package_changed in hactl history, then add it");
        }
    }
    return found;
}

problems about_strays_left_behind(const cluster::state& now, const configuration& wanted) {
    problems found;
    auto is_taken_out = [&now](const package_config& package, const std::string& node) {
        const auto* before = now.find_package(package.name);
        return before != nullptr && before->may_run_on(node) && !package.may_run_on(node);
    };
    for (const auto& package : wanted.packages)
        for (const auto& node : wanted.cluster.nodes)
            if (is_taken_out(package, node.name) && now.alarms.contains(cluster::stray_alarm(package.name, node.name)))
                checking::add_warning(found, package.where, "package_name",
                                      "a part of " + package.name + " is active on " + node.name +
                                          " outside of the cluster. If this change ends the alarm stray_part, that "
                                          "part still runs: stop it there");
    for (const auto& package : wanted.packages) warn_of_strays_out_of_sight(now, package, found);
    for (const auto& [id, node] : now.nodes) {
        if (node_named(wanted.cluster, node.name) != nullptr) continue;
        for (const auto& package : wanted.packages)
            if (const auto alarm = now.alarms.find(cluster::stray_alarm(package.name, node.name));
                alarm != now.alarms.end())
                checking::add_error(
                    found, wanted.cluster.where, "node_name",
                    "the cluster would forget this, so that part could run twice: " + alarm->second.text +
                        (node.status == cluster::node_status::up ? "" : cluster::stray_as_last_heard(node.name)));
    }
    return found;
}

problems about_new_commands(const configuration& in_force, const configuration& wanted) {
    std::set<std::pair<std::string, std::string>> known;
    std::map<std::string, const package_config*> runs;  // by command
    for (const auto& package : in_force.packages)
        for (const auto& service : package.services) known.emplace(package.name, service.command);
    for (const auto& package : wanted.packages)
        for (const auto& service : package.services)
            if (known.contains({package.name, service.command})) runs.emplace(service.command, &package);
    problems found;
    warn_of_shared_init_scripts(in_force, wanted, found);
    for (const auto& package : wanted.packages)
        for (const auto& service : package.services) {
            if (known.contains({package.name, service.command})) continue;
            const auto where = checking::position(service.lines, "service_cmd", service.where);
            if (service.command.ends_with('&') && !service.command.ends_with("\\&"))
                checking::add_error(found, where, "service_cmd",
                                    "with & the command ends at once, and that is a failure of the service",
                                    "a command that stays in the foreground");
            const auto other = runs.find(service.command);
            if (other != runs.end() && other->second->variables == package.variables &&
                !line_to_recognise(package, service).empty())
                checking::add_warning(found, where, "service_cmd",
                                      "package " + other->second->name + " has the same command, so it will run twice");
        }
    return found;
}

}  // namespace mainstay::runtime
