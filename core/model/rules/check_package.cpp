// Rules for packages: where they may run, what they bring with them.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/command_line.hpp"
#include "base/engines.hpp"
#include "base/limits.hpp"
#include "base/shell_words.hpp"
#include "base/unit_name.hpp"
#include "model/address.hpp"
#include "model/mount_path.hpp"
#include "model/parts.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/rules/check.hpp"
#include "model/rules/programs.hpp"
#include "model/rules/root_commands.hpp"
#include "model/toolkit.hpp"
#include "model/value.hpp"

namespace mainstay::checking {

namespace {

using first_seen = std::map<std::string, std::pair<std::string, source_position>>;  // name -> package, where

std::string seen_text(const std::pair<std::string, source_position>& first) {
    return "first in package " + first.first + ", " + to_string(first.second);
}

// Addresses of packages and nodes together: each may stand once.
using address_book = std::map<ip_address, std::string>;

address_book node_addresses(const cluster_config& cluster) {
    address_book book;
    for (const auto& node : cluster.nodes) {
        for (const auto& interface : node.interfaces) {
            for (const auto* list : {&interface.heartbeat_ip, &interface.stationary_ip}) {
                for (const auto& text : *list) {
                    if (auto address = parse_subnet(text)) book.emplace(address->network, "node " + node.name);
                }
            }
        }
    }
    for (const auto& device : cluster.stonith)
        for (const auto& [node, params] : device.node_params)
            for (const auto& param : params)
                if (auto address = param.name == "host" ? parse_address(param.value) : std::nullopt)
                    book.emplace(*address, "the fencing device of node " + node);
    return book;
}

void check_subnet_of(const cluster_config& cluster, const package_config& package, const package_address& address,
                     problems& found) {
    auto subnet = parse_subnet(address.subnet);
    auto plain = parse_address(address.address);
    if (!plain) return;
    if (!subnet) {
        if (!address.subnet.empty()) return;  // an ip_subnet the parser refused
        add_missing(found, address.where, "ip_address", address.address + " stands under no ip_subnet",
                    "an ip_subnet line above it");
        return;
    }
    bool known = std::any_of(cluster.subnets.begin(), cluster.subnets.end(),
                             [&subnet](const std::string& text) { return parse_subnet(text) == subnet; });
    if (subnet->prefix == (subnet->network.v6 ? 128U : 32U)) {
        // A floating address of a hosting company: no interface has another address in its subnet.
        add_error(found, position(package.lines, "ip_subnet " + address.subnet, address.where), "ip_subnet",
                  address.subnet + " is one address: by it no interface is found",
                  "instead of ip_subnet and ip_address: resource_name address, resource_plugin relocatable-ip, "
                  "resource_param address " +
                      address.address + ", resource_param subnet " + address.subnet +
                      ", resource_param interface eth0");
        return;
    }
    if (!known && !cluster.name.empty()) {
        auto network = subnet->network;
        auto where = position(package.lines, "ip_subnet " + address.subnet,
                              position(package.lines, "ip_subnet " + to_string(network), address.where));
        std::string list;
        for (const auto& text : cluster.subnets) (list += list.empty() ? "" : ", ") += text;
        add_error(found, where, "ip_subnet", address.subnet + " is no subnet of the cluster",
                  list.empty() ? "a heartbeat_ip, stationary_ip or subnet line for it in the cluster part"
                               : "one of " + list + ", or a subnet line for it in the cluster part");
    }
    if (!contains(*subnet, *plain)) {
        std::string right;
        for (const auto& text : cluster.subnets) {
            auto other = parse_subnet(text);
            if (other && contains(*other, *plain)) right = "ip_subnet " + text;
        }
        add_error(found, address.where, "ip_address",
                  address.address + " is outside " + address.subnet +
                      (right.empty() ? " and every other subnet of the cluster" : ""),
                  right.empty() ? "an address in " + address.subnet : right + " above it");
    } else if (is_reserved_in(*subnet, *plain)) {
        add_error(found, address.where, "ip_address", address.address + " names the subnet, not a host in it",
                  "an address inside " + address.subnet);
    }
}

void check_owner(const package_config& package, const std::string& text, const source_position& where,
                 const char* keyword, address_book& book, problems& found) {
    auto plain = parse_address(text);
    if (!plain) return;
    auto [first, fresh] = book.emplace(*plain, "package " + package.name + " (" + to_string(where) + ")");
    if (fresh) return;
    // Either of two packages may be the new one, so both places are named.
    add_error(found, where, keyword, text + " is also an address of " + first->second,
              "an address that nobody else has");
}

// The address brings a route for its whole subnet. On the wrong interface, that cuts the node off.
void check_address_resource(const cluster_config& cluster, const package_config& package,
                            const plugin_instance& resource, problems& found) {
    const auto plain = parse_address(address_of(resource));
    const auto subnet = parse_subnet(subnet_named_by(resource));
    if (!plain || !subnet || subnet->prefix >= (plain->v6 ? 127U : 31U)) return;
    if (contains(*subnet, *plain) && is_reserved_in(*subnet, *plain))
        add_error(found, resource.where, "resource_param", to_string(*plain) + " names the subnet, not a host in it",
                  "an address inside " + to_string(*subnet));
    for (const auto& node : cluster.nodes)
        for (const auto& text : cluster.subnets) {
            const auto own = parse_subnet(text);
            const auto* usual = interface_on(node, text);
            const auto named = interface_named_for(resource, node.name);
            if (!package.may_run_on(node.name) || !own || usual == nullptr || named.empty() || named == usual->name)
                continue;
            const bool is_inside = contains(*own, subnet->network);
            const auto words = fmt::format("on {}, {} takes traffic for {} away from {}. That may cut {} off", named,
                                           to_string(*subnet), text, usual->name, node.name);
            if (named == "lo" && (is_inside || contains(*subnet, own->network)))
                return add_error(found, resource.where, "resource_param", words,
                                 "another interface, or a subnet of this one address");
            if (is_inside && subnet->prefix > own->prefix)
                return add_warning(found, resource.where, "resource_param", words);
        }
}

void check_package_addresses(const configuration& config, const package_config& package, address_book& book,
                             problems& found) {
    for (const auto& address : package.addresses) {
        check_subnet_of(config.cluster, package, address, found);
        check_owner(package, address.address, address.where, "ip_address", book, found);
    }
    for (const auto& resource : package.resources) {
        check_owner(package, address_of(resource), resource.where, "resource_plugin", book, found);
        check_address_resource(config.cluster, package, resource, found);
    }
}

void check_script(const package_config& package, const std::string& path, const char* keyword, problems& found) {
    if (path.empty() || path.front() == '/') return;
    add_error(found, position(package.lines, keyword, package.where), keyword, "'" + path + "' is no absolute path",
              "a path that starts with /");
}

void check_log_file(const package_config& package, problems& found) {
    check_script(package, package.script_log_file, "script_log_file", found);
    const auto path = package.script_log_file.empty() ? std::string() : plain_path(package.script_log_file);
    if (path.contains("/../"))
        add_error(found, position(package.lines, "script_log_file", package.where), "script_log_file",
                  package.script_log_file + " goes up with ..", "the path as it is without ..");
    for (const char* ours : {"/var/lib/mainstay/", "/etc/mainstay/", "/dev/", "/proc/", "/sys/"})
        if (path.starts_with(ours) && path != "/dev/null" && !path.starts_with("/dev/shm/"))
            add_error(found, position(package.lines, "script_log_file", package.where), "script_log_file",
                      std::string(ours) + " has this node's own files", "a file elsewhere, such as in /var/log");
    bool by_name = package.script_log_file.empty() && package.name == "mainstayd";
    if (by_name || path == "/var/log/mainstay/mainstayd.log")
        add_error(found, by_name ? package.where : position(package.lines, "script_log_file", package.where),
                  by_name ? "package_name" : "script_log_file",
                  "/var/log/mainstay/mainstayd.log is the log of this node's service",
                  by_name ? "another name" : "another file");
    // This is no error, because a cluster may have such a package already.
    const auto log = path.empty() ? "/var/log/mainstay/" + package.name + ".log" : path;
    if (log == "/var/log/mainstay/invitation.log" || log == "/var/log/mainstay/guard.log")
        add_warning(
            found, package.where, "package_name",
            log + " is a log of Mainstay, and this package would push its lines out; name another script_log_file");
}

// SG 3.12: the control script says command and restarts.
void check_scripted(const package_config& package, const service_config& service, problems& found) {
    if (package.run_script.empty()) {
        add_missing(found, service.where, "service_name",
                    "service " + service.name + " of package " + package.name + " has no command",
                    "a service_cmd line below, or a run_script that starts it with cmrunserv");
        return;
    }
    // A control script is one file for both; elsewhere the line was more likely forgotten.
    if (package.run_script != package.halt_script) {
        add_warning(found, service.where, "service_name",
                    "service " + service.name + " has no service_cmd: " + package.run_script +
                        " has to start it with cmrunserv");
    }
    auto restart = service.lines.find("service_restart");
    if (restart == service.lines.end()) return;
    add_warning(found, restart->second, "service_restart",
                "has no effect without service_cmd: the script says it, with cmrunserv -r");
}

// Variables, exec or cd may stand before the path.
bool starts_with_absolute_path(const std::string& command) {
    // A command inside of a word would come first in the list.
    const auto all = simple_commands_of(command.substr(0, std::min(command.find("$("), command.find('`'))));
    if (all.empty()) return false;
    const auto& words = all.front().words;
    const auto path = std::find_if(words.begin(), words.end(), [](const std::string& word) {
        return word != "exec" && word != "cd" && word.find('=') >= word.find('/');
    });
    return path != words.end() && path->starts_with('/');
}

void check_probes(const service_config& service, problems& found) {
    const auto& probes = service.probes;
    auto command = [&](const char* keyword, const std::string& text) {
        if (text.empty()) return;
        auto where = position(service.lines, keyword, service.where);
        for (auto& slip : slips_in_command(text, service.user.empty()))
            add_warning(found, where, keyword, std::move(slip));
        if (service.by_script()) {
            add_error(found, where, keyword, "service " + service.name + " has no service_cmd",
                      "a service_cmd line: a service that cmrunserv starts is not asked");
        } else if (!starts_with_absolute_path(text)) {
            add_warning(found, where, keyword,
                        "the command does not start with an absolute path, and it gets no PATH of yours");
        }
    };
    command("service_ready_cmd", probes.ready_command);
    command("service_check_cmd", probes.check_command);
    if (!probes.check_command.empty()) return;
    auto unused = [&](const char* keyword) {
        if (auto line = service.lines.find(keyword); line != service.lines.end())
            add_warning(found, line->second, keyword, "has no effect without service_check_cmd");
    };
    unused("service_check_interval");
    if (probes.ready_command.empty()) unused("service_check_timeout");
    unused("service_check_tries");
}

void check_service_user(const service_config& service, problems& found) {
    if (service.user.empty()) return;
    auto where = position(service.lines, "service_user", service.where);
    if (service.by_script())
        add_error(found, where, "service_user", "service " + service.name + " has no service_cmd",
                  "a service_cmd line: a service that cmrunserv starts runs as root");
    for (const auto* line : {&service.command, &service.probes.ready_command, &service.probes.check_command})
        if (needs_root_to_change_user(*line))
            return add_error(
                found, where, "service_user",
                "a command of service " + service.name + " changes its user too, and only root may do that",
                "the commands without setpriv, su or runuser");
}

void check_service(const package_config& package, const service_config& service, problems& found) {
    if (service.halt_timeout.count() == 0 && service.lines.contains("service_halt_timeout")) {
        add_warning(found, position(service.lines, "service_halt_timeout", service.where), "service_halt_timeout",
                    "0 is no time to end: each halt and each move kills service " + service.name +
                        " (SIGKILL), and a database has to recover when it starts again");
    }
    check_probes(service, found);
    check_service_user(service, found);
    if (service.by_script()) return check_scripted(package, service, found);
    for (auto& slip : slips_in_command(service.command, service.user.empty()))
        add_warning(found, position(service.lines, "service_cmd", service.where), "service_cmd", std::move(slip));
    if (!package.everywhere() && starts_in_an_engine(bare_words_of(service.command)))
        add_warning(found, position(service.lines, "service_cmd", service.where), "service_cmd",
                    "if this starts a container or a virtual machine, a halt may not end it; use a resource with the "
                    "plugin systemd-unit, and give its unit an ExecStop=");
    if (!starts_with_absolute_path(service.command) && !service.command.starts_with("$SGSBIN/")) {
        add_warning(found, position(service.lines, "service_cmd", service.where), "service_cmd",
                    "the command does not start with an absolute path, and services get no PATH of yours");
    }
    if (service.fail_fast && !service.restart_max) {
        add_warning(found, position(service.lines, "service_fail_fast_enabled", service.where),
                    "service_fail_fast_enabled", "has no effect: restarts are unlimited, so the service never fails");
    } else if (service.fail_fast && package.failover_limit == 0 && !package.everywhere()) {
        add_warning(found, position(service.lines, "service_fail_fast_enabled", service.where),
                    "service_fail_fast_enabled",
                    "a service that always fails resets one node after the other, without end: give the package a "
                    "failover_limit");
    }
}

// Scripts see them in capitals. Not for the parser: a log may have both.
void check_variables(const package_config& package, problems& found) {
    std::map<std::string, std::string> seen;
    std::size_t size = 0;
    for (const auto& [name, value] : package.variables) {
        auto before = size;
        size += name.size() + value.size();
        if (before <= limits::variables_bytes && size > limits::variables_bytes)
            add_error(found, position(package.lines, "pev_" + name, package.where), "pev_" + name,
                      "the variables of package " + package.name + " are too large for a process",
                      "at most " + std::to_string(limits::variables_bytes >> 10U) +
                          " KiB of them; put the rest into a "
                          "file that the scripts read");
        auto capitals = name;
        for (char& c : capitals) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
        auto [first, fresh] = seen.emplace(capitals, name);
        if (fresh) continue;
        auto at = [&package](const std::string& each) { return position(package.lines, "pev_" + each, package.where); };
        bool later = at(first->second).line <= at(name).line;
        add_error(found, at(later ? name : first->second), "pev_" + (later ? name : first->second),
                  "given twice: scripts see it as PEV_" + capitals + ", and so pev_" + (later ? first->second : name) +
                      " on line " + std::to_string(at(later ? first->second : name).line),
                  "one of the two lines");
    }
}

// Whoever deletes the lines that are refused must not get a package that shows `running` and starts nothing.
void check_toolkits(const package_config& package, problems& found) {
    auto scripts = external_scripts_of(package);
    std::set<std::string> told;
    for (const auto& [name, value] : package.attributes) {
        auto toolkit = toolkit_of(name);
        auto is_its = [&toolkit](const part& script) { return is_script_of(toolkit, script.name); };
        if (std::none_of(scripts.begin(), scripts.end(), is_its) && told.insert(toolkit).second)
            add_missing(found, position(package.lines, name, package.where), name,
                        "no script of the toolkit reads this, so the package would not start its application",
                        "an operation_sequence or external_script line for a script in $SGCONF/scripts/" + toolkit +
                            "/; or pev_NAME for a script of your own");
    }
}

void check_timeouts(const package_config& package, problems& found) {
    auto warn = [&](const char* keyword, std::string text) {
        add_warning(found, position(package.lines, keyword, package.where), keyword, std::move(text));
    };
    constexpr duration least{1'000'000};
    constexpr const char* too_short = "is shorter than 1s: on a busy machine a healthy step takes longer, and fails";
    if (package.run_script_timeout && *package.run_script_timeout < least) warn("run_script_timeout", too_short);
    if (!package.halt_script_timeout) return;
    duration halting{0};
    for (const auto& service : package.services)
        if (service.lines.contains("service_halt_timeout")) halting += service.halt_timeout;
    if (*package.halt_script_timeout <= halting)
        warn("halt_script_timeout",
             "is not longer than the service_halt_timeout of the services together, " + duration_text(halting));
    else if (*package.halt_script_timeout < least)
        warn("halt_script_timeout", too_short);
}

void check_contents(const package_config& package, problems& found) {
    auto parts = parts_of(package);
    auto runs = [&package](const part& item) {
        return item.kind != part_kind::awaited &&
               (item.kind != part_kind::control_script || !package.run_script.empty());
    };
    if (std::none_of(parts.begin(), parts.end(), runs)) {
        add_missing(found, package.where, "package_name", "package " + package.name + " has nothing to run",
                    "a run_script, external_script, vg, fs_name, ip_address, resource_name or service_name");
    }
    if (!package.run_script.empty() && package.halt_script.empty()) {
        add_warning(found, position(package.lines, "run_script", package.where), "run_script",
                    "there is no halt_script: what the script starts is not halted, but killed, when the package "
                    "moves. What it hands to systemd is not even killed, and would run twice");
        found.back().for_want = true;
    }
    check_script(package, package.run_script, "run_script", found);
    check_script(package, package.halt_script, "halt_script", found);
    check_log_file(package, found);
    check_timeouts(package, found);
    auto limit = [&](std::size_t count, std::size_t max, const char* keyword) {
        if (count <= max) return;
        add_error(found, package.where, keyword,
                  "package " + package.name + " has " + std::to_string(count) + " of them",
                  "at most " + std::to_string(max));
    };
    limit(package.addresses.size(), limits::addresses_per_package, "ip_address");
    limit(package.resources.size(), limits::resources_per_package, "resource_name");
    limit(package.services.size(), limits::services_per_package, "service_name");
}

void check_start_timeout(const plugin_instance& resource, problems& found) {
    if (resource.plugin != "init-script" && resource.plugin != "systemd-unit") return;
    for (const auto& param : resource.params)
        if (param.name == "start_timeout" && param.value.find_first_of("123456789") != std::string::npos)
            add_warning(found, param.where, "resource_param",
                        "a start that takes longer than start_timeout is killed, on one node after the other. If this "
                        "server has to recover after a crash, as a database does, leave the line out");
}

void check_own_server(const package_config& package, const plugin_instance& resource, first_seen& known,
                      problems& found) {
    auto where = resource.where;
    auto path = resource.plugin == "init-script" ? init_script_of(resource, where) : std::string();
    for (const auto& param : resource.params) {
        if (resource.plugin != "systemd-unit" || param.name != "unit") continue;
        path = full_unit_name(param.value);
        where = param.where;
    }
    if (path.empty()) return;
    auto server = plain_path(path);
    // One script of Heartbeat serves many things, and its arguments say which.
    for (const auto& param : resource.params)
        if (param.name == "arguments") server += ' ' + param.value;
    auto [first, fresh] = known.emplace(server, std::pair(package.name, where));
    if (fresh) return;
    const auto& [other, place] = first->second;
    add_error(found, where, "resource_param",
              path + " is run by " + (other == package.name ? "another resource" : "package " + other + " too") + " (" +
                  to_string(place) + "): the halt of one would stop the other's server",
              std::string("one server for each resource, with ") +
                  (path.starts_with('/') ? "an init script" : "a unit") + " of its own");
}

}  // namespace

void check_packages(const configuration& config, problems& found) {
    first_seen packages;
    first_seen init_scripts;
    first_seen services;
    auto book = node_addresses(config.cluster);
    for (const auto& package : config.packages) {
        auto [first, fresh] = packages.emplace(package.name, std::pair(package.name, package.where));
        if (!fresh && !package.name.empty()) {
            const auto& where = first->second.second;
            add_error(found, package.where, "package_name",
                      "a second package " + package.name + "; the first is in " + to_string(where),
                      "a name that no other package has, or one of the two taken out");
        }
        if (package.name == "all")
            add_error(found, package.where, "package_name", "all is what stands for every package in commands",
                      "another name");
        for (const auto& node : package.nodes) {
            if (config.cluster.name.empty()) break;
            require_node(config.cluster, node, position(package.lines, "node_name " + node, package.where), "node_name",
                         found);
        }
        check_contents(package, found);
        check_variables(package, found);
        check_toolkits(package, found);
        check_package_addresses(config, package, book, found);
        std::map<std::string, source_position> resources;
        for (const auto& resource : package.resources) {
            check_start_timeout(resource, found);
            check_own_server(package, resource, init_scripts, found);
            auto [same, fresh_resource] = resources.emplace(resource.name, resource.where);
            if (!fresh_resource && !resource.name.empty()) {
                add_error(found, resource.where, "resource_name",
                          "a second resource " + resource.name + " in package " + package.name +
                              "; the first is on line " + std::to_string(same->second.line),
                          "a name of its own for each resource of a package");
            }
        }
        for (const auto& service : package.services) {
            check_service(package, service, found);
            auto [other, fresh_service] = services.emplace(service.name, std::pair(package.name, service.where));
            if (!fresh_service && !service.name.empty()) {
                add_error(found, service.where, "service_name",
                          "a second service " + service.name + "; " + seen_text(other->second),
                          "names of services that are unique in the cluster");
            }
        }
    }
}

}  // namespace mainstay::checking
