// After a power failure the nodes are often up before their storage is. A start that failed at once would fail on
// each node in turn, and the package would stay down until somebody enables it.
#pragma once

#include <chrono>
#include <functional>

namespace mainstay::kit {

// How much of `after_boot` is left on this machine; zero if it has been up for longer.
[[nodiscard]] std::chrono::milliseconds left_of(std::chrono::milliseconds after_boot);

// Asks `is_there` again and again, until it is true or the time is up.
void wait_for_disk(std::chrono::milliseconds limit, const std::function<bool()>& is_there);

}  // namespace mainstay::kit
