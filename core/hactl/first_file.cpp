#include "hactl/first_file.hpp"

#include <fmt/core.h>

#include "model/syntax/lexer.hpp"

namespace mainstay::hactl {

namespace {

std::string fencing_lines(const first_node& node) {
    std::string out;
    if (!node.bmc.empty())
        out += fmt::format(
            "\n# A lost node is switched off by its BMC. The password is in ipmi.key.\n"
            "stonith_name bmc\n  stonith_plugin stonith-ipmi\n  stonith_param user {}\n"
            "  stonith_node_param {} host {}\n",
            quoted_whole(node.bmc_user), node.name, quoted_whole(node.bmc));
    if (!node.fence.empty())
        out +=
            "\n# This command switches a lost node: %n is its name, %a is off, on or status.\n"
            "stonith_name power\n  stonith_plugin stonith-exec\n  stonith_param command " +
            quoted_whole(node.fence) + '\n';
    return out;
}

std::string device_comments(const first_node& node) {
    const auto& found = node.devices;
    std::string out;
    if (!found.watchdog.empty())
        out += fmt::format(
            "\n# {} has a watchdog. To use it, put this line below its node_name:\n"
            "#  watchdog_device {}\n",
            node.name, found.watchdog);
    if (!found.serial_port.empty())
        out += fmt::format(
            "\n# {} has a serial port. A null modem cable is one more heartbeat link:\n"
            "#heartbeat_name cable\n#  heartbeat_plugin heartbeat-serial\n"
            "#  heartbeat_param device {}\n",
            node.name, found.serial_port);
    if (!found.ups.empty())
        out += fmt::format(
            "\n# {0} has a UPS. Put `power_source ups` below each node that it feeds:\n"
            "#event_name ups\n#  event_plugin event-ups-nut\n#  event_param ups {1}\n"
            "#  event_node {0}\n#  on_battery_after 300s\n",
            node.name, found.ups);
    return out;
}

}  // namespace

std::string first_file(const first_node& node) {
    auto out = fmt::format(
        "# Change this with hactl edit. All keywords: docs/reference/configuration.md\ncluster_name {}\n\n"
        "# Each node has its host name. Heartbeats go over every heartbeat_ip.\nnode_name {}\n",
        node.cluster, node.name);
    for (const auto& item : node.networks)
        out +=
            fmt::format("  network_interface {}\n    heartbeat_ip {}/{}\n", item.interface, item.address, item.prefix);
    return out + fencing_lines(node) + device_comments(node);
}

}  // namespace mainstay::hactl
