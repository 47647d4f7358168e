// When a switch has restarted, its ports come back one after the other. So a node that reaches the network again gives
// the others this time to be heard, before it switches one of them off.
#pragma once

#include <chrono>

namespace mainstay {

inline constexpr std::chrono::seconds network_settles{10};

}  // namespace mainstay
