#include "runtime/admin/change_trials.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "cluster/dependents.hpp"
#include "cluster/service_warnings.hpp"
#include "model/parts.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/rules/check.hpp"
#include "model/syntax/changes.hpp"
#include "model/syntax/print.hpp"
#include "policy/next_nodes.hpp"
#include "policy/start_in_doubt.hpp"
#include "policy/subnet_outage.hpp"

namespace mainstay::runtime {

namespace {

// The slowest instance counts.
void warn_of_short_limit(const cluster::state& now, const package_config& package, const char* keyword,
                         std::optional<duration> limit, std::optional<duration> cluster::package_state::* last_time,
                         problems& found) {
    duration took{0};
    for (const auto& instance : now.instances(package))
        if (const auto known = now.packages.find(instance); known != now.packages.end())
            took = std::max(took, (known->second.*last_time).value_or(took));
    if (!limit || took <= *limit) return;
    checking::add_warning(found, checking::position(package.lines, keyword, package.where), keyword,
                          fmt::format("package {} needed {:.1f} s for that last time, so it may fail with this limit",
                                      package.name, std::chrono::duration<double>(took).count()));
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

std::vector<std::string> active_instances(const cluster::state& now, const package_config& package) {
    auto all = now.instances(package);
    std::erase_if(all,
                  [&now](const auto& name) { return !now.packages.contains(name) || !now.packages.at(name).active(); });
    return all;
}

// Names a script of `after` that has never started in this running package, or is empty.
std::string untried_script(const cluster::state& now, const package_config& before, const package_config& after) {
    const auto coming = parts_only_in(after, before);
    for (const auto& instance : active_instances(now, before)) {
        const auto failed = cluster::parts_warned_of(now, instance, "script_not_started");
        for (const auto& script : external_scripts_of(after))
            if (std::count(coming.begin(), coming.end(), script) > 0 ||
                std::count(failed.begin(), failed.end(), name_of(script)) > 0)
                return name_of(script);
        if (policy::is_adding_a_part(now, instance)) return "a part of an earlier change";
    }
    return {};
}

// "package a may fail on each node, and take b, c down"
std::string cost_of_a_mistake(const cluster::state& now, const package_config& package) {
    std::set<std::string> dependents;
    for (const auto& instance : active_instances(now, package))
        for (const auto& name : cluster::all_active_dependents(now, instance))
            dependents.insert(cluster::package_of(name));
    std::string names;
    for (const auto& name : dependents) names += (names.empty() ? "" : ", ") + name;
    return "package " + package.name +
           (package.everywhere() ? " may fail on all nodes at once" : " may fail on each node") +
           (names.empty() ? "" : ", and take " + names + " down");
}

// The package runs without this service, which has not stayed up since it was added. So its successor gets a trial too.
bool has_failed_its_trial(const cluster::state& now, const package_config& package, const part& service) {
    const auto instances = active_instances(now, package);
    return std::all_of(instances.begin(), instances.end(), [&](const auto& instance) {
        const auto failed = cluster::parts_warned_of(now, instance, "service_not_started");
        return std::count(failed.begin(), failed.end(), name_of(service)) > 0;
    });
}

// The former service ends before any new part is tried.
void judge_replaced_service(const cluster::state& now, const package_config& before, const package_config& after,
                            problems& found) {
    auto is_service = [](const part& item) { return item.kind == part_kind::service; };
    auto going = parts_only_in(before, after);
    std::erase_if(going, [&](const part& item) { return has_failed_its_trial(now, before, item); });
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
    const bool resets = std::any_of(after.services.begin(), after.services.end(), [&coming](const auto& service) {
        return service.fail_fast && service.restart_max &&
               std::any_of(coming.begin(), coming.end(), [&service](const part& item) {
                   return item.kind == part_kind::service && item.name == service.name;
               });
    });
    const auto head = "the new command of " + name_of(*successor) + " can't be tried first. If it is wrong, ";
    if (resets && active_instances(now, before).size() > 1)
        return checking::add_error(found, after.where, "package_name",
                                   head + "all nodes that run package " + after.name + " may be reset at once",
                                   "service_fail_fast_enabled no for this change. Put it back when the service runs");
    checking::add_warning(found, after.where, "package_name",
                          head + cost_of_a_mistake(now, before) + (resets ? ". Each failure may reset its node" : ""));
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

bool names_address(const std::string& command, const std::string& address) {
    const auto text = ' ' + command + ' ';
    const std::string_view signs = !address.contains(':') ? "0123456789" : "0123456789abcdef:";
    auto goes_on = [&](std::size_t at) { return signs.contains(text[at]); };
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

// `leaving` keeps the packages that `wanted` would move, because that takes long to find.
void refuse_change_in_a_move(const cluster::state& now, const package_config& before, const package_config& after,
                             const configuration& wanted, std::optional<std::set<std::string>>& leaving,
                             problems& found) {
    const auto known = now.packages.find(after.name);
    if (known == now.packages.end()) return;  // a multi-node package does not move
    const auto& item = known->second;
    // After a failure, or while a service does not answer, the change may be the repair.
    const bool moves = item.phase == cluster::package_phase::halting || item.phase == cluster::package_phase::starting;
    const bool is_well = !item.failed && !item.failing && cluster::service_warning(now, after.name).empty();
    const bool is_renamed = wanted.cluster.name != now.config.cluster.name && has_checks(after);
    if (releases_a_move(now, wanted, after)) {
        checking::add_error(found, after.where, "package_name",
                            "package " + after.name +
                                " would move as soon as this change ends its warning, so a mistake in the new part "
                                "would end it on each node",
                            "two steps: end the warning in hactl status and let the package move (or pin it), then "
                            "add the new part");
    } else if (is_well && (is_renamed || needs_a_trial(before, after)) &&
               (item.active() || is_about_to_start(now, after.name))) {
        if (!leaving) leaving = policy::packages_to_move(now, cluster::configure{print_configuration(wanted), {}});
        // The log itself refuses other parts during a start or a halt.
        if (moves ? parts_of(after) == parts_of(before) : !item.active() || leaving->contains(after.name))
            checking::add_error(found, after.where, "package_name",
                                "package " + after.name + " is " +
                                    (moves           ? to_string(item.phase)
                                     : item.active() ? "about to move"
                                                     : "about to start") +
                                    ", so this change can't be tried first, and a mistake would end it on each node",
                                "two steps: let it move or halt it, then change its checks, variables or parts");
    }
}

}  // namespace

problems against_untried_settings(const cluster::state& now, const configuration& wanted) {
    problems found;
    std::optional<std::set<std::string>> leaving;
    for (const auto& after : wanted.packages) {
        const auto* before = now.find_package(after.name);
        if (before == nullptr) continue;
        refuse_change_in_a_move(now, *before, after, wanted, leaving, found);
        if (!active_instances(now, *before).empty()) {
            refuse_end_of_subnet_wait(now, *before, after, found);
            refuse_addresses_left_in_commands(*before, after, wanted, found);
            warn_of_lost_monitor(*before, after, found);
            judge_replaced_service(now, *before, after, found);
        }
        if (after.run_script_timeout != before->run_script_timeout)
            warn_of_short_limit(now, after, "run_script_timeout", after.run_script_timeout,
                                &cluster::package_state::start_took, found);
        if (after.halt_script_timeout != before->halt_script_timeout)
            warn_of_short_limit(now, after, "halt_script_timeout", after.halt_script_timeout,
                                &cluster::package_state::halt_took, found);
    }
    return found;
}

}  // namespace mainstay::runtime
