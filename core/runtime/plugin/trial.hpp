// Is a plugin content with its parameters? Each instance of a new configuration is made once, in a mainstay-plugin-host
// with --try, before anything is applied. A fencing device is asked for a status as well, an address whether
// somebody has it.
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
    std::string silent;   // why a fencing device did not tell a status; empty = it did, or is none
    std::string off;      // the node that the device says is off
    std::string on;       // ... that it says is on
    std::string taken;    // who has the address already, in the plugin's words; empty = nobody, or it is none
    MAINSTAY_FIELDS(refused, silent, off, on, taken)
};

// The question and the answer on the host's socket, which ends after each: one trial for each instance.
[[nodiscard]] bytes encode_instances(const std::vector<instance_config>& list);
[[nodiscard]] std::optional<std::vector<instance_config>> decode_instances(std::string_view data);
[[nodiscard]] bytes encode_trials(const std::vector<trial>& list);
[[nodiscard]] std::optional<std::vector<trial>> decode_trials(std::string_view data);

// Each in a child of its own, some at a time: one that crashes or hangs (longer than `limit`) is refused with that. For
// a process with one thread. in_children.cpp; not in the daemon.
[[nodiscard]] std::vector<trial> try_instances(const std::vector<instance_config>& list,
                                               std::chrono::milliseconds limit);

}  // namespace mainstay::plugin
