// A package that clients reach by an address has to leave a node that they can't reach: the subnets of its addresses
// are monitored, unless its file says `monitored_subnet none`. Only in what people write: the cluster's own text says
// which.
#include <algorithm>

#include "model/relocatable_addresses.hpp"
#include "model/syntax/parse.hpp"

namespace mainstay {

namespace {

void watch(package_config& package, const cluster_config& cluster) {
    const auto& known = cluster.subnets;
    auto& list = package.monitored_subnets;
    for (const auto& address : relocatable_addresses(cluster, package)) {
        bool listed = std::any_of(list.begin(), list.end(),
                                  [&address](const auto& item) { return item.subnet == address.subnet; });
        // Of one that no node has an address on nobody could say whether it is up.
        bool can = std::ranges::contains(known, address.subnet);
        if (!listed && can) list.push_back({address.subnet, false, true});
    }
}

}  // namespace

std::vector<ip_subnet> networks_of(const configuration& config) {
    std::vector<ip_subnet> list;
    auto add = [&list](const std::string& text) {
        if (auto parsed = parse_subnet(text)) list.push_back(*parsed);
    };
    for (const auto& node : config.cluster.nodes)
        for (const auto& item : node.interfaces)
            for (const auto* addresses : {&item.heartbeat_ip, &item.stationary_ip})
                std::for_each(addresses->begin(), addresses->end(), add);
    return list;
}

parse_outcome parse_files(std::span<const named_text> files, std::span<const ip_subnet> here) {
    auto parsed = parse_translated(files, here);
    for (auto& package : parsed.config.packages)
        if (!package.addresses_unwatched) watch(package, parsed.config.cluster);
    return parsed;
}

}  // namespace mainstay
