// Who stays the longest: of the nodes that are up, these have the votes, and one of them leads. Whoever is about to go
// gives its vote up before it falls silent.
#pragma once

#include <cstdint>
#include <functional>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// Who stays longer comes first.
enum class stay : std::uint8_t {
    in_cluster,
    halting,    // it is halted or its service stops, and packages of its own are not over yet: they need its lease
    detached,   // its service may end at any time
    unpowered,  // on battery, and nothing is to run there any more: it may be gone any moment
    halted,     // by an administrator: the machine may be switched off at any time
    stopping,   // its service is ending, and it has nothing left to do
};

// It is halted because its service or its machine is being stopped, not by a command.
[[nodiscard]] bool is_shutting_down(const state& now, node_id node);
[[nodiscard]] stay stay_of(const state& now, node_id node);
// The first that any node has which is up and `could` have a vote now; `stopping` when there is none.
[[nodiscard]] stay longest_stay(const state& now, const std::function<bool(node_id)>& could);
// No package of that node runs or halts any more, but some may have failed to halt.
[[nodiscard]] bool has_only_failed_halts(const state& now, node_id node);
// It ought to leave its vote to others while `longest` is what they have.
[[nodiscard]] bool gives_vote_up(const state& now, node_id node, stay longest);

// Mains is out for all that are up, they are halted for it, and nothing of a package is left: as in a halted cluster
// nobody has more to do than the others.
[[nodiscard]] bool all_rest_for_power(const state& now);

// An instance of a multi-node package whose node was halted, stopped or lost: nobody misses it by itself.
[[nodiscard]] bool is_away(const state& now, const std::string& instance);

// Silent, and nothing is wrong with that: it was halted or its service stopped, and nothing of it is active there.
[[nodiscard]] bool has_left(const state& now, node_id node);

}  // namespace mainstay::cluster
