#include "model/links_in_use.hpp"

#include <algorithm>

namespace mainstay {

namespace {

// It follows from the number of nodes, not from how a node is reached.
constexpr const char* number_of_ends = "direct_cable";

bool same(const std::vector<parameter>& one, const std::vector<parameter>& other) {
    return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                      [](const auto& a, const auto& b) { return a.name == b.name && a.value == b.value; });
}

std::vector<parameter> without_number(std::vector<parameter> params) {
    std::erase_if(params, [](const auto& item) { return item.name == number_of_ends; });
    return params;
}

std::vector<link_end> ends_of(const cluster_config& cluster, const plugin_instance& link, bool current) {
    auto names = link.nodes;
    if (names.empty())
        for (const auto& item : cluster.nodes) names.push_back(item.name);
    std::vector<link_end> ends;
    for (const auto& name : names) {
        auto found = link.node_params.find(name);
        ends.push_back({name, found == link.node_params.end() ? std::vector<parameter>() : found->second, current});
    }
    return ends;
}

const link_end* end_of(const std::vector<link_end>& ends, const std::string& node) {
    auto found = std::find_if(ends.begin(), ends.end(), [&node](const auto& item) { return item.node == node; });
    return found == ends.end() ? nullptr : &*found;
}

void join(link_in_use& link, const std::vector<link_end>& ends) {
    for (const auto& end : ends) {
        bool there = std::any_of(link.ends.begin(), link.ends.end(), [&end](const auto& item) {
            return item.node == end.node && same(item.params, end.params);
        });
        if (there) continue;
        link.ends.push_back(end);
        link.config.params = without_number(link.config.params);
    }
}

std::string free_former_name(const std::vector<link_in_use>& links, std::string name) {
    auto taken = [&] {
        return std::any_of(links.begin(), links.end(), [&name](const auto& item) { return item.config.name == name; });
    };
    while (taken()) name += " (former)";
    return name;
}

const node_config* find_node(const cluster_config& cluster, const std::string& node) {
    auto found = std::find_if(cluster.nodes.begin(), cluster.nodes.end(),
                              [&node](const auto& item) { return item.name == node; });
    return found == cluster.nodes.end() ? nullptr : &*found;
}

}  // namespace

std::vector<link_in_use> links_in_use(const std::vector<cluster_config>& configurations, const std::string& own) {
    std::vector<link_in_use> out;
    bool current = true;
    for (const auto& cluster : configurations) {
        for (auto& link : effective_links(cluster)) {
            auto ends = ends_of(cluster, link, current);
            const auto* here = end_of(ends, own);
            if (here == nullptr) continue;  // a link of others
            auto params = without_number(link.params);
            auto like = std::find_if(out.begin(), out.end(), [&](const auto& item) {
                return !current && item.config.plugin == link.plugin &&
                       same(end_of(item.ends, own)->params, here->params) &&
                       same(without_number(item.config.params), params);
            });
            if (like != out.end()) {
                join(*like, ends);
                like->is_new = false;
                continue;
            }
            link.name = free_former_name(out, link.name);
            out.push_back({std::move(link), std::move(ends), current, current});
        }
        current = false;
    }
    return out;
}

bool links_are_replaced(const cluster_config& former, const cluster_config& now) {
    auto stays = [&now](const std::string& node) { return find_node(now, node) != nullptr; };
    for (const auto& node : former.nodes) {
        if (!stays(node.name)) continue;
        for (const auto& link : links_in_use({now, former}, node.name))
            for (const auto& end : link.ends)
                if (!end.current && end.node != node.name && stays(end.node)) return true;
    }
    return false;
}

cluster_config with_links_of(const cluster_config& former, cluster_config now) {
    now.heartbeats = former.heartbeats;
    now.heartbeat_port = former.heartbeat_port;
    for (auto& node : now.nodes)
        if (const auto* known = find_node(former, node.name)) node.interfaces = known->interfaces;
    return now;
}

}  // namespace mainstay
