#include "policy/nested_mounts.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "cluster/dependents.hpp"
#include "model/mount_path.hpp"

namespace mainstay::policy {

std::string package_mounted_inside(const cluster::state& state, const std::string& package) {
    const auto& outer = state.find_package(package)->filesystems;
    if (outer.empty()) return {};
    auto is_inside = [&outer](const filesystem_config& inner) {
        return std::any_of(outer.begin(), outer.end(), [&inner](const auto& item) {
            return lies_in(plain_path(inner.directory), plain_path(item.directory));
        });
    };
    for (const auto& [name, item] : state.packages) {
        if (name == package || !item.active() || item.owner != state.packages.at(package).owner) continue;
        const auto& own = state.find_package(name)->filesystems;
        if (std::none_of(own.begin(), own.end(), is_inside)) continue;
        const auto dependents = cluster::all_active_dependents(state, package);
        if (std::count(dependents.begin(), dependents.end(), name) == 0) return name;
    }
    return {};
}

std::string against_ending_inner_mount(const cluster::state& state, const std::string& package) {
    const auto inner = package_mounted_inside(state, package);
    if (inner.empty()) return {};
    return fmt::format(
        "package {0} has a file system inside one of {1}, so the halt of {1} would end it or fail. Halt {0} first, or "
        "give it a dependency on {1}",
        inner, package);
}

std::string against_halting_outer_mount(const cluster::state& state, const std::string& package) {
    const auto found = state.packages.find(package);
    if (found == state.packages.end() || found->second.phase != cluster::package_phase::running ||
        state.nodes.at(found->second.owner).status != cluster::node_status::up)
        return {};
    const auto inner = package_mounted_inside(state, package);
    if (inner.empty() || state.packages.at(inner).phase != cluster::package_phase::running) return {};
    const auto before = cluster::all_active_dependents(state, inner);
    if (package_mounted_inside(state, inner) == package || std::count(before.begin(), before.end(), package) > 0)
        return {};
    return against_ending_inner_mount(state, package);
}

}  // namespace mainstay::policy
