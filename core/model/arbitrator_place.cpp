#include "model/arbitrator_place.hpp"

#include <sstream>

#include "model/address.hpp"

namespace mainstay {

namespace {

bool is_host(const cluster_config& cluster, const node_config& node, const std::string& host) {
    const auto wanted = parse_address(host);
    if (!wanted) return host == node.name || host.starts_with(node.name + '.');
    std::vector<std::string> own;
    for (const auto& interface : node.interfaces)
        for (const auto* list : {&interface.heartbeat_ip, &interface.stationary_ip})
            own.insert(own.end(), list->begin(), list->end());
    for (const auto& link : cluster.heartbeats)
        if (auto params = link.node_params.find(node.name); params != link.node_params.end())
            for (const auto& param : params->second) own.push_back(param.value);
    return std::any_of(own.begin(), own.end(),
                       [&](const auto& text) { return parse_address(text.substr(0, text.find('/'))) == wanted; });
}

}  // namespace

std::string node_of_arbitrator(const cluster_config& cluster, const arbitrator_config& item) {
    auto params = item.params;
    for (const auto& [node, own] : item.node_params) params.insert(params.end(), own.begin(), own.end());
    for (const auto& param : params) {
        std::istringstream hosts(param.name == "host" ? param.value : "");
        for (std::string host; hosts >> host;)
            for (const auto& node : cluster.nodes)
                if (is_host(cluster, node, host)) return node.name;
    }
    return {};
}

}  // namespace mainstay
