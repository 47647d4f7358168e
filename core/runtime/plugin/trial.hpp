// Checks whether plugins accept their parameters. Before a new configuration is applied, a mainstay-plugin-host with
// --try makes each instance once. It also asks a fencing device for a status, and checks whether an address is in use.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/plugin/wire.hpp"

namespace mainstay::plugin {

struct trial {
    std::string refused;  // why the instance can't be made, in the plugin's words; empty = it was made
    std::string silent;   // why a fencing device gave no status; empty = it did, or this is no such device
    std::string off;      // the node that the device says is off
    std::string on;       // the node that the device says is on
    std::string taken;    // who has the address already, in the plugin's words; empty = nobody, or no address
    std::string warning;  // the field of that name in the status of a fencing device
    MAINSTAY_FIELDS(refused, silent, off, on, taken, warning)
};

// The fields of a `told` that changes nothing in an arbitrator. Any answer to it shows that the arbitrator is there.
[[nodiscard]] inline field_map about_no_cluster() {
    return {{"cluster", "0"}, {"store", "0"}, {"version", "0"}, {"term_round", "0"}, {"term_node", "0"}, {"node", "0"}};
}

// The question and the answer on the host's socket. The stream ends after each. There is one trial for each instance.
[[nodiscard]] bytes encode_instances(const std::vector<instance_config>& list);
[[nodiscard]] std::optional<std::vector<instance_config>> decode_instances(std::string_view data);
[[nodiscard]] bytes encode_trials(const std::vector<trial>& list);
[[nodiscard]] std::optional<std::vector<trial>> decode_trials(std::string_view data);

// Tries each instance in its own child process, a few at a time. An instance that crashes, or hangs longer than
// `limit`, is refused for that reason. The caller must have only one thread. Defined in in_children.cpp, which is not
// part of the daemon.
[[nodiscard]] std::vector<trial> try_instances(const std::vector<instance_config>& list,
                                               std::chrono::milliseconds limit);

}  // namespace mainstay::plugin
