#include "node/node_clock.hpp"

#include <algorithm>

namespace mainstay::node {

bool node_clock::begin_turn(moment now) {
    bool late = now.now - at.now > std::max(times.member_timeout / 4, 2 * times.heartbeat_interval);
    at = now;
    if (late) judge_after = at.now + 2 * times.heartbeat_interval;
    return late;
}

void node_clock::take_times(const timings& newer, log_index applied) {
    if (newer.heartbeat_interval > times.heartbeat_interval) {
        former_interval = pace();
        slowed_from = applied;
    }
    auto former = std::exchange(times, newer);
    if (times.lease != former.lease || times.member_timeout != former.member_timeout) times_since = at.now;
    if (times.member_timeout < former.member_timeout) {
        // A node may miss two changes in a row, until the alarm log_stalled forbids the second.
        const bool is_second = at.now < paced_since + 4 * former.member_timeout;
        former_gap = std::max(2 * former.heartbeat_interval, is_second ? former_gap : duration{0});
        paced_since = at.now + 2 * former.heartbeat_interval;
        paced_from = applied;
    }
}

void node_clock::date_change(log_index applied, wall_time made) {
    const duration age{at.wall.us - made.us};
    // Only for an entry from before this daemon's start. Else each wall clock that is a little ahead would shorten it.
    if (applied == paced_from && age > at.now - started_at) paced_since -= std::min(age, paced_since - at.now);
}

duration node_clock::pace() const {
    return former_interval.count() > 0 ? std::min(former_interval, times.heartbeat_interval) : times.heartbeat_interval;
}

void node_clock::note_wall_clock(node_id of, duration difference) {
    constexpr duration alike{10'000'000};
    ahead[of] = difference > -alike && difference < alike ? duration{0} : difference;
}

wall_time node_clock::wall_clock_of(node_id other) const {
    auto found = ahead.find(other);
    return {at.wall.us + (found == ahead.end() ? 0 : found->second.count())};
}

consensus::timing node_clock::of_raft() const {
    return {times.member_timeout, times.rank_step, std::max(pace(), duration{20'000}), times.tie_break_timeout,
            times.round_trip / 2};
}

}  // namespace mainstay::node
