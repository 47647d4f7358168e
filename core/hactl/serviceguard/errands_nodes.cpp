// cmrunnode, cmhaltnode, cmruncl and cmhaltcl. They start and stop no daemon: mainstayd runs on a halted node.
#include <fmt/core.h>

#include <algorithm>

#include "hactl/serviceguard/errands.hpp"

namespace mainstay::hactl::cm {

namespace {

// The nodes of the words and of -n; else the own one.
result<std::vector<const node_view*>> nodes_meant(const command_line& line, const cluster_view& view) {
    auto names = line.values('n');
    names.insert(names.end(), line.words.begin(), line.words.end());
    if (names.empty()) names.push_back(view.own_node);
    std::vector<const node_view*> out;
    for (const auto& name : names) {
        auto found = view.node(name);
        if (!found) return std::unexpected(found.error());
        if (std::count(out.begin(), out.end(), *found) == 0) out.push_back(*found);
    }
    return out;
}

result<void> may_halt(const node_view& node, const command_line& line, const cluster_view& view) {
    if (line.has('f') || line.has('d')) return {};
    for (const auto& package : view.packages)
        if (package.is_active_on(node.config.name))
            return fail(
                fmt::format("Package {} is still running on node {}. Use the -f option to halt the packages as well",
                            package.config.name, node.config.name));
    return {};
}

std::unexpected<error> not_heard(const node_view& node) {
    return fail("Unable to reach node " + node.config.name + ". Start its service there: systemctl start mainstay");
}

step start_of(const node_view& node) {
    return {node.status == "detached" ? "node.attach" : "node.run", "", node.config.name};
}

}  // namespace

result<errand> cmrunnode(const command_line& line, const cluster_view& view) {
    auto nodes = nodes_meant(line, view);
    if (!nodes) return std::unexpected(nodes.error());
    if (view.halted) return fail("The cluster is halted. Use cmruncl to start it");
    errand out{{}, "cmrunnode: Completed successfully", ""};
    for (const auto* node : *nodes) {
        if (!node->heard) return not_heard(*node);
        if (node->status != "up") out.steps.push_back(start_of(*node));
    }
    return out;
}

result<errand> cmhaltnode(const command_line& line, const cluster_view& view) {
    auto nodes = nodes_meant(line, view);
    if (!nodes) return std::unexpected(nodes.error());
    errand out{{}, "Successfully halted all nodes specified.\nHalt operation complete.", ""};
    for (const auto* node : *nodes) {
        const auto& name = node->config.name;
        if (auto allowed = may_halt(*node, line, view); !allowed) return std::unexpected(allowed.error());
        // Otherwise it would stay halted when the cluster runs again.
        if (node->state == "halted" && node->status == "down") continue;
        out.steps.push_back({line.has('d') ? "node.detach" : "node.halt", "", name,
                             (line.has('d') ? "Detaching node " : "Halting node ") + name});
    }
    return out;
}

result<errand> cmruncl(const command_line& line, const cluster_view& view) {
    if (view.status == "up") return fail("The cluster is already running. Use cmrunnode to add a node to it");
    auto named = line.has('n') ? nodes_meant(line, view) : std::vector<const node_view*>();
    if (!named) return std::unexpected(named.error());
    auto is_detached = [](const node_view& node) { return node.status == "detached"; };
    // Detached packages go on running, so nothing may be halted.
    bool anew = view.halted || std::none_of(view.nodes.begin(), view.nodes.end(), is_detached);
    errand out{{}, "Cluster successfully formed.", ""};
    // If the nodes were halted one by one, the first one to run again would get all packages.
    if (anew && !view.halted) out.steps.push_back({"cluster.halt", "", ""});
    for (const auto& node : view.nodes) {
        bool wanted = !line.has('n') || std::count(named->begin(), named->end(), &node) > 0;
        if (wanted && !node.heard) return not_heard(node);
        if (wanted && (node.halted_alone || is_detached(node))) out.steps.push_back(start_of(node));
        if (!wanted && node.heard && !node.halted_alone && !is_detached(node))
            out.steps.push_back({"node.halt", "", node.config.name});
    }
    if (anew) out.steps.push_back({"cluster.run", "", ""});
    return out;
}

result<errand> cmhaltcl(const command_line& line, const cluster_view& view) {
    for (const auto& node : view.nodes)
        if (auto allowed = may_halt(node, line, view); !allowed) return std::unexpected(allowed.error());
    return errand{{{line.has('d') ? "cluster.detach" : "cluster.halt", "", ""}},
                  "Successfully halted all nodes specified.\nHalt operation complete.",
                  ""};
}

}  // namespace mainstay::hactl::cm
