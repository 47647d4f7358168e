#include "cluster/subnet_outage.hpp"

#include <algorithm>
#include <cstdlib>

namespace mainstay::cluster {

namespace {

const subnet_status* subnet_on(const state& current, node_id node, const std::string& subnet) {
    const auto all = current.subnets.find(node);
    if (all == current.subnets.end() || current.nodes.at(node).status != node_status::up) return nullptr;
    const auto found = all->second.find(subnet);
    return found == all->second.end() ? nullptr : &found->second;
}

}  // namespace

bool is_subnet_down_on(const state& current, node_id node, const std::string& subnet) {
    const auto* seen = subnet_on(current, node, subnet);
    return seen != nullptr && !seen->up;
}

bool is_subnet_out_everywhere(const state& current, node_id node, const std::string& subnet) {
    // A node without packages reports at once, and the others after their grace time. Their clocks may differ too.
    constexpr duration together{5'000'000};
    const auto* own = subnet_on(current, node, subnet);
    if (own == nullptr || own->up) return false;
    bool has_company = false;
    for (const auto& [id, other] : current.nodes) {
        const auto* seen = id == node ? nullptr : subnet_on(current, id, subnet);
        if (seen == nullptr) continue;
        if (seen->up) return false;
        has_company = has_company || std::abs(seen->since.us - own->since.us) <= together.count();
    }
    return has_company;
}

bool may_be_out_everywhere(const state& current, node_id node, const std::string& subnet) {
    bool any = false;
    for (const auto& [id, other] : current.nodes) {
        const auto* seen = id == node ? nullptr : subnet_on(current, id, subnet);
        if (seen == nullptr || !seen->up) continue;
        if (!current.has_subnet_grace(id, subnet)) return false;
        any = true;
    }
    return any;
}

bool waits_for_its_subnets(const state& current, const package_config& package, node_id node,
                           const std::function<bool(const std::string& subnet)>& is_out) {
    const auto item = current.packages.find(package.name);
    if (package.node_fail_fast || item == current.packages.end() || item->second.owner != node ||
        item->second.phase != package_phase::running)
        return false;
    bool any = false;
    for (const auto& watched : package.monitored_subnets) {
        if (!is_subnet_down_on(current, node, watched.subnet)) continue;
        auto is_in_it = [&watched](const auto& address) { return address.subnet == watched.subnet; };
        if (std::none_of(package.addresses.begin(), package.addresses.end(), is_in_it) || !is_out(watched.subnet))
            return false;
        any = true;
    }
    return any;
}

}  // namespace mainstay::cluster
