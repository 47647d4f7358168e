#include "model/relocatable_addresses.hpp"

#include <algorithm>

#include "model/address.hpp"

namespace mainstay {

namespace {

std::string value_among(const std::vector<parameter>& params, std::string_view name) {
    for (const auto& param : params)
        if (param.name == name) return param.value;
    return {};
}

std::string subnet_of_clients(const cluster_config& cluster, const package_config& package,
                              const plugin_instance& resource) {
    const auto parsed = parse_subnet(subnet_named_by(resource));
    if (!parsed) return {};
    auto own = to_string(network_of(*parsed));
    auto is_everywhere = [&](const std::string& subnet) {
        return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const node_config& node) {
            if (!package.may_run_on(node.name)) return true;
            const auto named = interface_named_for(resource, node.name);
            if (named.empty()) return subnet == own;
            const auto* found = interface_on(node, subnet);
            return found != nullptr && found->name == named;
        });
    };
    if (is_everywhere(own)) return own;
    const auto other = std::find_if(cluster.subnets.begin(), cluster.subnets.end(), is_everywhere);
    return other == cluster.subnets.end() ? "" : *other;
}

}  // namespace

std::string interface_named_for(const plugin_instance& resource, const std::string& node) {
    const auto own = resource.node_params.find(node);
    auto name = own == resource.node_params.end() ? "" : value_among(own->second, "interface");
    return name.empty() ? value_among(resource.params, "interface") : name;
}

std::string subnet_named_by(const plugin_instance& resource) { return value_among(resource.params, "subnet"); }

std::vector<relocatable_address> relocatable_addresses(const cluster_config& cluster, const package_config& package) {
    std::vector<relocatable_address> all;
    all.reserve(package.addresses.size());
    for (const auto& item : package.addresses)
        all.push_back(
            {item.address, item.subnet, name_of(part{part_kind::address, item.address}), "ip_address", item.where});
    for (const auto& item : package.resources)
        if (auto address = address_of(item); !address.empty())
            all.push_back({std::move(address), subnet_of_clients(cluster, package, item), item.name, "resource_plugin",
                           item.where});
    return all;
}

std::string address_of(const package_config& package, const part& item) {
    if (item.kind == part_kind::address) return item.name;
    for (const auto& resource : package.resources)
        if (item.kind == part_kind::resource && resource.name == item.name) return address_of(resource);
    return {};
}

}  // namespace mainstay
