// What this node knows besides the log of who is there and who hears whom, for the answer which faults are survived.
#pragma once

#include <string>
#include <vector>

#include "node/node.hpp"
#include "policy/protection.hpp"
#include "runtime/links.hpp"

namespace mainstay::runtime {

[[nodiscard]] bool is_heard(const node::node& core, const link_status& link, const peer_status& peer, time_point now);

// R7: another store is not that voter.
[[nodiscard]] bool has_store(const cluster::state& state, const consensus::voter& item);
// A node was seen to be off by it.
[[nodiscard]] bool has_fenced(const cluster::state& state, const std::string& device);

[[nodiscard]] policy::standing standing_of(const node::node& core, const std::vector<link_status>& links,
                                           time_point now);

}  // namespace mainstay::runtime
