// Watches something that this process needs and that may hang: its guard, or its disk. Silence is counted in looks, not
// in time, so that a pause of the machine or of this process does not make the other part seem late.
#pragma once

#include <chrono>
#include <cstdint>

namespace mainstay::runtime {

inline constexpr std::chrono::milliseconds look_every{500};

class silent_part {
public:
    // Takes how much the part has done so far, and whether it has more work. Returns for how many looks it has been
    // silent.
    int look(std::uint64_t done, bool has_work) {
        looks_ = has_work && done == done_ ? looks_ + 1 : 0;
        done_ = done;
        return looks_;
    }

private:
    std::uint64_t done_ = 0;
    int looks_ = 0;
};

}  // namespace mainstay::runtime
