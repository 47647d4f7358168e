// An administrator waits for a command that the log has accepted. After each entry the command is asked whether it is
// done.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

struct waiting {
    struct choice {
        node_id node;  // 0 = no node can run it
        std::string reason;
    };
    const cluster::state& state;
    generation before;                                         // of the package, when the command was accepted
    node_id self;                                              // the node where the administrator waits
    std::function<choice(const std::string& package)> choose;  // where policy would have the package now
    std::span<const std::string> followers = {};               // of a move: the packages that were halted with it
    node_id from = {};                                         // of a move: the node that the package was to leave
};

// The log refuses a repeated halt with these words. The node then lets that command wait for the first halt.
inline constexpr const char* not_over = " has begun already, but is not over: hactl status shows the active packages";

[[nodiscard]] verdict verdict_on(const waiting& now, const command_body& asked);

// "package web runs on n1 already": the command was refused only because it asks for what is so. Else empty.
[[nodiscard]] std::string is_so_already(const state& current, const command_body& asked);

}  // namespace mainstay::cluster
