#include "model/rules/link_places.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "model/address.hpp"
#include "model/links_in_use.hpp"
#include "model/rules/check.hpp"

namespace mainstay {

namespace {

// What the link occupies on this node, in words. Empty for the plugins of others.
std::string place_of_link(const plugin_instance& link, const std::string& node) {
    std::map<std::string, std::string> values{{"port", std::to_string(cluster_config{}.heartbeat_port)}};
    for (const auto& item : link.params) values[item.name] = item.value;
    if (const auto own = link.node_params.find(node); own != link.node_params.end())
        for (const auto& item : own->second) values[item.name] = item.value;
    if (link.plugin == "heartbeat-serial") return values["device"];
    const auto address = parse_address(values["address"]);
    if (link.plugin != "heartbeat-udp" || !address) return {};
    return "port " + std::to_string(std::strtol(values["port"].c_str(), nullptr, 10)) + " of " + to_string(*address);
}

}  // namespace

void refuse_shared_link_places(const std::vector<cluster_config>& configurations, problems& found) {
    std::set<std::string> refused;
    for (const auto& node : configurations.front().nodes) {
        const auto links = links_in_use(configurations, node.name);
        for (auto link = links.begin(); link != links.end(); ++link) {
            const auto place = place_of_link(link->config, node.name);
            if (place.empty() || !link->is_new) continue;
            const auto other = std::find_if(link + 1, links.end(), [&](const link_in_use& each) {
                return place_of_link(each.config, node.name) == place;
            });
            if (other == links.end() || !refused.insert(link->config.name).second) continue;
            auto text = "the links " + link->config.name + " and " + other->config.name + " would both need " + place +
                        " on " + node.name;
            if (!other->current) text += ", because a former link stays open until the new ones work";
            checking::add_error(found, link->config.where, "heartbeat_name", std::move(text),
                                other->current ? "another port for one of them"
                                               : "another port for the new link; or two steps, if a second link works: "
                                                 "remove this link, then add it again");
        }
    }
}

}  // namespace mainstay
