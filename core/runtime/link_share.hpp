// The heartbeat thread runs before all others. If a flood on one link kept it busy, a machine with one processor would
// fall silent on all its links. So each link gets only a share of that thread's time.
#pragma once

#include <cstdint>

#include "base/time.hpp"

namespace mainstay::runtime {

class link_share {
public:
    // The link was read from `begin` to `end`. Returns when it may be read again. An only link never rests, because it
    // would lose more beats.
    [[nodiscard]] time_point spend(time_point begin, time_point end, std::size_t links) {
        constexpr duration period{30'000};
        if (begin >= period_ends_) {
            period_ends_ = begin + period;
            used_ = {};
        }
        used_ += end - begin;
        return links > 1 && used_ * static_cast<std::int64_t>(links + 1) >= period ? period_ends_ : begin;
    }

private:
    time_point period_ends_ = time_point::min();
    duration used_{};
};

}  // namespace mainstay::runtime
