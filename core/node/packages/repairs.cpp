#include "node/packages/repairs.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "cluster/dependents.hpp"
#include "cluster/service_warnings.hpp"

namespace mainstay::node {
namespace {

bool restarts_in_place(const package_config& package) {
    return may_restart_a_resource(package) || std::any_of(package.services.begin(), package.services.end(),
                                                          [](const auto& item) { return item.restart_max != 0U; });
}

using runner_links = std::multimap<runner*, runner*>;

// All runners that can be reached from `left` by one link or more.
std::set<runner*> reached_from(std::vector<runner*> left, const runner_links& links) {
    std::set<runner*> reached;
    while (!left.empty()) {
        auto [link, end] = links.equal_range(left.back());
        left.pop_back();
        for (; link != end; ++link)
            if (reached.insert(link->second).second) left.push_back(link->second);
    }
    return reached;
}

}  // namespace

std::set<std::string> behind_a_pause(const cluster::state& known, const std::set<std::string>& needed) {
    std::set<std::string> all;
    if (known.alarms.empty() || needed.empty()) return all;
    for (const auto& [name, item] : known.packages)
        if (!all.contains(name) && needed.contains(cluster::package_of(name)) && cluster::awaits_a_part(known, name))
            for (auto& dependent : cluster::all_active_dependents(known, name)) all.insert(std::move(dependent));
    return all;
}

void tell_repairs(std::map<std::string, runner>& runners, const configuration& config, const std::string& own_node,
                  time_point at) {
    runner_links needs;
    runner_links needed_by;
    std::vector<runner*> suspicious;
    std::map<repair, std::vector<runner*>> by_repair;
    std::vector<runner*> restartable;
    std::set<runner*> may_wait;
    for (auto& [name, item] : runners) {
        if (item.take_suspicion()) suspicious.push_back(&item);
        by_repair[item.seen_repair()].push_back(&item);
        if (restarts_in_place(item.config())) restartable.push_back(&item);
        for (const auto& link : item.config().dependencies) {
            auto needed = runners.find(link.package);
            if (needed == runners.end()) needed = runners.find(link.package + '@' + own_node);
            if (!link.up) continue;
            if (needed == runners.end()) {
                const auto* elsewhere = find_package(config, link.package);
                if (elsewhere != nullptr && restarts_in_place(*elsewhere)) may_wait.insert(&item);
                continue;
            }
            needs.emplace(&item, &needed->second);
            needed_by.emplace(&needed->second, &item);
        }
    }
    auto to_look_at = reached_from(suspicious, needs);
    to_look_at.insert(suspicious.begin(), suspicious.end());
    const auto under_way = reached_from(by_repair[repair::under_way], needed_by);
    const auto likely = reached_from(by_repair[repair::likely], needed_by);
    may_wait.merge(reached_from(restartable, needed_by));
    for (auto& [name, item] : runners) {
        if (to_look_at.contains(&item)) item.look_at_resources(at);
        item.rests_on_restarts(may_wait.contains(&item));
        item.needed_repairs(under_way.contains(&item) ? repair::under_way
                            : likely.contains(&item)  ? repair::likely
                                                      : repair::none,
                            at);
    }
}

}  // namespace mainstay::node
