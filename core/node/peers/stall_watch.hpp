// Notices that the log stands still although the beats pass: a link drops large datagrams or is very slow, or a disk
// hangs. The leader sees it and tells all nodes, so that no status shows an old state as the present one.
#pragma once

#include <map>
#include <set>

#include "node/turn.hpp"

namespace mainstay::node {

inline constexpr const char* causes_of_a_stall =
    "Is a heartbeat link very slow, does it drop large datagrams (ping -s 1300), or does a disk hang?";

// For how long a follower waits for `leader` before it says so. `large` is the size of a large message on its way.
[[nodiscard]] duration stall_limit(const view& now, node_id leader, std::uint64_t large = 0);
// The newest beat of that node says that its reports don't show in the log.
[[nodiscard]] bool says_that_reports_wait(const view& now, node_id other);

class stall_watch {
public:
    // In each turn.
    void look(turn& now);
    void heard(const view& now, node_id from, const log_stall& told);
    // Empty if all is well, or if no leader is heard.
    [[nodiscard]] log_stall known(const view& now) const;

    // For the leader: raises and clears the alarm log_stalled, by which packages avoid a node.
    void report(turn& now);
    // For the leader: the nodes that lack committed entries and are not seen to catch up, but have no alarm yet.
    [[nodiscard]] std::set<node_id> unconfirmed(const view& now) const;

    MAINSTAY_FIELDS(marks_, own_, cleared_at_, stall_, said_by_, said_at_)

private:
    struct mark {
        log_index reached;
        time_point since;
        bool has_moved = false;  // while it was behind
        MAINSTAY_FIELDS(reached, since, has_moved)
    };
    void look_as_follower(const view& now);
    [[nodiscard]] bool stands_still(const view& now, node_id id, log_index reached);
    [[nodiscard]] bool is_still_behind(const view& now, node_id id) const;

    std::map<node_id, mark> marks_;  // of the nodes that lack entries; for the leader itself, of its commit index
    mark own_{{}, never};            // of a follower that lacks entries
    std::map<node_id, time_point> cleared_at_;  // when this node has last ended the alarm of another one
    log_stall stall_;
    node_id said_by_;
    time_point said_at_ = time_point::min();
};

}  // namespace mainstay::node
