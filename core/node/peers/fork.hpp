// Both halves of a tie were told that the other is off, and both went on. No rule can prevent that when devices lie.
// When they meet again, the half with the older term gives way, as it would to a history that was certified without it.
#pragma once

#include "cluster/state.hpp"
#include "consensus/raft.hpp"

namespace mainstay::node {

inline constexpr std::uint64_t lineage_of_a_fork = ~std::uint64_t{0};
inline constexpr const char* fork_text =
    "a node that was reported off has gone on without this one, so packages have run twice. This node ends them. Check "
    "the fencing devices and your data. Then here: systemctl stop mainstay, hactl node reset, and restart the machine";

// A leader that a device has called off contradicts what is committed here.
[[nodiscard]] bool shows_fork(const cluster::state& state, const consensus::raft& log, node_id from,
                              const consensus::message& said);

}  // namespace mainstay::node
