// Ranks the nodes that are up by how long they will stay. Those that stay longest have the votes, and one of them
// leads. A node that is about to go gives its vote up before it falls silent.
#pragma once

#include <cstdint>
#include <functional>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// The longest stay comes first.
enum class stay : std::uint8_t {
    in_cluster,
    halting,    // it is halted or its service stops, and packages of its own are not over yet: they need its lease
    detached,   // its service may end at any time
    unpowered,  // on battery, and nothing is to run there any more: it may be gone any moment
    halted,     // by an administrator: the machine may be switched off at any time
    stopping,   // its service is ending, and it has nothing left to do
};

// The actor of the commands that a node gives while its service stops.
[[nodiscard]] inline std::string shutdown_of(const std::string& node) { return "shutdown@" + node; }
[[nodiscard]] inline bool is_shutdown(const std::string& actor) { return actor.starts_with(shutdown_of({})); }
// The node is halted because its service or its machine is being stopped, not by a command.
[[nodiscard]] bool is_shutting_down(const state& now, node_id node);
// The node was halted already when its service began to stop, and has said so. It may be gone any moment, whatever
// `hactl node run` says since. This lasts until it is heard again, or its next daemon joins.
[[nodiscard]] bool has_said_it_stops(const state& now, node_id node);
// Only decisions may depend on this, not the outcome of other entries: an earlier build does not note it.
void note_that_it_stops(state& now, node_id node, boot_id life);
// The node's whole machine is being shut down. A node says so only if a halt has failed there.
[[nodiscard]] bool machine_stops(const state& now, node_id node);
// Only decisions may depend on this either.
void note_that_machine_stops(state& now, node_id node, boot_id life);
[[nodiscard]] std::ptrdiff_t nodes_up(const state& now);
// A fence has ended without a result a moment ago, but its device may have got the command.
[[nodiscard]] bool may_still_lose_power(const state& now, node_id node);
// The node is up, but a fence of it is asked for or under way, or may still arrive.
[[nodiscard]] bool awaits_its_fence(const state& now, node_id node);
[[nodiscard]] stay stay_of(const state& now, node_id node);
// The node's daemon is meant to run on, and so is that of a node that the others may fence. A halted node counts too,
// because it still passes beats on.
[[nodiscard]] bool may_be_needed_as_relay(const state& now, node_id node);
// The longest stay among the nodes that are up and `could` have a vote now; `stopping` if there is no such node.
[[nodiscard]] stay longest_stay(const state& now, const std::function<bool(node_id)>& could);
// The halt of the package has failed. It may be under way a second time.
[[nodiscard]] bool has_failed_to_halt(const package_state& item);
// No package of that node runs or halts any more, but some may have failed to halt.
[[nodiscard]] bool has_only_failed_halts(const state& now, node_id node);
// The node should leave its vote to others, whose stay is `longest`.
[[nodiscard]] bool gives_vote_up(const state& now, node_id node, stay longest);

// The cluster is halted, and no node that is up needs its lease for a halt any more.
[[nodiscard]] bool has_finished_its_halt(const state& now);

// More than two nodes are up, all of them are halted for lack of power, and no package is active. As in a halted
// cluster, no node has more to do than the others.
[[nodiscard]] bool all_rest_for_power(const state& now);

// A halted cluster without an active package fences no node for a tie, unless somebody has asked for that fence.
// In a cluster that rests, a node keeps its vote when it stops. Its silence is no reason for a fence then: no package
// needs a quorum, and the fence would switch a machine on that somebody has shut down. `silent` voters are in its half.
[[nodiscard]] bool is_spared_in_tie(const state& now, std::size_t silent, node_id node);

// True for an instance of a multi-node package whose node was halted, stopped or lost. That alone is no fault.
[[nodiscard]] bool is_away(const state& now, const std::string& instance);

// The node is silent for a good reason: it was halted or its service stopped, and no package is active there.
[[nodiscard]] bool has_left(const state& now, node_id node);
// The node has left, and `hactl node run` has ended its halt. It is no more lost than before.
[[nodiscard]] bool has_left_unhalted(const state& now, node_id node);
// For a message about a node that is not up: "has left", "is lost" or the like, as the status says it.
[[nodiscard]] std::string words_of_absence(const state& now, node_id node);
// Call it when a node that has left is missed.
void note_that_it_has_left(node_state& node);

}  // namespace mainstay::cluster
