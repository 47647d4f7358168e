// The keywords of a package about its addresses, plugin resources and services.
#include <array>

#include "model/address.hpp"
#include "model/syntax/keywords_access.hpp"
#include "model/syntax/keywords_plugin.hpp"

namespace mainstay::parsing {
namespace {

void open_subnet(builder& b, const statement& s) {
    b.close_subnet();
    // Opened even when wrong, so that the addresses below it do not all complain as well.
    b.subnet = builder::open_subnet{b.subnet_text(s), s};
}

void add_address(builder& b, const statement& s) {
    constexpr std::string_view expected = "an address such as 10.77.0.100 or fd00:77::100, without prefix";
    b.subnet->used = true;
    auto value = b.word(s, expected);
    if (!value) return;
    auto parsed = parse_address(*value);
    if (!parsed) {
        b.error(s, "'" + *value + "' is no address", std::string(expected));
    } else if (is_special(*parsed)) {
        b.error(s, *value + " is no address that a package can carry", "an address in the ip_subnet above");
    } else {
        b.package().addresses.push_back({to_string(*parsed), b.subnet->text, s.where});
    }
}

void open_resource(builder& b, const statement& s) { open_instance(b, s, b.package().resources); }

void open_service(builder& b, const statement& s) {
    b.package().services.push_back({.name = b.name(s).value_or(""), .where = s.where});
}

void read_restarts(builder& b, const statement& s, std::optional<std::uint32_t>& target) {
    constexpr std::string_view expected = "none, unlimited or a number";
    auto value = b.word(s, expected);
    if (!value) return;
    auto count = parse_count(*value);
    if (same_word(*value, "unlimited")) {
        target.reset();
    } else if (same_word(*value, "none")) {
        target = 0;
    } else if (count && *count <= 1'000'000) {
        target = static_cast<std::uint32_t>(*count);
    } else {
        constexpr std::array<std::string_view, 2> known{"none", "unlimited"};
        b.error(s, "'" + *value + "' is not possible here", std::string(expected), nearest_word(*value, known));
    }
}

struct restart_count {
    static void read(builder& b, const statement& s, std::optional<std::uint32_t>& most) { read_restarts(b, s, most); }
    static void write(page& out, std::string_view name, std::optional<std::uint32_t> most) {
        out.line(name, !most ? "unlimited" : *most == 0 ? "none" : std::to_string(*most));
    }
};

void write_addresses(page& out, const keyword& k) {
    std::string subnet;
    for (const auto& address : out.at<package_config>().addresses) {
        if (address.subnet != subnet) {
            out.gap();
            out.word(k.name, address.subnet);
            subnet = address.subnet;
        }
        out.indent(2);
        out.word("ip_address", address.address);
    }
}

bool has_command(const page& out) { return !out.at<service_config>().by_script(); }

constexpr std::array parts_table{
    keyword{section::subnet, "ip_subnet", counts::when_down, "the subnet of the addresses below it", open_subnet,
            write_addresses}
        .never_secret()
        .opening()
        .repeating()
        .naming(part_kind::address),
    keyword{section::subnet, "ip_address", counts::when_down, "an address that moves with the package", add_address,
            nullptr}
        .repeating()
        .naming(part_kind::address),

    row<&package_config::resource_check_interval, script_time<one_second>>(
        section::package, "resource_check_interval", counts::at_once,
        "how often the plugin resources of the package are asked for their status")
        .unless_default(),
    row<&package_config::resource_restart, restart_count>(
        section::package, "resource_restart", counts::at_once,
        "how often a resource is restarted in place before the package fails")
        .unless_default(),
    opener<plugin_instance>(section::resource, "resource_name", counts::when_down,
                            "begins a resource that a plugin runs", open_resource),
    plugin_row(section::resource, "resource_plugin", counts::when_down),
    param_row(section::resource, "resource_param", counts::when_down),
    node_param_row(section::resource, "resource_node_param", counts::when_down),

    opener<service_config>(section::service, "service_name", counts::when_down,
                           "begins a service: a process that runs as long as the package does", open_service)
        .naming(part_kind::service),
    row<&service_config::command, shell_command>(section::service, "service_cmd", counts::when_down,
                                                 "the command line of the service")
        .naming(part_kind::service),
    row<&service_config::user, word_by<read_service_user>>(
        section::service, "service_user", counts::when_down,
        "the user who runs the service and its checks, instead of root")
        .naming(part_kind::service),
    row<&service_config::restart_max, restart_count>(
        section::service, "service_restart", counts::at_once,
        "how often the service is restarted in place before the package fails")
        .only_if(has_command),
    // With less than a second, a service that dies at once would be restarted for ever.
    row<&service_config::restart_heal, script_time<one_second>>(
        section::service, "service_restart_heal_time", counts::at_once,
        "forget earlier restarts after so long without a failure"),
    row<&service_config::fail_fast, yes_no>(section::service, "service_fail_fast_enabled", counts::at_once,
                                            "reset the node when the service has failed"),
    row<&service_config::halt_timeout, script_time<0>>(section::service, "service_halt_timeout", counts::at_once,
                                                       "the time between SIGTERM and SIGKILL in a halt"),
    row<&service_probes::ready_command, shell_command>(section::service, "service_ready_cmd", counts::at_once,
                                                       "a command that ends with 0 once the service is ready"),
    row<&service_probes::check_command, shell_command>(section::service, "service_check_cmd", counts::at_once,
                                                       "a command that ends with 0 while the service works"),
    row<&service_probes::interval, script_time<100 * one_ms>>(section::service, "service_check_interval",
                                                              counts::at_once, "the time between two checks")
        .unless_default(),
    row<&service_probes::timeout, script_time<one_second>>(
        section::service, "service_check_timeout", counts::at_once,
        "the time limit for one run of service_ready_cmd or service_check_cmd")
        .unless_default(),
    row<&service_probes::tries, number<1, 1000>>(section::service, "service_check_tries", counts::at_once,
                                                 "end the service after so many failed checks in a row")
        .unless_default(),
};

}  // namespace

std::span<const keyword> parts_keywords() { return parts_table; }

}  // namespace mainstay::parsing
