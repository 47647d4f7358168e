#include "cluster/tie_preference.hpp"

#include <algorithm>

#include "model/weight.hpp"

namespace mainstay::cluster {

bool preferred_in_tie(const state& now, const std::vector<node_id>& half, const std::vector<node_id>& silent) {
    auto runs = [&now](const std::vector<node_id>& nodes) {
        std::uint64_t sum = 0;
        for (const auto& [name, item] : now.packages) {
            const auto* config = now.find_package(name);
            bool there = item.active() && std::count(nodes.begin(), nodes.end(), item.owner) > 0;
            if (there && config != nullptr) sum += weight_of(now.config.cluster, *config);
        }
        return sum;
    };
    if (half.empty() || silent.empty()) return false;
    auto is_halted = [&now](node_id id) { return now.nodes.contains(id) && now.nodes.at(id).halted; };
    bool we_end = std::all_of(half.begin(), half.end(), is_halted);
    if (we_end != std::all_of(silent.begin(), silent.end(), is_halted)) return !we_end;
    auto ours = runs(half);
    auto theirs = runs(silent);
    return ours != theirs ? ours > theirs : half.front() < silent.front();
}

bool serves_nobody(const state& now, const std::string& node, const std::set<std::string>& down) {
    return std::any_of(now.packages.begin(), now.packages.end(), [&](const auto& entry) {
        const auto* config = now.find_package(entry.first);
        if (config == nullptr || !entry.second.active() || !config->may_run_on(node)) return false;
        return std::any_of(config->monitored_subnets.begin(), config->monitored_subnets.end(),
                           [&](const auto& item) { return !item.partial && down.contains(item.subnet); });
    });
}

bool has_said_it_serves_nobody(const state& now, node_id node) {
    std::set<std::string> down;
    if (const auto reported = now.subnets.find(node); reported != now.subnets.end())
        for (const auto& [subnet, status] : reported->second)
            if (!status.up) down.insert(subnet);
    return serves_nobody(now, now.node_name(node), down);
}

duration wait_in_tie(const state& now, consensus::tie_break kind, bool is_preferred, bool comes_last, duration turn) {
    const auto wait = ((is_preferred ? 0 : 1) + (comes_last ? 2 : 0)) * turn;
    // The lease would not outlast three turns. An arbitrator grants only one half, so a short distance is enough.
    if (kind == consensus::tie_break::arbitrator)
        return std::min(wait, 2 * turn + now.config.cluster.member_timeout / 2);
    return wait;
}

}  // namespace mainstay::cluster
