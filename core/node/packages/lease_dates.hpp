// A node may run packages only while a quorate leader acknowledged it (D6, R6, "Packages").
#pragma once

#include <algorithm>

#include "base/ids.hpp"
#include "base/mutation.hpp"
#include "base/time.hpp"

namespace mainstay::node {

class lease_dates {
public:
    // A beat of the leader of `term` acknowledges what we sent at `sent`; `length` is the leader's lease time.
    void acknowledged(const term& by, time_point sent, duration length, log_index newest_package_entry);
    // After a daemon restart: the end that the guard was told last still binds us.
    void inherited(time_point end) { end_ = std::max(end_, end); }

    // The others have gone on without us, so earlier acknowledgements count no more.
    void revoked(time_point now) { end_ = std::min(end_, now); }

    // This machine was paused for `pause`, and its clock did not count that time: the lease ends earlier by as much.
    // The pause may not be real (somebody has set the hardware clock), so the lease lasts for `grace` at least: a
    // leader that still counts on this node renews it in that time. Answers to what was sent before the pause renew
    // nothing.
    void stood_still(time_point now, duration pause, duration grace) {
        if (end_ != time_point::min()) end_ = std::min(end_, std::max(end_ - pause, now + grace));
        acknowledged_ = time_point::min();
        since_ = now;
    }

    [[nodiscard]] time_point woke_up_at() const { return since_; }  // min = this machine was never paused
    [[nodiscard]] time_point end() const { return end_; }
    [[nodiscard]] bool valid(time_point now) const { return now < end_; }
    // Starting needs more than running: an acknowledgement younger than T, and everything applied
    // up to the package entry it named.
    [[nodiscard]] bool may_start(time_point now, duration member_timeout, log_index applied) const {
        if (mutated(mutation::start_under_old_lease)) return acknowledged_ != time_point::min();
        return valid(now) && acknowledged_ != time_point::min() && now - acknowledged_ <= member_timeout &&
               applied >= required_;
    }

    MAINSTAY_FIELDS(end_, acknowledged_, term_, required_, since_)

private:
    time_point end_ = time_point::min();
    time_point acknowledged_ = time_point::min();
    term term_;
    log_index required_;
    time_point since_ = time_point::min();  // only beats sent from then on can renew the lease
};

}  // namespace mainstay::node
