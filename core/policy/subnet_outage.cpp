#include "policy/subnet_outage.hpp"

#include <algorithm>

#include "policy/decide.hpp"

namespace mainstay::policy {

namespace {

const cluster::subnet_status* subnet_on(const cluster::state& state, node_id node, const std::string& subnet) {
    const auto all = state.subnets.find(node);
    const auto host = state.nodes.find(node);
    if (all == state.subnets.end() || host == state.nodes.end() || host->second.status != cluster::node_status::up)
        return nullptr;
    const auto found = all->second.find(subnet);
    return found == all->second.end() ? nullptr : &found->second;
}

std::vector<node_id> others_with_subnet(const cluster::state& state, node_id node, const std::string& subnet) {
    std::vector<node_id> others;
    for (const auto& [id, other] : state.nodes)
        if (const auto* seen = subnet_on(state, id, subnet); id != node && seen != nullptr && seen->up)
            others.push_back(id);
    return others;
}

}  // namespace

bool is_subnet_down_on(const cluster::state& state, node_id node, const std::string& subnet) {
    const auto* seen = subnet_on(state, node, subnet);
    return seen != nullptr && !seen->up;
}

bool has_another_node_the_subnet(const cluster::state& state, node_id node, const std::string& subnet) {
    return !others_with_subnet(state, node, subnet).empty();
}

bool may_be_out_everywhere(const cluster::state& state, node_id node, const std::string& subnet) {
    const auto others = others_with_subnet(state, node, subnet);
    return !others.empty() &&
           std::all_of(others.begin(), others.end(), [&](node_id id) { return state.has_subnet_grace(id, subnet); });
}

std::vector<std::string> awaited_subnets(const cluster::state& state, const package_config& package) {
    const auto item = state.packages.find(package.name);
    if (package.node_fail_fast || item == state.packages.end()) return {};
    if (item->second.maintained || state.is_detached(item->second.owner)) return {};  // nobody watches it
    const auto phase = item->second.phase;
    if (phase != cluster::package_phase::running && phase != cluster::package_phase::starting) return {};
    std::vector<std::string> down;
    for (const auto& watched : package.monitored_subnets) {
        if (!is_subnet_down_on(state, item->second.owner, watched.subnet)) continue;
        auto is_in_it = [&watched](const auto& address) { return address.subnet == watched.subnet; };
        if (std::none_of(package.addresses.begin(), package.addresses.end(), is_in_it)) return {};
        down.push_back(watched.subnet);
    }
    return down;
}

bool has_a_way_out(const cluster::state& state, const package_config& package) {
    const auto& item = state.packages.at(package.name);
    return item.switching && std::any_of(state.nodes.begin(), state.nodes.end(), [&](const auto& node) {
               return node.first != item.owner && package.may_run_on(node.second.name) &&
                      judge(state, package, item, node.first).eligible;
           });
}

}  // namespace mainstay::policy
