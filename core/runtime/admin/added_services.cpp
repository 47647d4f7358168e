#include "runtime/admin/added_services.hpp"

#include <algorithm>
#include <set>

#include "model/node_changes.hpp"
#include "model/rules/check.hpp"

namespace mainstay::runtime {

void require_added_services(const cluster::state& now, std::vector<named_program>& programs) {
    std::set<std::pair<std::string, std::string>> known;
    for (const auto& item : programs_of(now.config)) known.emplace(item.package, item.path);
    std::set<std::string> with_new_script;
    std::vector<named_program> needed;
    // Scripts stand before the services of their package.
    for (auto& item : programs) {
        if (!item.path.starts_with('/') || known.contains({item.package, item.path})) continue;
        if (item.keyword.starts_with("external_")) with_new_script.insert(item.package);
        if (!item.keyword.starts_with("service_") || with_new_script.contains(item.package)) continue;
        auto at_once = item;
        at_once.required = true;
        at_once.nodes.clear();
        for (const auto& [name, package] : now.packages)
            if (package.active() && cluster::package_of(name) == item.package &&
                std::erase(item.nodes, now.node_name(package.owner)) > 0)
                at_once.nodes.push_back(now.node_name(package.owner));
        if (at_once.nodes.empty()) continue;
        item.alone = false;
        needed.push_back(std::move(at_once));
    }
    programs.insert(programs.end(), needed.begin(), needed.end());
}

std::vector<named_program> added_subnets(const cluster::state& now, const configuration& wanted) {
    std::vector<named_program> out;
    for (const auto& [name, running] : now.packages) {
        const auto* before = now.find_package(name);
        const auto* after = find_package(wanted, cluster::package_of(name));
        const auto* node = node_named(wanted.cluster, now.node_name(running.owner));
        if (!running.active() || before == nullptr || after == nullptr || node == nullptr) continue;
        for (const auto& item : after->monitored_subnets) {
            auto is_it = [&item](const auto& known) { return known.subnet == item.subnet; };
            if (std::any_of(before->monitored_subnets.begin(), before->monitored_subnets.end(), is_it)) continue;
            if (item.partial && !is_on(*node, item.subnet)) continue;
            out.push_back({std::string(subnet_prefix) + item.subnet,
                           after->name,
                           "monitored_subnet",
                           checking::position(after->lines, "monitored_subnet", after->where),
                           {node->name}});
        }
    }
    return out;
}

}  // namespace mainstay::runtime
