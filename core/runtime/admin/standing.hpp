// Collects what this node knows besides the log: who is there, and who hears whom. It shows which faults are survived.
#pragma once

#include <string>
#include <vector>

#include "node/node.hpp"
#include "policy/protection.hpp"
#include "runtime/links.hpp"

namespace mainstay::runtime {

[[nodiscard]] bool is_heard(const node::node& core, const link_status& link, const peer_status& peer, time_point now);

// True if the node still has the store of this voter. With another store it is not that voter (R7).
[[nodiscard]] bool has_store(const cluster::state& state, const consensus::voter& item);
// The device has confirmed that a node is off.
[[nodiscard]] bool has_fenced(const cluster::state& state, const std::string& device);

[[nodiscard]] policy::standing standing_of(const node::node& core, const std::vector<link_status>& links,
                                           time_point now);

// Returns "A and B hear each other only through C" if that is so for this node; or empty.
[[nodiscard]] std::string needs_as_relay(const cluster::state& state, const policy::standing& now, node_id node);

}  // namespace mainstay::runtime
