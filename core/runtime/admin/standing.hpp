// Adds to what a node knows (node/standing.hpp) what the daemon knows: who is heard over which link.
#pragma once

#include <string>
#include <vector>

#include "node/standing.hpp"
#include "runtime/links.hpp"
#include "runtime/shared_ports.hpp"

namespace mainstay::runtime {

[[nodiscard]] bool is_heard(const node::node& core, const link_status& link, const peer_status& peer, time_point now);
[[nodiscard]] bool is_heard_over_a_network(const node::node& core, const std::vector<link_status>& links,
                                           const std::string& name, time_point now);

[[nodiscard]] policy::standing standing_of(const node::node& core, const std::vector<link_status>& links,
                                           time_point now);

// Returns "A and B hear each other only through C" if that is so for this node; or empty.
[[nodiscard]] std::string needs_as_relay(const cluster::state& state, const policy::standing& now, node_id node);

// A node that is in the cluster, and gets no vote beside the leader because no arbitrator answers; or none.
[[nodiscard]] node_id node_without_vote(const node::node& core);

// The single faults, where links that share a port count as one. We can't see the ports of the other nodes.
[[nodiscard]] std::vector<policy::fault> faults_seen_here(const cluster::state& state, policy::standing now,
                                                          const std::vector<shared_port>& shared);

}  // namespace mainstay::runtime
