#include "runtime/admin/added_services.hpp"

#include <set>

namespace mainstay::runtime {

void require_added_services(const cluster::state& now, std::vector<named_program>& programs) {
    std::set<std::pair<std::string, std::string>> known;
    for (const auto& item : programs_of(now.config)) known.emplace(item.package, item.path);
    std::set<std::string> with_new_script;
    std::vector<named_program> needed;
    // Scripts stand before the services of their package.
    for (auto& item : programs) {
        if (known.contains({item.package, item.path})) continue;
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

}  // namespace mainstay::runtime
