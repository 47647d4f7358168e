#include "node/lead/second_chance.hpp"

#include <algorithm>
#include <chrono>
#include <set>

#include "cluster/alarms.hpp"
#include "node/replica.hpp"
#include "node/requests.hpp"
#include "policy/next_nodes.hpp"

namespace mainstay::node {

namespace {

// The history may show the trouble of the needed package this long before and after the failure of its client.
constexpr std::chrono::seconds trouble_before{60};
constexpr std::chrono::minutes trouble_after{5};
constexpr std::chrono::seconds time_to_recover{5};
// A server may be restarted twice a minute for ever. A client that is really broken must come to rest all the same.
constexpr int chances_per_hour = 3;
constexpr std::string_view because_of = ", after a failure of ";

std::set<std::string> all_needed_by(const cluster::state& state, const package_config& package) {
    std::set<std::string> all;
    for (std::vector left{&package}; !left.empty();) {
        const auto* next = left.back();
        left.pop_back();
        if (next == nullptr) continue;
        for (const auto& link : next->dependencies)
            if (link.up && all.insert(link.package).second) left.push_back(state.find_package(link.package));
    }
    return all;
}

// A move does not count, because the failure of the client may have caused it.
bool tells_of_outage(const happened& item) {
    if (item.event == "package_starting")
        return std::any_of(item.details.begin(), item.details.end(), [](const auto& detail) {
            return detail.first == "proof" && detail.second != to_string(cluster::proof_kind::halted) &&
                   detail.second != to_string(cluster::proof_kind::never_started);
        });
    return item.event == "package_failed" || item.event == "service_restarted" || item.event == "resource_restarted" ||
           item.event == "address_put_back";
}

// A guess must not cost another package its place.
bool is_harmless(const cluster::state& state, const cluster::package_switching& enable) {
    // What its start would do to others shows only when all that it needs is running.
    auto runs = [&state](const auto& name) { return state.packages.at(name).phase == cluster::package_phase::running; };
    for (const auto& link : state.find_package(enable.package)->dependencies) {
        const auto* needed = state.find_package(link.package);
        if (!link.up || needed == nullptr) continue;
        if (const auto all = state.instances(*needed); std::none_of(all.begin(), all.end(), runs)) return false;
    }
    return policy::against_sending(state, enable).empty() && policy::side_effects(state, enable).empty();
}

// Returns the needed package whose trouble explains this failure; or empty.
std::string excuse_of(const view& now, const package_config& package, const std::string& node, wall_time failed) {
    auto age_of = [&now](wall_time when) { return duration{now.wall.us - when.us}; };
    if (age_of(failed) > std::chrono::hours{1}) return {};
    const auto needed = all_needed_by(now.state, package);
    const auto& history = now.replicated.history();
    std::string excuse;
    int chances = 0;
    for (auto item = history.rbegin(); item != history.rend() && age_of(item->when) < std::chrono::hours{1}; ++item) {
        if (item->package == package.name && item->node == node && item->actor.contains(because_of)) ++chances;
        const duration later{item->when.us - failed.us};
        const bool is_near =
            age_of(item->when) >= time_to_recover && later >= -trouble_before && later <= trouble_after;
        if (is_near && !item->refused && tells_of_outage(*item) && needed.contains(cluster::package_of(item->package)))
            excuse = cluster::package_of(item->package);
    }
    return chances < chances_per_hour ? excuse : "";
}

}  // namespace

void give_second_chances(turn& now) {
    if (now.state.alarms.empty() || !now.ask.empty() || !now.settled() || !now.raft.may_decide() ||
        now.replicated.stopped_applying() || !now.replicated.knows_enough())
        return;
    for (const auto& [name, item] : now.state.packages) {
        if (item.node_off.empty() || item.active() || !item.switching) continue;
        const auto& config = *now.state.find_package(name);
        auto has = [&](cluster::alarm_kind kind) { return now.state.alarms.contains(subject_of(kind, config.name)); };
        // Only an administrator may end the last two alarms, and `enable` would do that.
        if (config.everywhere() || config.dependencies.empty() || !has(cluster::alarm_kind::package_down) ||
            has(cluster::alarm_kind::active_twice) || has(cluster::alarm_kind::failover_limit))
            continue;
        for (const auto& [id, off] : item.node_off) {
            const auto node = now.state.node_name(id);
            // A failed start keeps its flag, because it may show a fault of that node.
            if (!config.may_run_on(node) || !off.reason.starts_with(to_string(cluster::report::service_failed)))
                continue;
            const auto needed = excuse_of(now, config, node, off.when);
            const cluster::package_switching enable{name, node, true};
            if (!needed.empty() && is_harmless(now.state, enable))
                now.ask.submit(now, enable, std::string(now.self.name).append(because_of).append(needed));
        }
        if (!now.ask.empty()) return;  // two packages together may need the room of a third one
    }
}

}  // namespace mainstay::node
