// So many at once, and then one each so often: how those who say much are slowed down.
#pragma once

#include <algorithm>

#include "base/fields.hpp"
#include "base/time.hpp"

namespace mainstay {

struct rate {
    int at_once;
    duration each;
};

// Of one speaker.
struct allowance {
    time_point used_until = time_point::min();  // what was taken is made up for by then

    // Whether one more is allowed, which is taken then.
    [[nodiscard]] bool take(rate limit, time_point now) {
        auto from = std::max(used_until, now);
        if (from - now > limit.each * (limit.at_once - 1)) return false;
        used_until = from + limit.each;
        return true;
    }
    // When one is allowed again, after a refusal.
    [[nodiscard]] time_point again(rate limit) const { return used_until - limit.each * (limit.at_once - 1); }

    MAINSTAY_FIELDS(used_until)
};

}  // namespace mainstay
