#include "node/peers/sender_clock.hpp"

#include <algorithm>

namespace mainstay::node {

time_point sender_clock::date(time_point sent, time_point echo, time_point arrived, duration timeout) {
    // The clock of a paused guest stands still, and its beats look late afterwards. An answer to a recent beat of ours
    // corrects that. A node that does not hear us can't answer, so the measure also ends by itself.
    auto lasts = std::max(duration{60'000'000}, 10 * timeout);
    bool answers = echo <= arrived && echo >= arrived - timeout / 2;
    auto later = std::clamp(sent - quick_sent_, -lasts, lasts);
    constexpr int drift = 100;  // clocks may differ by 1 %
    auto dated = quick_arrived_ + later + later / drift;
    if (newest_ == time_point::min() || answers || later == lasts || dated >= arrived) {
        quick_sent_ = sent;
        dated = quick_arrived_ = arrived;
    }
    newest_ = std::max(newest_, dated);
    return dated;
}

}  // namespace mainstay::node
