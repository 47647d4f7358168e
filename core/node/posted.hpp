// Limits the events that plugins post. Each instance may post some at once, and then a few per second. Beyond that, the
// newest event of each kind waits, so that the last word of a source always counts. The others are dropped, and their
// number is reported.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/allowance.hpp"
#include "node/io.hpp"

namespace mainstay::node {

class posted_events {
public:
    void post(plugin_event item, time_point now);
    // Returns the events that may be written down now, in order.
    [[nodiscard]] std::vector<plugin_event> take(time_point now);
    [[nodiscard]] time_point deadline() const;

    MAINSTAY_FIELDS(ready_, accounts_)

private:
    struct account {
        allowance allowed;
        std::vector<plugin_event> waiting;  // oldest first
        std::uint64_t left_out = 0;
        time_point tell_at = never;  // when `left_out` is reported
        MAINSTAY_FIELDS(allowed, waiting, left_out, tell_at)
    };
    std::vector<plugin_event> ready_;
    std::map<std::string, account> accounts_;  // by instance; only of those who have posted lately
};

}  // namespace mainstay::node
