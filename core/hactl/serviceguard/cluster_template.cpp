// cmquerycl. Other machines are not asked: only this one and the nodes of its cluster are known.
#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "hactl/serviceguard/files.hpp"
#include "hactl/serviceguard/view.hpp"
#include "model/address.hpp"

namespace mainstay::hactl::cm {

namespace {

// A node that nothing is known about has no interfaces.
node_config discovered_node(const std::string& name, const command_line& line, const discovery& known) {
    for (const auto& item : known.cluster.nodes)
        if (item.name == name) return item;
    node_config out;
    out.name = name;
    if (name != known.own_node) return out;
    for (const auto& item : known.networks) {
        auto is_same = [&item](const network_interface& other) { return other.name == item.interface; };
        if (line.has('h') && item.v6 != (line.value('h') == "ipv6")) continue;
        if (std::any_of(out.interfaces.begin(), out.interfaces.end(), is_same)) continue;
        out.interfaces.push_back({item.interface, {fmt::format("{}/{}", item.address, item.prefix)}, {}, {}});
    }
    return out;
}

result<cluster_config> discovered_cluster(const command_line& line, const discovery& known) {
    auto name = line.value('c');
    if (line.has('c') && name != known.cluster.name)
        return fail("this node is not in cluster " + name + ", and other machines can't be asked");
    cluster_config out = line.has('c') ? known.cluster : cluster_config();
    if (!line.has('c')) out.name = "cluster1";
    if (!line.has('c') && !line.has('n')) return fail("name the nodes with -n, or the cluster with -c");
    if (line.has('n')) out.nodes.clear();
    for (const auto& node : line.values('n')) out.nodes.push_back(discovered_node(node, line, known));
    for (const auto& node : out.nodes)
        for (const auto& interface : node.interfaces)
            for (const auto& text : interface.heartbeat_ip) {
                auto subnet = to_string(network_of(parse_subnet(text).value_or(ip_subnet{})));
                if (std::count(out.subnets.begin(), out.subnets.end(), subnet) == 0) out.subnets.push_back(subnet);
            }
    return out;
}

arbitrator_config arbitrator_of(const char* name, const char* plugin, const char* param, const std::string& value) {
    arbitrator_config out;
    out.name = name;
    out.plugin = plugin;
    out.params.push_back({param, value, {}});
    return out;
}

std::string unknown_interfaces(const std::string& node) {
    return fmt::format(
        "# The interfaces of {0} are not known here. `cmquerycl -n {0}` shows them on that machine.\n"
        "#NETWORK_INTERFACE\n#HEARTBEAT_IP\n",
        node);
}

constexpr const char* fencing_advice = R"(
# A lost node must be switched off before its packages move, so the cluster needs a fencing device. An example:
#STONITH_NAME                   bmc
#STONITH_PLUGIN                 stonith-ipmi
#STONITH_PARAM                  user admin
#STONITH_NODE_PARAM             NODE host ADDRESS
)";

}  // namespace

result<std::string> cluster_template(const command_line& line, const discovery& known) {
    auto cluster = discovered_cluster(line, known);
    if (!cluster) return std::unexpected(cluster.error());
    auto disks = line.values('L');
    if (std::adjacent_find(disks.begin(), disks.end(), std::not_equal_to<>()) != disks.end())
        return fail("the lock disk needs one name on all nodes, such as /dev/disk/by-id/NAME");
    if (line.has('q'))
        cluster->arbitrators = {arbitrator_of("quorum_server", "arbitrator-server", "host", line.value('q'))};
    if (line.has('L')) cluster->arbitrators = {arbitrator_of("lock_lun", "arbitrator-disk", "device", disks.front())};
    auto out = configuration_file({*cluster, {}}, "", 1);
    for (const auto& node : cluster->nodes) {
        auto opener = fmt::format("{:<31} {}\n", "NODE_NAME", node.name);
        auto at = out.find(opener);
        if (node.interfaces.empty() && at != std::string::npos)
            out.insert(at + opener.size(), unknown_interfaces(node.name));
    }
    if (line.has('q'))
        out += "\n# Run mainstay-arbitrator on " + line.value('q') + ", in place of the quorum server.\n";
    if (line.has('L')) out += "\n# Prepare the disk once: hactl arbitrator format " + disks.front() + '\n';
    bool lacks_device = cluster->stonith.empty() && cluster->fencing == cluster_config::fencing_mode::required;
    return out + (lacks_device ? fencing_advice : "");
}

result<std::string> discovery_text(const command_line& line, const discovery& known) {
    if (!line.has('n') && !line.has('c')) {
        auto out =
            fmt::format("\nCluster Name   Node Name\n{}\n", known.cluster.name.empty() ? "UNUSED" : known.cluster.name);
        for (const auto& node : known.cluster.nodes) out += fmt::format("{:<15}{}\n", "", node.name);
        return known.cluster.name.empty() ? out + fmt::format("{:<15}{}\n", "", known.own_node) : out;
    }
    auto cluster = discovered_cluster(line, known);
    if (!cluster) return std::unexpected(cluster.error());
    std::string out = "\nNode Names:\n";
    for (const auto& node : cluster->nodes)
        out +=
            fmt::format("    {}{}\n", node.name, node.interfaces.empty() ? " (its interfaces are not known here)" : "");
    out += "\nIP subnets:\n";
    for (const auto& subnet : cluster->subnets) {
        auto name = subnet_name(subnet);
        for (const auto& node : cluster->nodes)
            if (const auto* interface = interface_on(node, subnet))
                out += fmt::format("{:<18} {:<9} {}\n", std::exchange(name, ""), interface->name, node.name);
    }
    return out;
}

}  // namespace mainstay::hactl::cm
