// Which messages go onto a serial cable while the network carries them too?
// All of them would fill its queue for seconds. If the network failed then, an election would wait behind these copies,
// and leases would end. So the cable takes such a copy only when it has nothing else to do.
#pragma once

#include <algorithm>

#include "base/time.hpp"

namespace mainstay::node {

class line_load {
public:
    // `on_line` is the time that the line needs for this frame alone.
    bool admits(time_point now, duration on_line, bool is_copy) {
        if (is_copy && now < free_at_) return false;
        // Beats take up to half of the line.
        free_at_ = std::min(std::max(free_at_, now) + 2 * on_line, now + longest_queue);
        return true;
    }

    // The network counts as failed when it has missed this many beats.
    static constexpr int beats_missed = 3;

private:
    static constexpr duration longest_queue{4'000'000};  // the plugin drops what is more
    time_point free_at_ = time_point::min();
};

}  // namespace mainstay::node
