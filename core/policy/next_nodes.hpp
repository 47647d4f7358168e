// Finds where packages would go if their present nodes were lost, by making the plan for that case.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cluster/log/commands.hpp"
#include "policy/plan.hpp"

namespace mainstay::policy {

class next_nodes {
public:
    // `state` and `made` must outlive this object. It makes one plan for each node that it is asked about. Without
    // `now`, failover_limit is ignored.
    next_nodes(const cluster::state& state, const plan& made, std::optional<wall_time> now = {})
        : state_(state), made_(made), now_(now) {}

    // For a package that is down, returns the node where it would start now. 0 = nowhere.
    [[nodiscard]] node_id of(const std::string& package);

private:
    [[nodiscard]] plan without(node_id lost);

    const cluster::state& state_;
    const plan& made_;
    std::optional<wall_time> now_;
    std::map<node_id, cluster::state> after_halts_;  // some of the plans below refer to these
    std::map<node_id, plan> without_;
};

// Compares the plans before and after any command. Returns a refusal if a package would move, and one that needs it
// could not follow (SG 5.7). For a new configuration this takes long, so against_sending() leaves that to its caller.
[[nodiscard]] std::string against_moves_that_strand(const cluster::state& state, const cluster::command_body& asked);

// One line for each running package that a start, a halt, an enable, a disable or a pin will take from its node.
// For `cluster run`, one for each package that it switches on.
[[nodiscard]] std::vector<std::string> side_effects(const cluster::state& state, const cluster::command_body& asked);

// The node to which the move would take an active package. 0 = the package would not leave its node.
[[nodiscard]] node_id new_node_of(const cluster::state& state, const cluster::package_move& move);

// The names of packages, by node.
using packages_by_node = std::map<std::string, std::set<std::string>>;
// Where packages may be halted or started because of the move.
[[nodiscard]] packages_by_node places_of_move(const cluster::state& state, const cluster::package_move& move);
// The same if the node is halted.
[[nodiscard]] packages_by_node places_of_node_halt(const cluster::state& state, node_id node);

// Checks a command that sends a package to a node. Returns a refusal with advice if failback_policy would take the
// package back at once, or if another package would stay down because of it. Otherwise returns an empty string.
[[nodiscard]] std::string against_sending(const cluster::state& state, const cluster::command_body& asked);

// The running packages that would be halted for a move after this change, also for one that was asked for earlier.
[[nodiscard]] std::set<std::string> packages_to_move(const cluster::state& state, const cluster::configure& change);

}  // namespace mainstay::policy
