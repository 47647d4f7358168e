// How a node halts its packages when no leader orders it: its lease has ended, or it leaves without a quorum.
#include <algorithm>

#include "node/packages/lease.hpp"
#include "node/packages/packages.hpp"
#include "node/peers/hearing.hpp"

namespace mainstay::node {

namespace {

// How long a package may wait for the halts of its dependents when no leader orders them. Its own halt needs time too.
// There is none if the others run it already, or if the end of the lease will reset this node.
duration time_for_dependents(const view& now) {
    const auto& cluster = now.state.config.cluster;
    // A leader may renew the lease of a stopping node, although its orders do not get through.
    const bool is_renewed = halts_for_its_stop(now) && is_led(now);
    const bool resets =
        cluster.on_quorum_loss == cluster_config::quorum_loss::reset && !lease_is_endless(now) && !is_renewed;
    return resets || now.lease.has_just_given_way(now) ? duration{0} : cluster.lease_halt_timeout / 2;
}

}  // namespace

// "When the lease is lost the generation is over on that node": whether it runs, or was still to begin.
void packages::mark_generations_over(const view& now) {
    for (const auto& [name, item] : now.state.packages)
        if (item.owner == now.self.id && item.owner_boot.machine == now.self.boot.machine)
            ended_[name] = item.generation;
    for (auto& [name, item] : runners_) ended_[name] = std::max(ended_[name], item.generation());
}

bool packages::has_untold_end(const view& now) const {
    return std::ranges::any_of(ended_, [&now](const auto& ended) {
        const auto logged = now.state.packages.find(ended.first);
        return logged != now.state.packages.end() && logged->second.owner == now.self.id &&
               logged->second.generation == ended.second && logged->second.phase == cluster::package_phase::running;
    });
}

void packages::halt_all(turn& now) {
    busy_ = true;
    mark_generations_over(now);
    for (auto& [name, item] : runners_) {
        if (unbegun_.contains(name) || item.phase() == runner_phase::over) continue;
        if (item.phase() == runner_phase::running || halts_by_.contains(name)) wait_for_dependents(now, item, now.at);
        item.halt(now.out, "this node may not run packages any more");
        if (now.lease.is_lost()) item.break_off_resource_starts(now.out);
    }
    halt_in_order(now);
}

void packages::wait_for_dependents(const view& now, runner& item, time_point since) {
    const auto longest = time_for_dependents(now);
    auto& latest = halts_by_.try_emplace(item.config().name, never).first->second;
    latest = std::min(latest, since + std::min(longest, item.config().successor_halt_timeout.value_or(longest)));
    item.hold_halt();
}

// Without a leader, this node itself lets the packages here halt before those that they need.
void packages::halt_in_order(turn& now) {
    if (halts_by_.empty()) return;
    std::set<std::string> needed;
    for (const auto& [name, item] : runners_)
        for (const auto& link : item.config().dependencies)
            if (link.up && item.phase() != runner_phase::over) needed.insert(link.package);
    std::erase_if(halts_by_, [&](const auto& waiting) {
        const auto& [name, latest] = waiting;
        if (now.at < latest && needed.contains(cluster::package_of(name))) return false;
        if (auto item = runners_.find(name); item != runners_.end()) item->second.release_halt(now.out);
        return busy_ = true;
    });
}

void packages::hurry_halts(turn& now) {
    busy_ = true;
    for (auto& [name, item] : runners_)
        if (!unbegun_.contains(name)) item.hurry(now.lease.halts_end(now), now.out);
}

}  // namespace mainstay::node
