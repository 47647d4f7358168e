// The time of a node, the timeouts in force, and the moment from which the node may declare others lost.
#pragma once

#include <map>

#include "consensus/raft.hpp"
#include "model/timing.hpp"
#include "node/io.hpp"

namespace mainstay::node {

struct node_clock {
    moment at;  // of the newest turn
    time_point started_at;
    time_point judge_after = time_point::min();  // until then this node declares nobody lost and fences nobody
    timings times;                               // follows from the state, so it is not saved
    time_point times_since;                      // the lease and member_timeout have been the same since then
    // After member_timeout was lowered: beats come at the new pace from the nodes that have committed the entry
    // `paced_from`. The last beat that such a node has planned by the former pace arrives before `paced_since`.
    time_point paced_since = time_point::min();
    log_index paced_from;
    duration former_gap{0};  // a node that has missed that entry may be silent for so long
    // After the heartbeat interval was raised: a node that has missed the entry `slowed_from` still expects beats at
    // the former interval. 0 = all have that entry.
    duration former_interval{0};
    log_index slowed_from;
    std::map<node_id, duration> ahead;  // how far the wall clocks of others are ahead of ours; 0 = they are alike

    // True if this node was late itself. Then it listens again before it judges others.
    bool begin_turn(moment now);
    void take_times(const timings& newer, log_index applied);
    // A new daemon reads old entries. The wait for the new pace counts from when the entry was made.
    void date_change(log_index applied, wall_time made);
    // The time between two beats, and between two copies of a message.
    [[nodiscard]] duration pace() const;
    void note_wall_clock(node_id of, duration difference);
    // What the clock of that node shows now, by the last difference that was noted.
    [[nodiscard]] wall_time wall_clock_of(node_id other) const;
    [[nodiscard]] consensus::timing of_raft() const;

    MAINSTAY_FIELDS(at, started_at, judge_after, times_since, paced_since, paced_from, former_gap, former_interval,
                    slowed_from, ahead)
};

// After this time a silent node is surely written down as lost, even if it was the leader. A new leader waits before it
// declares a node lost.
[[nodiscard]] inline duration time_to_miss(const timings& times) {
    return 4 * times.member_timeout + 2 * times.election;
}

}  // namespace mainstay::node
