#include "hactl/serviceguard/viewing.hpp"

#include <algorithm>

namespace mainstay::hactl::cm {

namespace {

// The nodes of -n, or of the sites of -S.
result<std::vector<const node_view*>> nodes_named(const cluster_view& view, const command_line& line) {
    std::vector<const node_view*> out;
    for (const auto& name : line.values('n')) {
        auto found = view.node(name);
        if (!found) return std::unexpected(found.error());
        out.push_back(*found);
    }
    for (const auto& site : line.values('S')) {
        if (std::count(view.config.sites.begin(), view.config.sites.end(), site) == 0)
            return fail(site + " is not a configured site name");
        for (const auto& item : view.nodes)
            if (item.config.site == site) out.push_back(&item);
    }
    return out;
}

}  // namespace

result<selection> selected(const cluster_view& view, const command_line& line) {
    selection out;
    out.verbose = line.has('v');
    out.with_status = !line.has('s');
    auto level = line.value('l');
    auto named = nodes_named(view, line);
    if (!named) return std::unexpected(named.error());
    out.nodes = *named;
    for (const auto& name : line.values('p')) {
        auto found = view.package(name);
        if (!found) return std::unexpected(found.error());
        out.packages.push_back(*found);
    }
    bool by_node = line.has('n') || line.has('S');
    for (const auto& item : view.nodes) {
        auto may_run = [&item](const auto* package) { return package->on(item.config.name) != nullptr; };
        bool of_package = level == "node" && std::any_of(out.packages.begin(), out.packages.end(), may_run);
        if (line.has('p') ? of_package : !by_node) out.nodes.push_back(&item);
    }
    for (const auto& item : view.packages) {
        auto is_there = [&](const auto* node) {
            return out.with_status ? item.is_active_on(node->config.name) : item.on(node->config.name) != nullptr;
        };
        if (by_node ? std::any_of(named->begin(), named->end(), is_there) : !line.has('p'))
            out.packages.push_back(&item);
    }
    out.cluster = level == "cluster" || (level.empty() && !by_node && !line.has('p'));
    if (!level.empty() && level != "node") out.nodes.clear();
    if (!level.empty() && level != "package") out.packages.clear();
    out.one_node = line.values('n').size() == 1;
    out.one_package = line.values('p').size() == 1;
    return out;
}

}  // namespace mainstay::hactl::cm
