#include "model/node_changes.hpp"

#include <algorithm>

#include "model/address.hpp"

namespace mainstay {

namespace {

bool has_bmc_of_each(const stonith_device& device) {
    return device.plugin == ipmi_plugin && std::none_of(device.params.begin(), device.params.end(),
                                                        [](const auto& item) { return item.name == "host"; });
}

// Gives the node an address in the same network as `model`, an address of another node. False if it has none there.
// The very same address is none: virtual machines behind a NAT all have one like that.
bool add_address_like(node_config& node, const new_node& added, const network_interface& where,
                      const std::string& model, std::vector<std::string> network_interface::* list) {
    auto subnet = parse_subnet(model);
    for (const auto& item : added.addresses) {
        auto address = parse_address(item.address);
        if (!subnet || !address || !contains(*subnet, *address) || *address == subnet->network) continue;
        const auto& name = item.interface.empty() ? where.name : item.interface;
        auto found = std::find_if(node.interfaces.begin(), node.interfaces.end(),
                                  [&name](const auto& known) { return known.name == name; });
        auto& interface = found != node.interfaces.end() ? *found : node.interfaces.emplace_back();
        interface.name = name;
        (interface.*list).push_back(to_string(ip_subnet{*address, subnet->prefix}));
        return true;
    }
    return false;
}

// An instance that is left with fewer than `least` nodes is removed: an empty list would mean all nodes.
template <class Instance>
void take_node_out(std::vector<Instance>& list, const std::string& node, std::size_t least) {
    std::erase_if(list, [&](const auto& item) {
        return std::count(item.nodes.begin(), item.nodes.end(), node) > 0 && item.nodes.size() <= least;
    });
    for (auto& item : list) {
        std::erase(item.nodes, node);
        item.node_params.erase(node);
    }
}

}  // namespace

const node_config* node_named(const cluster_config& cluster, const std::string& name) {
    auto found = std::find_if(cluster.nodes.begin(), cluster.nodes.end(),
                              [&name](const auto& item) { return item.name == name; });
    return found == cluster.nodes.end() ? nullptr : &*found;
}

std::vector<std::string> heartbeat_addresses(const node_config& node) {
    std::vector<std::string> out;
    for (const auto& interface : node.interfaces)
        for (const auto& address : interface.heartbeat_ip) out.push_back(address.substr(0, address.find('/')));
    return out;
}

bool has_addresses_of(const new_node& machine, const node_config& node) {
    auto missing = heartbeat_addresses(node);
    for (const auto& item : machine.addresses) std::erase(missing, item.address);
    return missing.empty();
}

std::string bmc_of(const cluster_config& cluster, const std::string& node) {
    for (const auto& device : cluster.stonith) {
        if (device.plugin != ipmi_plugin || !device.covers(node)) continue;
        auto own = device.node_params.find(node);
        for (const auto& item : own == device.node_params.end() ? device.params : own->second)
            if (item.name == "host") return item.value;
    }
    return {};
}

bool wants_bmc(const cluster_config& cluster) {
    return std::any_of(cluster.stonith.begin(), cluster.stonith.end(), has_bmc_of_each);
}

result<configuration> with_node(configuration config, const new_node& added) {
    auto& cluster = config.cluster;
    if (cluster.nodes.empty()) return fail("the cluster has no node yet");
    node_config node;
    node.name = added.name;
    std::string lacks;
    for (auto& interface : cluster.nodes.front().interfaces) {
        for (const auto& address : interface.stationary_ip)
            add_address_like(node, added, interface, address, &network_interface::stationary_ip);
        for (const auto& address : std::vector(interface.heartbeat_ip)) {
            if (add_address_like(node, added, interface, address, &network_interface::heartbeat_ip)) continue;
            lacks += (lacks.empty() ? "" : ", ") + to_string(network_of(parse_subnet(address).value_or(ip_subnet{})));
            std::erase(interface.heartbeat_ip, address);
            interface.stationary_ip.push_back(address);
        }
    }
    if (!lacks.empty() && (cluster.nodes.size() > 1 || heartbeat_addresses(node).empty()))
        return fail(added.name + " has no address of its own in " + lacks +
                    ". Every node needs one in each network that carries heartbeats");
    cluster.nodes.push_back(std::move(node));
    if (added.bmc.empty()) return config;
    auto device = std::find_if(cluster.stonith.begin(), cluster.stonith.end(), has_bmc_of_each);
    if (device == cluster.stonith.end())
        return fail(
            "the cluster has no stonith-ipmi device for all nodes: leave --bmc out, or hactl stonith add first");
    device->node_params[added.name].push_back({"host", added.bmc, {}});
    if (!device->nodes.empty()) device->nodes.push_back(added.name);
    return config;
}

result<configuration> without_node(configuration config, const std::string& name) {
    for (auto& package : config.packages) {
        if (std::erase(package.nodes, name) != 0 && package.nodes.empty())
            return fail("package " + package.name + " can run on " + name + " only. Give it another node (hactl edit " +
                        package.name + ") or remove it first");
        take_node_out(package.resources, name, 0);
    }
    auto& cluster = config.cluster;
    for (const auto& notifier : cluster.notifiers)
        if (notifier.nodes == std::vector{name})
            return fail("notifier " + notifier.name + " runs on " + name +
                        " only. Give it another node, or take it out first (hactl edit)");
    std::erase_if(cluster.nodes, [&name](const auto& item) { return item.name == name; });
    take_node_out(cluster.heartbeats, name, 2);
    take_node_out(cluster.stonith, name, 1);
    take_node_out(cluster.arbitrators, name, 1);
    take_node_out(cluster.event_sources, name, 1);
    take_node_out(cluster.notifiers, name, 1);
    return config;
}

}  // namespace mainstay
