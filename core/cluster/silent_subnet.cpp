#include "cluster/silent_subnet.hpp"

#include <algorithm>
#include <set>

#include "cluster/staying.hpp"
#include "model/address.hpp"
#include "model/relocatable_addresses.hpp"

namespace mainstay::cluster {

namespace {

bool is_beside(const dependency_config& link) {
    return link.up && link.location == dependency_config::place::same_node;
}

// The package, its dependents on the same node, and the packages that it needs there.
std::vector<const package_config*> packages_beside(const state& current, const package_config& package) {
    std::vector<const package_config*> all{&package};
    if (package.everywhere()) return all;
    std::set<const package_config*> seen{&package};
    auto add = [&](const package_config* other) {
        if (!other->everywhere() && seen.insert(other).second) all.push_back(other);
    };
    std::size_t next = 0;
    for (; next < all.size(); ++next)
        for (const auto& other : current.config.packages)
            for (const auto& link : other.dependencies)
                if (link.package == all[next]->name && is_beside(link)) add(&other);
    auto add_needs_of = [&](const package_config& member) {
        for (const auto& link : member.dependencies)
            if (is_beside(link)) add(current.find_package(link.package));
    };
    for (add_needs_of(package); next < all.size(); ++next) add_needs_of(*all[next]);
    return all;
}

// A database without an address decides where the server in front of it runs.
std::vector<relocatable_address> addresses_that_go_with(const state& current, const package_config& package) {
    std::vector<relocatable_address> all;
    for (const auto* member : packages_beside(current, package))
        for (auto& item : relocatable_addresses(current.config.cluster, *member)) all.push_back(std::move(item));
    return all;
}

bool shares_a_subnet(const plugin_instance& link, const std::string& node,
                     const std::vector<relocatable_address>& addresses) {
    const auto own = link.node_params.find(node);
    if (own == link.node_params.end()) return false;
    return std::any_of(own->second.begin(), own->second.end(), [&addresses](const auto& param) {
        const auto address = parse_address(param.value);
        return address && std::any_of(addresses.begin(), addresses.end(), [&address](const auto& item) {
                   const auto subnet = parse_subnet(item.subnet);
                   return subnet && contains(*subnet, *address);
               });
    });
}

}  // namespace

bool has_address_beside(const state& current, const package_config& package, const std::string& link, node_id node) {
    const auto addresses = relocatable_addresses(current.config.cluster, package);
    for (const auto& item : effective_links(current.config.cluster))
        if (item.name == link) return shares_a_subnet(item, current.node_name(node), addresses);
    return false;
}

std::string silent_link_of(const state& current, const package_config& package, node_id node) {
    if (current.alarms.empty()) return {};
    const auto name = current.node_name(node);
    const auto end = link_alarm("", name);
    auto is_about_a_link = [&end](const auto& item) { return item.first.ends_with(end); };
    if (std::none_of(current.alarms.begin(), current.alarms.end(), is_about_a_link)) return {};
    const auto addresses = addresses_that_go_with(current, package);
    for (const auto& link : effective_links(current.config.cluster))
        if (current.alarms.contains(link_alarm(link.name, name)) && shares_a_subnet(link, name, addresses))
            return link.name;
    return {};
}

std::string doubtful_link_of(const state& current, const package_config& package, node_id node) {
    auto link = silent_link_of(current, package, node);
    if (current.alarms.empty() || nodes_up(current) != 2) return link;
    for (const auto& [id, other] : current.nodes) {
        if (id == node || other.status != node_status::up) continue;
        if (link.empty()) link = silent_link_of(current, package, id);
        if (link.empty()) break;
        for (const auto* member : packages_beside(current, package))
            if (has_subnet_down(current, *member, id)) return {};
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

std::string partner_without_subnet(const state& current, const package_config& package, node_id node) {
    const auto seen = current.subnets.find(node);
    auto is_up = [](const auto& subnet) { return subnet.second.up; };
    if (seen == current.subnets.end() || std::all_of(seen->second.begin(), seen->second.end(), is_up)) return {};
    for (const auto* member : packages_beside(current, package)) {
        if (member == &package) continue;
        const auto& item = current.packages.at(member->name);
        if ((item.switching || item.wish.to_run()) && has_subnet_down(current, *member, node)) return member->name;
    }
    return {};
}

}  // namespace mainstay::cluster
