// When is an alarm that stands reported again, because its reason has changed? Some reasons differ at each look, for
// example by a time in a device's words, and each report calls somebody. So the pauses grow.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "base/fields.hpp"
#include "base/time.hpp"

namespace mainstay::node {

class rewording {
public:
    // If this returns true, the caller has to report `reason`. The log may have shortened what was reported before.
    [[nodiscard]] bool is_due(const std::string& subject, const std::string& logged, const std::string& reason,
                              time_point now) {
        constexpr duration first_pause{2'000'000};
        constexpr duration longest_pause{3'600'000'000};
        if (logged.contains(reason)) return false;
        auto& last = reports_[subject];
        if (last.reason == reason || now < last.when + last.pause) return false;
        last = {reason, now, std::clamp(2 * last.pause, first_pause, longest_pause)};
        return true;
    }
    // The alarm is raised, or it ends (`reason` is empty).
    void begin_anew(const std::string& subject, const std::string& reason) {
        reports_.erase(subject);
        if (!reason.empty()) reports_[subject].reason = reason;
    }

    MAINSTAY_FIELDS(reports_)

private:
    struct report {
        std::string reason;
        time_point when;
        duration pause{0};
        MAINSTAY_FIELDS(reason, when, pause)
    };
    std::map<std::string, report> reports_;
};

}  // namespace mainstay::node
