#include "cluster/silent_subnet.hpp"

#include <algorithm>

#include "cluster/staying.hpp"
#include "model/address.hpp"
#include "model/relocatable_addresses.hpp"

namespace mainstay::cluster {

namespace {

// A database without an address decides where the server in front of it runs.
std::vector<relocatable_address> addresses_that_go_with(const state& current, const package_config& package) {
    std::vector<const package_config*> group{&package};
    auto add = [&](const std::string& name) {
        const auto item = current.packages.find(name);  // a multi-node package is not found, and does not move
        if (item != current.packages.end() && (item->second.active() || item->second.switching) &&
            std::none_of(group.begin(), group.end(), [&name](const auto* known) { return known->name == name; }))
            group.push_back(current.find_package(name));
    };
    std::vector<relocatable_address> all;
    for (std::size_t i = 0; i < group.size(); ++i) {
        const auto& member = *group[i];
        for (auto& item : relocatable_addresses(current.config.cluster, member)) all.push_back(std::move(item));
        if (member.everywhere()) continue;
        for (const auto& other : current.config.packages)
            for (const auto& link : other.dependencies) {
                if (!link.up || link.location != dependency_config::place::same_node) continue;
                if (link.package == member.name) add(other.name);
                if (other.name == member.name) add(link.package);
            }
    }
    return all;
}

}  // namespace

std::string silent_link_of(const state& current, const package_config& package, node_id node) {
    if (current.alarms.empty()) return {};
    const auto name = current.node_name(node);
    const auto end = link_alarm("", name);
    auto is_about_a_link = [&end](const auto& item) { return item.first.ends_with(end); };
    if (std::none_of(current.alarms.begin(), current.alarms.end(), is_about_a_link)) return {};
    const auto addresses = addresses_that_go_with(current, package);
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
