#include "policy/subnet_outage.hpp"

#include <algorithm>

#include "cluster/silent_subnet.hpp"
#include "cluster/unfit_node.hpp"
#include "model/node_changes.hpp"
#include "policy/decide.hpp"

namespace mainstay::policy {

namespace {

// A node that was lost for a moment reads that in the log when it is back. Its report still holds then.
bool is_subnet_down_on(const cluster::state& state, node_id node, const std::string& subnet) {
    const auto all = state.subnets.find(node);
    return all != state.subnets.end() && all->second.contains(subnet) && !all->second.at(subnet).up &&
           state.nodes.at(node).status != cluster::node_status::fenced;
}

// A detached node watches its packages until it has let them go, and again before the log calls it attached.
bool is_watched(const cluster::state& state, const cluster::package_state& item) {
    const auto detached = state.detached.find(item.owner);
    return !item.maintained &&
           (detached == state.detached.end() || !detached->second.let_go || !detached->second.attach_asked_by.empty());
}

// The port of `other` has come back while ours is still down. A new daemon knows that only from the log.
duration rest_of_wait_for_port(const cluster::state& state, const package_config& package, node_id other,
                               wall_time now) {
    duration rest{0};
    const auto theirs = state.subnets.find(other);
    for (const auto& subnet : awaited_subnets(state, package)) {
        if (theirs == state.subnets.end() || !theirs->second.contains(subnet)) continue;
        const auto back = theirs->second.at(subnet).since;
        if (back > state.subnets.at(state.packages.at(package.name).owner).at(subnet).since)
            rest = std::max(rest, ports_return_within - duration{now.us - back.us});
    }
    return std::min(rest, ports_return_within);
}

// With site_preferred_manual only an administrator's word leads to another site.
bool is_kept_from_site(const cluster::state& state, const package_config& package, node_id node) {
    if (package.failover_policy != package_config::failover::site_preferred_manual) return false;
    const auto& item = state.packages.at(package.name);
    if (item.wish.node == node || state.find_pin(package.name) != nullptr) return false;
    auto site_of = [&state](node_id id) { return node_named(state.config.cluster, state.node_name(id))->site; };
    return site_of(node) != site_of(item.owner);
}

}  // namespace

std::vector<std::string> awaited_subnets(const cluster::state& state, const package_config& package) {
    const auto item = state.packages.find(package.name);
    if (package.node_fail_fast || item == state.packages.end()) return {};
    if (!is_watched(state, item->second)) return {};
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

bool ends_wait_for_subnet(const cluster::state& state, const package_config& before, const package_config& after) {
    if (awaited_subnets(state, before).empty() || !awaited_subnets(state, after).empty()) return false;
    const auto owner = state.packages.at(before.name).owner;
    return std::any_of(after.monitored_subnets.begin(), after.monitored_subnets.end(),
                       [&](const auto& watched) { return is_subnet_down_on(state, owner, watched.subnet); });
}

std::optional<duration> wait_before_halt(const cluster::state& state, const package_config& package, wall_time now) {
    const auto& item = state.packages.at(package.name);
    if (!item.switching || cluster::state::has_spent_failovers(package, item, now)) return std::nullopt;
    std::optional<duration> shortest;
    for (const auto& [id, node] : state.nodes) {
        if (id == item.owner || !package.may_run_on(node.name) || is_kept_from_site(state, package, id) ||
            !judge(state, package, item, id).eligible)
            continue;
        const bool is_unfit =
            cluster::is_unfit(state, package.name, id) || !cluster::silent_link_of(state, package, id).empty();
        const auto wait =
            is_unfit ? ports_return_within : std::max(reports_differ, rest_of_wait_for_port(state, package, id, now));
        shortest = std::min(shortest.value_or(wait), wait);
    }
    return shortest;
}

}  // namespace mainstay::policy
