// One monitored subnet as this machine sees it, and from when its loss counts for the packages that run here.
#pragma once

#include "model/timing.hpp"

namespace mainstay::node {

class own_subnet {
public:
    // A link that comes back for a moment only is not well again: its grace time goes on.
    void seen(bool up, time_point now) {
        if (up == up_) return;
        up_ = up;
        if (up) well_from_ = now + subnet_grace;
        if (!up && now >= well_from_) grace_end_ = now + subnet_grace;
    }
    [[nodiscard]] bool is_up() const { return up_; }
    [[nodiscard]] bool is_in_grace(time_point now) const { return !up_ && now < grace_end_; }
    // The subnet is down or was down lately. An address that went with it may be missed only now.
    [[nodiscard]] bool was_down_lately(time_point now) const { return !up_ || now - 4 * subnet_grace < well_from_; }
    [[nodiscard]] time_point deadline(time_point now) const { return is_in_grace(now) ? grace_end_ : never; }

    MAINSTAY_FIELDS(up_, well_from_, grace_end_)

private:
    bool up_ = true;
    time_point well_from_ = time_point::min();
    time_point grace_end_ = time_point::min();
};

}  // namespace mainstay::node
