// A real node, n1, of a formed cluster with two packages.
#pragma once

#include "node/node.hpp"

namespace mainstay::fuzz {

inline constexpr node::moment first_moment{time_point{duration{1'000'000}}, wall_time{1}};

inline std::string cluster_text(std::uint32_t nodes, const std::string& more = {}) {
    std::string text = "cluster_name fuzz\nstonith_name power\nstonith_plugin stonith-exec\n";
    for (std::uint32_t i = 1; i <= nodes; ++i)
        text += "node_name n" + std::to_string(i) + "\nnetwork_interface eth0\nheartbeat_ip 10.0.0." +
                std::to_string(i) + "/24\n";
    return text + more +
           "package_name p1\nservice_name s1\nservice_cmd /p/serve\ngeneric_resource_name lun\n"
           "package_name p2\npackage_type multi_node\nnode_name *\nservice_name s2\nservice_cmd /p/serve\n";
}

inline node::node formed_node(std::uint32_t nodes, const std::string& more = {}) {
    consensus::voter_set voters;
    voters.version = 1;
    cluster::found_cluster founding{cluster_id{77}, {cluster_text(nodes, more), {}}};
    for (std::uint32_t i = 1; i <= nodes; ++i) {
        voters.voters.push_back({node_id{i}, store_id{i}});
        founding.first.ids.emplace_back("n" + std::to_string(i), node_id{i});
    }
    cluster::command first;
    first.body = founding;
    node::start_info info;
    info.name = "n1";
    info.boot = {1, 1};
    info.store = store_id{1};
    info.log.commit = log_index{2};
    info.log.log = {{term{}, voters}, {term{}, consensus::payload{encode(first)}}};
    return {info, first_moment};
}

}  // namespace mainstay::fuzz
