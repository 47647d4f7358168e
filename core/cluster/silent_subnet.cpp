#include "cluster/silent_subnet.hpp"

#include <algorithm>

#include "cluster/staying.hpp"
#include "model/address.hpp"
#include "model/relocatable_addresses.hpp"

namespace mainstay::cluster {

std::string silent_link_of(const state& current, const package_config& package, node_id node) {
    if (current.alarms.empty() || (package.addresses.empty() && package.resources.empty())) return {};
    const auto name = current.node_name(node);
    const auto end = link_alarm("", name);
    auto is_about_a_link = [&end](const auto& item) { return item.first.ends_with(end); };
    if (std::none_of(current.alarms.begin(), current.alarms.end(), is_about_a_link)) return {};
    const auto addresses = relocatable_addresses(current.config.cluster, package);
    for (const auto& link : effective_links(current.config.cluster)) {
        auto own = link.node_params.find(name);
        if (own == link.node_params.end() || !current.alarms.contains(link_alarm(link.name, name))) continue;
        for (const auto& param : own->second) {
            auto address = parse_address(param.value);
            auto shares = [&address](const auto& item) {
                auto subnet = parse_subnet(item.subnet);
                return address && subnet && contains(*subnet, *address);
            };
            if (std::any_of(addresses.begin(), addresses.end(), shares)) return link.name;
        }
    }
    return {};
}

std::string doubtful_link_of(const state& current, const package_config& package, node_id node) {
    auto link = silent_link_of(current, package, node);
    if (current.alarms.empty() || nodes_up(current) != 2) return link;
    for (const auto& [id, other] : current.nodes) {
        if (id == node || other.status != node_status::up) continue;
        if (has_subnet_down(current, package, id)) return {};
        if (link.empty()) link = silent_link_of(current, package, id);
    }
    return link;
}

bool has_subnet_down(const state& current, const package_config& package, node_id node) {
    const auto seen = current.subnets.find(node);
    if (seen == current.subnets.end()) return false;
    return std::any_of(package.monitored_subnets.begin(), package.monitored_subnets.end(), [&seen](const auto& item) {
        const auto found = seen->second.find(item.subnet);
        return found != seen->second.end() && !found->second.up;
    });
}

}  // namespace mainstay::cluster
