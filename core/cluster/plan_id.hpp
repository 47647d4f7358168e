// `hactl ... --plan` shows what a command would come to, and an id; `--plan-id` makes the command conditional on it.
// The condition is checked where the command is applied, the same on every node: nothing can slip in between.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// An id like 412-9f3a77c01b2e-51d2 has three parts: the newest entry, the facts that decisions depend on, and the
// command. The facts are the configuration, the phases, places and flags of packages and nodes, resources, subnets and
// power, but no times.
[[nodiscard]] std::string plan_id_of(const state& now, const command_body& asked);

struct plan_check {
    std::string wrong;        // a sentence; empty = things are as they were
    log_index changed_since;  // 0 = a change of the state is not the reason
};
[[nodiscard]] plan_check check_plan(const state& now, const std::string& id, const command_body& asked);

// Unpacks the command from a `planned`. Any other body, or one that can't be read, is returned as it is.
[[nodiscard]] command_body asked_of(const command_body& body);
[[nodiscard]] command_body asked_of(const planned& body);
// A `planned` is unreadable too if this version does not know the command in it (D2).
[[nodiscard]] bool readable(const command_body& body);

// A name for the configuration in force: `cluster get` writes it into its text, and `cluster apply` knows by it that a
// file was made from an older one.
[[nodiscard]] std::string configuration_id(const state& now);
// Makes a substitute for a plan id: the command counts only while that configuration is in force. Users never see it.
[[nodiscard]] std::string while_in_force(const std::string& configuration_id);
[[nodiscard]] bool is_while_in_force(const std::string& id);

}  // namespace mainstay::cluster
