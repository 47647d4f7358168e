// A cluster in Serviceguard's words. What the answering node can't know is `unknown`. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "model/config.hpp"

namespace mainstay::hactl::cm {

using statuses = std::map<std::string, std::string>;  // by name: up, down or unknown
[[nodiscard]] std::string status_in(const statuses& known, const std::string& name);

struct node_view {
    node_config config;
    std::string id;  // empty = not known
    std::string status = "unknown";
    std::string state = "unknown";
    bool heard = false;         // its mainstayd runs, even if the node is halted
    bool halted_alone = false;  // a start of the cluster would not start it
    statuses interfaces;
    statuses subnets;
    statuses arbitrators;
};

// A package on one node of its list.
struct place_view {
    std::string node;
    std::string node_status = "unknown";
    std::string status = "unknown";
    std::string state = "unknown";
    std::string switching = "unknown";
    bool active = false;  // the package starts, runs or halts there, or it has failed to halt
    bool halt_failed = false;
    statuses services;
    std::map<std::string, std::int64_t> restarts;  // of services
    statuses resources;
    statuses generic_resources;
    statuses subnets;

    [[nodiscard]] bool available() const { return node_status == "up" && switching == "enabled"; }
};

struct package_view {
    package_config config;
    std::string status = "unknown";
    std::string state = "unknown";
    std::string autorun = "unknown";
    std::string owner = "unknown";  // of a failover package: a node, or `unowned`
    bool in_maintenance = false;
    std::vector<place_view> places;
    statuses satisfied;  // by dependency: yes, no or unknown

    [[nodiscard]] const place_view* on(const std::string& node) const;
    [[nodiscard]] bool is_active_on(const std::string& node) const { return on(node) != nullptr && on(node)->active; }
    [[nodiscard]] bool is_legacy() const { return !config.run_script.empty(); }
};

struct cluster_view {
    cluster_config config;
    std::string status = "unknown";
    std::string coordinator;  // empty = none is known
    std::string own_node;
    bool halted = false;  // as a whole
    std::vector<node_view> nodes;
    std::vector<package_view> packages;

    // The errors have the words that scripts look for.
    [[nodiscard]] result<const node_view*> node(const std::string& name) const;
    [[nodiscard]] result<const package_view*> package(const std::string& name) const;
};

// `status` and `resources` are the answers of `status` and `resource.list`; they are null if there are none.
[[nodiscard]] cluster_view view_of(const configuration& config, const nlohmann::json& status,
                                   const nlohmann::json& resources);

// 10.77.0.0/24 as Serviceguard names it: 10.77.0.0. An IPv6 subnet keeps its prefix.
[[nodiscard]] std::string subnet_name(const std::string& subnet);

}  // namespace mainstay::hactl::cm
