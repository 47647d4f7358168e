// Waits in a thread of its own until systemd says that a unit has ended, and posts that once.
#pragma once

#include <mainstay/setup.hpp>

#include <atomic>
#include <string>
#include <thread>

#include "unit_manager.hpp"

namespace mainstay::systemd_unit {

class unit_watch {
public:
    unit_watch(const std::string& unit, sdk::host host);
    unit_watch(const unit_watch&) = delete;
    unit_watch& operator=(const unit_watch&) = delete;
    ~unit_watch();

    // The unit has ended, or the connection to systemd has.
    [[nodiscard]] bool is_over() const { return over_; }

private:
    unit_manager systemd_;
    int cancel_;
    std::atomic<bool> over_ = false;
    std::thread thread_;
};

}  // namespace mainstay::systemd_unit
