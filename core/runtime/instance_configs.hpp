// What plugin instances are made from: the values of a configuration as a plugin host is given them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "model/parts.hpp"
#include "model/problem.hpp"
#include "runtime/plugin/trial.hpp"

namespace mainstay::runtime {

struct host_setup {
    std::string own_node;
    std::string plugin_dir;
    std::string host_program;
    std::string log_dir;
};

// The nodes that a fencing device switches. It gets the values of no other node, not even those of the own one.
[[nodiscard]] std::vector<node_config> switched_by(const plugin_instance& device, std::vector<node_config> nodes);

// `nodes`: whose values it is given; its own node's always.
[[nodiscard]] plugin::instance_config config_of_instance(const host_setup& setup, const plugin_instance& from,
                                                         const std::string& name,
                                                         const std::vector<node_config>& nodes);

// An instance that a configuration is the first to have, or to have so.
struct new_instance {
    plugin::instance_config config;
    source_position where;
    std::string keyword;       // stonith_plugin, resource_plugin ...
    bool has_address = false;  // its package may have that address up already
};

// Those that `setup.own_node` may have to make; without heartbeats, which would take the ports of the present ones.
[[nodiscard]] std::vector<new_instance> instances_to_try(const host_setup& setup, const configuration& in_force,
                                                         const configuration& wanted);

// Each fencing device once more for each of these nodes, to be asked about that one: an administrator says that it is
// off.
void ask_about(const std::vector<std::string>& absent, std::vector<new_instance>& instances);

// A refusal is an error, a fencing device without an answer a warning: it may be switched on later. `heard`: nodes that
// are surely on. `running`: packages that would lose an address for one that somebody else has; for the others that is
// a warning, since he may be about to leave it to them.
[[nodiscard]] problems judge_trials(const std::vector<new_instance>& instances,
                                    const std::vector<plugin::trial>& trials, const std::set<std::string>& heard = {},
                                    const std::set<std::string>& running = {},
                                    const std::vector<std::string>& absent = {});

}  // namespace mainstay::runtime
