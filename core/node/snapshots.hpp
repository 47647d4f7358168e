// The content of a snapshot besides the part of consensus, and past states rebuilt from a snapshot and the log.
#pragma once

#include <vector>

#include "base/result.hpp"
#include "cluster/state.hpp"
#include "consensus/raft.hpp"
#include "node/io.hpp"

namespace mainstay::node {

// The state, and the newest history for people.
struct snapshot_body {
    cluster::state state;
    std::vector<happened> history;
    MAINSTAY_FIELDS(state, history)
};

// Rebuilds the state at `when` from the log up to `applied`, by the times in the entries. If the log does not reach
// back so far, the error is the time of its oldest state.
[[nodiscard]] std::expected<cluster::state, wall_time> state_at(const consensus::entry_log& log, log_index applied,
                                                                wall_time when);

}  // namespace mainstay::node
