// The only place where clocks are read.
#pragma once

#include "base/time.hpp"

namespace mainstay::runtime {

// CLOCK_BOOTTIME: goes on while the machine sleeps, never jumps.
[[nodiscard]] time_point boot_now();
// CLOCK_REALTIME, moved by $MAINSTAY_WALL_SHIFT seconds. So a lab can give one node a different wall time without
// changing the machine's clock.
[[nodiscard]] wall_time wall_now();

}  // namespace mainstay::runtime
