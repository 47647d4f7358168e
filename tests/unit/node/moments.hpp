// Points in time as the tests of this folder write them.
#pragma once

#include "base/time.hpp"

namespace mainstay::node {

inline constexpr duration ms{1'000};
inline time_point at(std::int64_t milliseconds) { return time_point{milliseconds * ms}; }

}  // namespace mainstay::node
