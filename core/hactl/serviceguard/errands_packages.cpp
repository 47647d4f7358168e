// cmrunpkg, cmhaltpkg and cmmodpkg (SG 5.2).
#include <fmt/core.h>

#include <algorithm>

#include "hactl/one_change.hpp"
#include "hactl/serviceguard/errands.hpp"

namespace mainstay::hactl::cm {

namespace {

// The packages of the command line, each after those that it needs. Each node of -n must be in their lists.
result<std::vector<const package_view*>> packages_named(const std::vector<std::string>& names, const command_line& line,
                                                        const cluster_view& view) {
    std::vector<package_config> configs;
    for (const auto& name : names) {
        auto found = view.package(name);
        if (!found) return std::unexpected(found.error());
        for (const auto& node : line.values('n')) {
            if (auto known = view.node(node); !known) return std::unexpected(known.error());
            if ((*found)->on(node) == nullptr)
                return fail(fmt::format("Package {} is not configured to run on node {}", name, node));
        }
        auto is_same = [&name](const auto& item) { return item.name == name; };
        if (std::none_of(configs.begin(), configs.end(), is_same)) configs.push_back((*found)->config);
    }
    std::vector<const package_view*> out;
    for (const auto& item : needed_ones_first(std::move(configs))) out.push_back(*view.package(item.name));
    return out;
}

// Without -n it is one request that names no node.
std::vector<std::string> nodes_or_any(const command_line& line) {
    return line.has('n') ? line.values('n') : std::vector<std::string>{""};
}

std::string package_on_node(const std::string& package, const std::string& node) {
    return "package " + package + (node.empty() ? "" : " on node " + node);
}

// `node` empty = anywhere.
bool is_active(const package_view& package, const std::string& node) {
    return std::any_of(package.places.begin(), package.places.end(),
                       [&node](const place_view& item) { return item.active && (node.empty() || item.node == node); });
}

result<std::vector<std::string>> nodes_to_start_on(const package_view& package, const command_line& line,
                                                   const cluster_view& view) {
    const auto& name = package.config.name;
    auto nodes = nodes_or_any(line);
    if (package.config.everywhere()) {
        for (const auto& node : line.values('n'))
            if (package.is_active_on(node))
                return fail(fmt::format("Package {} is already running on node {}", name, node));
        return nodes;
    }
    if (nodes.size() > 1) return fail("Package " + name + " is a failover package, so it runs on only one node");
    if (is_active(package, "")) return fail("Package " + name + " is already running on node " + package.owner);
    if (line.has('n') || line.has('a') || package.in_maintenance) return nodes;
    if (package.on(view.own_node) == nullptr)
        return fail(fmt::format("Package {} is not configured to run on node {}. Name a node with -n, or use -a", name,
                                view.own_node));
    return std::vector{view.own_node};
}

// Empty if every package that needs this one is down, or is halted by the same command.
std::string dependent_left(const package_view& package, const command_line& line, const cluster_view& view) {
    // The daemon judges single instances.
    if (line.has('n') && package.config.everywhere()) return {};
    for (const auto& other : view.packages)
        if (other.config.needs(package.config.name) && is_active(other, "") && !other.in_maintenance &&
            std::count(line.words.begin(), line.words.end(), other.config.name) == 0)
            return other.config.name;
    return {};
}

result<step> change_of_package(const command_line& line) {
    if (line.has('R') != line.has('s')) return fail("-R and -s SERVICE go together");
    if (line.has('t') && !line.has('e')) return fail("-t goes only with -e");
    if ((line.has('R') || line.has('m')) && line.values('n').size() > 1) return fail("-R and -m take only one node");
    step out;
    out.method = line.has('e')   ? "package.enable"
                 : line.has('d') ? "package.disable"
                 : line.has('R') ? "package.reset_restarts"
                                 : "package.maintenance";
    out.service = line.value('s');
    if (line.has('m')) out.on = line.value('m') == "on";
    if (out.method == "package.maintenance" && !out.on) return fail("one of -e, -d, -R and -m was expected");
    return out;
}

}  // namespace

result<errand> cmrunpkg(const command_line& line, const cluster_view& view) {
    auto packages = packages_named(line.words, line, view);
    if (!packages) return std::unexpected(packages.error());
    errand out{{}, "cmrunpkg: All specified packages are running", "Unable to start some package or package instances"};
    for (const auto* package : *packages) {
        auto nodes = nodes_to_start_on(*package, line, view);
        if (!nodes) return std::unexpected(nodes.error());
        for (const auto& node : *nodes) {
            auto what = package_on_node(package->config.name, node);
            out.steps.push_back({"package.start", package->config.name, node, "Running " + what,
                                 "Successfully started " + what, "", line.value('m'), line.values('e')});
        }
    }
    return out;
}

result<errand> cmhaltpkg(const command_line& line, const cluster_view& view) {
    // Reversed twice, packages without dependencies keep the order of the command line.
    auto packages = packages_named({line.words.rbegin(), line.words.rend()}, line, view);
    if (!packages) return std::unexpected(packages.error());
    std::reverse(packages->begin(), packages->end());
    errand out{{},
               "cmhaltpkg: Completed successfully on all packages specified",
               "Unable to halt some package or package instances"};
    for (const auto* package : *packages) {
        const auto& name = package->config.name;
        if (auto other = dependent_left(*package, line, view); !other.empty() && !package->in_maintenance)
            return fail(fmt::format("Unable to halt package {}: package {} depends on it. Name both, or halt {} first",
                                    name, other, other));
        for (const auto& node : nodes_or_any(line)) {
            auto what = package_on_node(name, node);
            if (!is_active(*package, node)) return fail("Unable to halt " + what + ": it is not currently running");
            out.steps.push_back({"package.halt", name, node, "Halting " + what, "Successfully halted " + what});
            out.steps.back().partial = line.has('s');
        }
    }
    return out;
}

result<errand> cmmodpkg(const command_line& line, const cluster_view& view) {
    auto change = change_of_package(line);
    if (!change) return std::unexpected(change.error());
    auto packages = packages_named(line.words, line, view);
    if (!packages) return std::unexpected(packages.error());
    errand out{{},
               "cmmodpkg: Completed successfully on all packages specified",
               "Unable to modify some of the packages specified"};
    for (const auto* package : *packages)
        for (const auto& node : nodes_or_any(line)) {
            out.steps.push_back(*change);
            out.steps.back().package = package->config.name;
            out.steps.back().node = node;
        }
    return out;
}

}  // namespace mainstay::hactl::cm
