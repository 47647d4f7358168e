#include "node/peers/sender_clock.hpp"

#include <algorithm>

namespace mainstay::node {

constexpr int drift = 100;  // clocks may differ by 1 %

// A beat was sent after the beat that it answers. From there on the sender's own clock counts.
void sender_clock::note_life(time_point sent, time_point echo, time_point arrived) {
    if (lived_until_ && sent <= newest_sent_) return;
    if (lived_until_) {
        auto passed = sent - newest_sent_;
        *lived_until_ += std::min(passed - passed / drift, arrived - *lived_until_);
    }
    if (echo != time_point::min() && echo <= arrived) lived_until_ = std::max(echo, lived_until_.value_or(echo));
    newest_sent_ = sent;
}

time_point sender_clock::date(time_point sent, time_point echo, time_point arrived, duration timeout) {
    note_life(sent, echo, arrived);
    // The clock of a paused guest stands still, and its beats look late afterwards. An answer to a recent beat of ours
    // corrects that. A node that does not hear us can't answer, so the measure also ends by itself.
    auto lasts = std::max(duration{60'000'000}, 10 * timeout);
    bool answers = echo <= arrived && echo >= arrived - timeout / 2;
    auto later = std::clamp(sent - quick_sent_, -lasts, lasts);
    auto dated = quick_arrived_ + later + later / drift;
    if (!has_measure_ || answers || later == lasts || dated >= arrived) {
        has_measure_ = true;
        quick_sent_ = sent;
        dated = quick_arrived_ = arrived;
    } else if (later > lasts / 10 && dated >= arrived - timeout) {
        // The measure does not end while beats come in time. Otherwise a small delay would prepare a large one.
        quick_sent_ = sent;
        quick_arrived_ = dated;
    }
    newest_ = std::max(newest_, dated);
    return dated;
}

}  // namespace mainstay::node
