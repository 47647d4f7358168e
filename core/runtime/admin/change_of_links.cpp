#include "runtime/admin/change_of_links.hpp"

#include <set>

#include "base/limits.hpp"
#include "model/links_in_use.hpp"
#include "model/node_changes.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/rules/check.hpp"
#include "model/rules/link_places.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::runtime {

namespace {

std::set<ip_address> heartbeat_addresses_in(const cluster_config& cluster) {
    std::set<ip_address> all;
    for (const auto& node : cluster.nodes)
        for (const auto& interface : node.interfaces)
            for (const auto& text : interface.heartbeat_ip)
                if (auto address = parse_address(text.substr(0, text.find('/')))) all.insert(*address);
    return all;
}

// A change of links may be taken back. The rest of the configuration stays then.
void refuse_without_way_back(const cluster_config& former, configuration wanted, problems& found) {
    const auto where = wanted.cluster.where;
    for (const auto& node : former.nodes)
        if (!former.heartbeats.empty() && node_named(wanted.cluster, node.name) == nullptr)
            checking::add_error(found, where, "",
                                node.name + " can't be removed while the heartbeat links of the others change",
                                "two steps: remove the node, then change the links");
    wanted.cluster = with_links_of(former, std::move(wanted.cluster));
    if (print_configuration(wanted).size() > limits::file_bytes)
        checking::add_error(found, where, "",
                            "with the former heartbeat links this configuration would be too large, so their change "
                            "could not be taken back",
                            "two steps: change the links, then add the rest");
    // This is no error, because the addresses of packages may have to change together with their subnet.
    for (const auto& wrong : found.empty() ? check_configuration(wanted) : problems())
        if (wrong.severity == problem::level::error)
            return checking::add_warning(found, wrong.where, wrong.keyword,
                                         "if the new heartbeat links fail, all interface lines are taken back. The "
                                         "next change must then mend this: " +
                                             wrong.message);
}

}  // namespace

problems against_change_beside_links(const cluster::state& now, const configuration& wanted) {
    problems found;
    const auto& cluster = wanted.cluster;
    if (!now.formed() || (!now.former_links && !links_are_replaced(now.config.cluster, cluster))) return found;
    // A new node would have no former links to go back to.
    for (const auto& node : cluster.nodes)
        if (!now.find_node(node.name))
            checking::add_error(found, node.where, "node_name",
                                node.name + " can't be added while the heartbeat links of the others change",
                                "two steps: change the links, then add the node");
    const auto former = now.link_configurations().back();
    refuse_without_way_back(former, wanted, found);
    if (!now.former_links) refuse_shared_link_places({cluster, former}, found);
    const auto in_use = heartbeat_addresses_in(former);
    for (const auto& package : wanted.packages)
        for (const auto& item : relocatable_addresses(cluster, package))
            if (auto address = parse_address(item.address); address && in_use.contains(*address))
                checking::add_error(found, item.where, item.keyword,
                                    item.address + " is a heartbeat address until the former links are closed",
                                    "two steps: change the links, then give the address to the package");
    if (now.former_links && found.empty() &&
        print_configuration({with_links_of(now.config.cluster, cluster), {}}) != print_configuration({cluster, {}}))
        checking::add_error(found, cluster.where, "",
                            "the heartbeat links are still changing. If they are taken back, this change of links or "
                            "interfaces would be lost: try again in some seconds");
    return found;
}

}  // namespace mainstay::runtime
