// For how long a package stays on this node without the subnet of its address (policy/subnet_outage.hpp).
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "policy/subnet_outage.hpp"

namespace mainstay::node {

class subnet_wait {
public:
    // The package lacks its subnet. `wait` is from policy::wait_before_halt().
    void lacks(std::optional<duration> wait, time_point now) {
        lacks_since_ = std::min(lacks_since_, now);
        if (!wait)
            until_ = never;
        else if (until_ == never)
            until_ = now + policy::ports_return_within;
        else
            until_ = std::max(until_, lacks_since_ + *wait);  // it grows when the last fit node loses its port too
    }
    // Without a leader nobody could take the package, and the reports of the other nodes may be old.
    void note_leader(bool is_missed, time_point now) {
        if (std::exchange(misses_leader_, is_missed) || is_missed)
            until_ = std::max(until_, now + policy::reports_differ);
    }
    // The time goes on, because a port that has just come back may go once more.
    void has_subnet(time_point now) {
        lacks_since_ = never;
        if (until_ == never) until_ = now + policy::ports_return_within;
    }
    [[nodiscard]] bool goes_on(time_point now) const { return now < until_; }
    [[nodiscard]] time_point deadline(time_point now) const { return goes_on(now) ? until_ : never; }

    MAINSTAY_FIELDS(lacks_since_, misses_leader_, until_)

private:
    time_point lacks_since_ = never;
    bool misses_leader_ = false;
    time_point until_ = time_point::min();
};

}  // namespace mainstay::node
