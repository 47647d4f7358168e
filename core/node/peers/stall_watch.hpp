// Notices that the log stands still although the beats pass: a link drops large datagrams or is very slow, or a disk
// hangs. The leader sees it and tells all nodes, so that no status shows an old state as the present one.
#pragma once

#include <map>

#include "node/turn.hpp"

namespace mainstay::node {

class stall_watch {
public:
    // In each turn.
    void look(turn& now);
    void heard(const view& now, node_id from, const log_stall& told);
    // Empty if all is well, or if no leader has spoken lately.
    [[nodiscard]] log_stall known(const view& now) const;

    MAINSTAY_FIELDS(marks_, stall_, said_by_, said_at_)

private:
    struct mark {
        log_index reached;
        time_point since;
        MAINSTAY_FIELDS(reached, since)
    };
    [[nodiscard]] bool stands_still(const view& now, node_id id, log_index reached);

    std::map<node_id, mark> marks_;  // of the nodes that lack entries; for the leader itself, of its commit index
    log_stall stall_;
    node_id said_by_;
    time_point said_at_ = time_point::min();
};

}  // namespace mainstay::node
