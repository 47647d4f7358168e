// A node comes into a configuration or leaves it, together with all lines that are about it.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "model/config.hpp"

namespace mainstay {

inline constexpr const char* ipmi_plugin = "stonith-ipmi";

struct node_address {
    std::string interface;  // empty: the same as on the other nodes
    std::string address;    // without its prefix
};

struct new_node {
    std::string name;
    std::vector<node_address> addresses;  // those outside the cluster's networks are passed over
    std::string bmc;                      // the address of its BMC, or empty
};

// True if the cluster switches its nodes by their BMCs, so that a new node has to name its own.
[[nodiscard]] bool wants_bmc(const cluster_config& cluster);

// The address of its BMC, or empty.
[[nodiscard]] std::string bmc_of(const cluster_config& cluster, const std::string& node);

// A cluster of one node gives up the heartbeat networks that the second node lacks. A larger one refuses such a node.
[[nodiscard]] result<configuration> with_node(configuration config, const new_node& added);

// Links and devices that served only this node go with it. A package that could run only there is an error.
[[nodiscard]] result<configuration> without_node(configuration config, const std::string& name);

// Null if there is none of that name.
[[nodiscard]] const node_config* node_named(const cluster_config& cluster, const std::string& name);

// True if the machine has every heartbeat address of that node.
[[nodiscard]] bool has_addresses_of(const new_node& machine, const node_config& node);

// Its heartbeat addresses, without their prefixes.
[[nodiscard]] std::vector<std::string> heartbeat_addresses(const node_config& node);

}  // namespace mainstay
