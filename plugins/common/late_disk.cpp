#include "common/late_disk.hpp"

#include <algorithm>
#include <ctime>
#include <thread>

namespace mainstay::kit {

std::chrono::milliseconds left_of(std::chrono::milliseconds after_boot) {
    timespec up{};
    ::clock_gettime(CLOCK_BOOTTIME, &up);
    return std::max(after_boot - std::chrono::seconds(up.tv_sec), std::chrono::milliseconds(0));
}

void wait_for_disk(std::chrono::milliseconds limit, const std::function<bool()>& is_there) {
    constexpr std::chrono::milliseconds pause(500);
    const auto until = std::chrono::steady_clock::now() + limit;
    while (std::chrono::steady_clock::now() < until && !is_there()) std::this_thread::sleep_for(pause);
}

}  // namespace mainstay::kit
