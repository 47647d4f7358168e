// Says by our clock when a peer has sent a beat. A datagram that was held up on its way, by a full queue or by an
// attacker, must not pass for a sign of life.
#pragma once

#include <optional>

#include "base/fields.hpp"
#include "base/time.hpp"

namespace mainstay::node {

// The clocks of two nodes have nothing in common but their pace. So one beat that is known to have been quick is the
// measure for those that follow.
class sender_clock {
public:
    // Returns when the beat was sent at the latest. `sent` is by the sender's clock. `echo` is our own send time that
    // the beat answers, or min. `timeout` is T.
    time_point date(time_point sent, time_point echo, time_point arrived, duration timeout);
    // Our own clock has stood still, so the next beat is the measure. Otherwise two guests whose pauses overlap may
    // take each other's beats for late, and neither would answer.
    void measure_anew() { has_measure_ = false; }
    // The newest result of date(); min before the first beat.
    [[nodiscard]] time_point newest() const { return newest_; }
    // Until when the sender has lived for certain. No delay on the way can make this later. Empty if the sender has
    // never answered a beat of ours.
    [[nodiscard]] std::optional<time_point> lived_until() const { return lived_until_; }

    MAINSTAY_FIELDS(has_measure_, quick_sent_, quick_arrived_, newest_, newest_sent_, lived_until_)

private:
    void note_life(time_point sent, time_point echo, time_point arrived);

    bool has_measure_ = false;
    time_point quick_sent_;
    time_point quick_arrived_;
    time_point newest_ = time_point::min();
    time_point newest_sent_;  // by the sender's clock
    std::optional<time_point> lived_until_;
};

}  // namespace mainstay::node
