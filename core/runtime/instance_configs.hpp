// Turns a configuration into the values that a plugin host needs to make an instance.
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

// Returns the nodes that a fencing device switches. The device gets only their values, not even those of our own node.
[[nodiscard]] std::vector<node_config> switched_by(const plugin_instance& device, std::vector<node_config> nodes);

// The instance gets the values of `nodes`, and always those of its own node.
[[nodiscard]] plugin::instance_config config_of_instance(const host_setup& setup, const plugin_instance& from,
                                                         const std::string& name,
                                                         const std::vector<node_config>& nodes);

// An instance that is new or changed in a configuration.
struct new_instance {
    plugin::instance_config config;
    source_position where;
    std::string keyword;       // stonith_plugin, resource_plugin ...
    bool has_address = false;  // its package may have that address up already
};

// Returns the new instances that `setup.own_node` may have to make. Heartbeats are left out, because they would take
// the ports of the running ones.
[[nodiscard]] std::vector<new_instance> instances_to_try(const host_setup& setup, const configuration& in_force,
                                                         const configuration& wanted);

// An administrator says that the `absent` nodes are off. Adds each fencing device once more for each of them, so that
// the device is asked about that node.
void ask_about(const std::vector<std::string>& absent, std::vector<new_instance>& instances);

inline constexpr const char* while_address_is_taken = " can't start as long as it is";

// A refusal is an error. A fencing device that does not answer is a warning, because it may be switched on later.
// `heard`: nodes that are certainly on. `running`: packages that would lose an address in exchange for one that another
// machine has. For other packages a used address is only a warning, because that machine may be about to give it up.
[[nodiscard]] problems judge_trials(const std::vector<new_instance>& instances,
                                    const std::vector<plugin::trial>& trials, const std::set<std::string>& heard = {},
                                    const std::set<std::string>& running = {},
                                    const std::vector<std::string>& absent = {});

}  // namespace mainstay::runtime
