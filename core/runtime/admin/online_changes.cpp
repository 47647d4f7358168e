#include "runtime/admin/online_changes.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/limits.hpp"
#include "cluster/leaving_parts.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/stray_words.hpp"
#include "model/links_in_use.hpp"
#include "model/mount_path.hpp"
#include "model/node_changes.hpp"
#include "model/parts.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/rules/check.hpp"
#include "model/rules/link_places.hpp"
#include "model/rules/service_copies.hpp"
#include "model/rules/shell_needs.hpp"
#include "model/syntax/changes.hpp"
#include "model/syntax/print.hpp"
#include "policy/next_nodes.hpp"
#include "policy/start_in_doubt.hpp"
#include "policy/subnet_outage.hpp"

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

void warn_of_short_limit(const package_config& package, const char* keyword, std::optional<duration> limit,
                         std::optional<duration> took, problems& found) {
    if (!limit || !took || *took <= *limit) return;
    checking::add_warning(found, checking::position(package.lines, keyword, package.where), keyword,
                          fmt::format("package {} needed {:.1f} s for that last time, so it may fail with this limit",
                                      package.name, std::chrono::duration<double>(*took).count()));
}

// Nobody knows which service is the monitor. The value that it has set stays, so nothing shows that it is gone.
void warn_of_lost_monitor(const package_config& before, const package_config& after, problems& found) {
    for (const auto& resource : after.generic_resources)
        for (const auto& going : resource.before_start ? std::vector<part>() : parts_only_in(before, after))
            if (going.kind == part_kind::service)
                return checking::add_warning(
                    found, after.where, "package_name",
                    name_of(going) + " is changed or removed. If nothing sets generic resource " + resource.name +
                        " any more, the next start waits for it, and the status can't foresee that. Try a move");
}

// Names a script of `after` that has never started in this running package, or is empty.
std::string untried_script(const cluster::state& now, const package_config& before, const package_config& after) {
    const auto coming = parts_only_in(after, before);
    const auto failed = cluster::parts_warned_of(now, after.name, "script_not_started");
    for (const auto& script : external_scripts_of(after))
        if (std::count(coming.begin(), coming.end(), script) > 0 ||
            std::count(failed.begin(), failed.end(), name_of(script)) > 0)
            return name_of(script);
    return policy::is_adding_a_part(now, after.name) ? "a part of an earlier change" : "";
}

// The former service ends before any new part is tried.
void judge_replaced_service(const cluster::state& now, const package_config& before, const package_config& after,
                            problems& found) {
    auto is_service = [](const part& item) { return item.kind == part_kind::service; };
    const auto going = parts_only_in(before, after);
    const auto coming = parts_only_in(after, before);
    const auto successor = std::find_if(coming.begin(), coming.end(), is_service);
    if (successor == coming.end() || std::none_of(going.begin(), going.end(), is_service)) return;
    if (const auto script = untried_script(now, before, after); !script.empty())
        return checking::add_error(
            found, after.where, "package_name",
            script + " has not started yet. If it fails, the new command of " + name_of(*successor) +
                " runs without it, when the former service has ended already",
            "two steps: add the script, wait for package_changed in hactl history, then change the service. Or halt "
            "the package first");
    checking::add_warning(found, after.where, "package_name",
                          "the new command of " + name_of(*successor) +
                              " can't be tried first. If it is wrong, package " + after.name + " fails on each node");
}

void refuse_end_of_subnet_wait(const cluster::state& now, const package_config& before, const package_config& after,
                               problems& found) {
    if (!policy::ends_wait_for_subnet(now, before, after)) return;
    checking::add_error(found, after.where, "package_name",
                        "package " + after.name + " waits for its subnet, which is down. With this change it would " +
                            (after.node_fail_fast ? "reset its node" : "fail") + " at once",
                        "two steps: repair the network or halt the package, then change it");
}

bool has_checks(const package_config& package) {
    return std::any_of(package.services.begin(), package.services.end(), [](const auto& item) {
        return !item.probes.check_command.empty() || !item.probes.ready_command.empty();
    });
}

// A failback waits while a part of the package is in doubt. A change ends that doubt before its own new parts are
// tried.
bool releases_a_move(const cluster::state& now, const configuration& wanted, const package_config& after) {
    if (!now.packages.at(after.name).active() || parts_only_in(after, *now.find_package(after.name)).empty() ||
        policy::start_in_doubt(now, after.name) != after.name)
        return false;
    auto mended = now;
    std::erase_if(mended.alarms,
                  [&after](const auto& item) { return item.first.starts_with(cluster::part_alarm(after.name)); });
    return policy::packages_to_move(mended, cluster::configure{print_configuration(wanted), {}}).contains(after.name);
}

// It was halted for a move, and its start waits for another package.
bool is_about_to_start(const cluster::state& now, const std::string& name) {
    const auto& item = now.packages.at(name);
    return !item.active() && item.owner && policy::plan(now).find(name)->where;
}

std::set<ip_address> heartbeat_addresses_in(const cluster_config& cluster) {
    std::set<ip_address> all;
    for (const auto& node : cluster.nodes)
        for (const auto& interface : node.interfaces)
            for (const auto& text : interface.heartbeat_ip)
                if (auto address = parse_address(text.substr(0, text.find('/')))) all.insert(*address);
    return all;
}

bool names_address(const std::string& command, const std::string& address) {
    const auto text = ' ' + command + ' ';
    const std::string_view signs = address.find(':') == std::string::npos ? "0123456789" : "0123456789abcdef:";
    auto goes_on = [&](std::size_t at) { return signs.find(text[at]) != std::string_view::npos; };
    for (auto at = text.find(address); at != std::string::npos; at = text.find(address, at + 1))
        if (!goes_on(at - 1) && !goes_on(at + address.size())) return true;
    return false;
}

// A server that listens on the former address, or a probe that asks it, would fail on one node after the other.
void refuse_addresses_left_in_commands(const package_config& before, const package_config& after,
                                       const configuration& wanted, problems& found) {
    const auto staying = relocatable_addresses(wanted.cluster, after);
    for (const auto& going : relocatable_addresses(wanted.cluster, before)) {
        auto is_it = [&going](const auto& item) { return item.address == going.address; };
        if (going.address.empty() || std::any_of(staying.begin(), staying.end(), is_it)) continue;
        for (const auto& service : after.services)
            for (const auto& [keyword, command] : {std::pair{"service_cmd", service.command},
                                                   std::pair{"service_ready_cmd", service.probes.ready_command},
                                                   std::pair{"service_check_cmd", service.probes.check_command}})
                if (names_address(command, going.address))
                    checking::add_error(found, checking::position(service.lines, keyword, service.where), keyword,
                                        "package " + after.name + " loses the address " + going.address +
                                            ", but this command still names it, and may then fail on each node",
                                        "a command without it; or halt the package first");
    }
}

// The configuration has to be valid with the former links too.
void refuse_without_way_back(const cluster_config& former, configuration wanted, problems& found) {
    const auto where = wanted.cluster.where;
    for (const auto& node : former.nodes)
        if (!former.heartbeats.empty() && node_named(wanted.cluster, node.name) == nullptr)
            checking::add_error(found, where, "",
                                node.name + " can't be removed while the heartbeat links of the others change",
                                "two steps: remove the node, then change the links");
    wanted.cluster = with_links_of(former, std::move(wanted.cluster));
    if (print_configuration(wanted).size() > limits::file_bytes)
        checking::add_error(found, where, "",
                            "with the former heartbeat links this configuration would be too large, so their change "
                            "could not be taken back",
                            "two steps: change the links, then add the rest");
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

problems against_untried_settings(const cluster::state& now, const configuration& wanted) {
    problems found;
    std::optional<std::set<std::string>> leaving;
    for (const auto& after : wanted.packages) {
        const auto* before = now.find_package(after.name);
        const auto known = now.packages.find(after.name);
        if (before == nullptr || known == now.packages.end()) continue;
        const auto& item = known->second;
        // After a failure, or while a service does not answer, the change may be the repair.
        const bool moves =
            item.phase == cluster::package_phase::halting || item.phase == cluster::package_phase::starting;
        const bool is_well = !item.failed && !item.failing && cluster::service_warning(now, after.name).empty();
        const bool is_renamed = wanted.cluster.name != now.config.cluster.name && has_checks(after);
        if (releases_a_move(now, wanted, after)) {
            checking::add_error(found, after.where, "package_name",
                                "package " + after.name +
                                    " would move as soon as this change ends its warning, so a mistake in the new part "
                                    "would end it on each node",
                                "two steps: end the warning in hactl status and let the package move (or pin it), then "
                                "add the new part");
        } else if (is_well && (is_renamed || needs_a_trial(*before, after)) &&
                   (item.active() || is_about_to_start(now, after.name))) {
            if (!leaving) leaving = policy::packages_to_move(now, cluster::configure{print_configuration(wanted), {}});
            // The log itself refuses other parts during a start or a halt.
            if (moves ? parts_of(after) == parts_of(*before) : !item.active() || leaving->contains(after.name))
                checking::add_error(
                    found, after.where, "package_name",
                    "package " + after.name + " is " +
                        (moves           ? to_string(item.phase)
                         : item.active() ? "about to move"
                                         : "about to start") +
                        ", so this change can't be tried first, and a mistake would end it on each node",
                    "two steps: let it move or halt it, then change its checks, variables or parts");
        }
        if (item.active()) {
            refuse_end_of_subnet_wait(now, *before, after, found);
            refuse_addresses_left_in_commands(*before, after, wanted, found);
            warn_of_lost_monitor(*before, after, found);
            judge_replaced_service(now, *before, after, found);
        }
        if (after.run_script_timeout != before->run_script_timeout)
            warn_of_short_limit(after, "run_script_timeout", after.run_script_timeout, item.start_took, found);
        if (after.halt_script_timeout != before->halt_script_timeout)
            warn_of_short_limit(after, "halt_script_timeout", after.halt_script_timeout, item.halt_took, found);
    }
    return found;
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

problems against_change_beside_links(const cluster::state& now, const configuration& wanted) {
    problems found;
    const auto& cluster = wanted.cluster;
    if (!now.formed() || (!now.former_links && !links_are_replaced(now.config.cluster, cluster))) return found;
    // A new node would have no former links to go back to.
    for (const auto& node : cluster.nodes)
        if (!now.find_node(node.name))
            checking::add_error(found, node.where, "node_name",
                                node.name + " can't be added while the heartbeat links of the others change",
                                "two steps: change the links, then add the node");
    const auto former = now.link_configurations().back();
    refuse_without_way_back(former, wanted, found);
    if (!now.former_links) refuse_shared_link_places({cluster, former}, found);
    const auto in_use = heartbeat_addresses_in(former);
    for (const auto& package : wanted.packages)
        for (const auto& item : relocatable_addresses(cluster, package))
            if (auto address = parse_address(item.address); address && in_use.contains(*address))
                checking::add_error(found, item.where, item.keyword,
                                    item.address + " is a heartbeat address until the former links are closed",
                                    "two steps: change the links, then give the address to the package");
    if (now.former_links && found.empty() &&
        print_configuration({with_links_of(now.config.cluster, cluster), {}}) != print_configuration({cluster, {}}))
        checking::add_error(found, cluster.where, "",
                            "the heartbeat links are still changing. If they are taken back, this change of links or "
                            "interfaces would be lost: try again in some seconds");
    return found;
}

problems about_strays_left_behind(const cluster::state& now, const configuration& wanted) {
    problems found;
    for (const auto& package : wanted.packages)
        for (const auto& node : wanted.cluster.nodes)
            if (!package.may_run_on(node.name) && now.alarms.contains(cluster::stray_alarm(package.name, node.name)))
                checking::add_warning(found, package.where, "package_name",
                                      "a part of " + package.name + " is active on " + node.name +
                                          " outside of the cluster. This change ends the alarm stray_part, but not "
                                          "that part: stop it there");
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
