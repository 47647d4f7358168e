// A rate limit for sources that say too much: it allows a burst of `at_once` items, then one item per `each`.
#pragma once

#include <algorithm>

#include "base/fields.hpp"
#include "base/time.hpp"

namespace mainstay {

struct rate {
    int at_once;
    duration each;
};

// The state of the rate limit for one source.
struct allowance {
    time_point used_until = time_point::min();  // the allowance is full again at this time

    // Takes one item from the allowance. Returns false if none is left.
    [[nodiscard]] bool take(rate limit, time_point now) {
        auto from = std::max(used_until, now);
        if (from - now > limit.each * (limit.at_once - 1)) return false;
        used_until = from + limit.each;
        return true;
    }
    // After a refusal, returns when the next item is allowed.
    [[nodiscard]] time_point again(rate limit) const { return used_until - limit.each * (limit.at_once - 1); }

    MAINSTAY_FIELDS(used_until)
};

}  // namespace mainstay
