// Spans of CLOCK_BOOTTIME in microseconds that the guard's parts share.
#pragma once

#include <cstdint>
#include <limits>

#include "base/time.hpp"

namespace mainstay::guard {

inline constexpr std::int64_t never_us = std::numeric_limits<std::int64_t>::max();
inline constexpr std::int64_t second_us = 1'000'000;
// How often processes that are being ended are looked at: members of a tree die one after the other.
inline constexpr std::int64_t look_again_us = 20'000;
// How long processes may take to end when the service stops.
inline constexpr std::int64_t shutdown_grace_us = 10 * second_us;

[[nodiscard]] inline std::int64_t to_us(time_point at) { return at.time_since_epoch().count(); }

}  // namespace mainstay::guard
