// When a virtual machine is paused or moved, its clocks stand still, but its hardware clock, which the hypervisor
// keeps, goes on. Until the node hears another node, only that clock can tell it that its lease is over.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

// Only x86 processors tell that.
[[nodiscard]] bool is_virtual_machine();

// Compares two clocks from one look to the next. The hardware clock has whole seconds.
class standstill {
public:
    // Returns how long our own clock stood still since the last look; zero if that is too short to measure.
    [[nodiscard]] duration look(std::int64_t hardware_seconds, time_point own);

private:
    std::optional<std::int64_t> hardware_;
    time_point own_;
};

// The hardware clock of this machine, if it is a virtual one: /sys/class/rtc/rtc0/since_epoch. A lab can give a node
// one with the file in $MAINSTAY_HARDWARE_CLOCK.
class hardware_clock {
public:
    hardware_clock();
    // Reads the clock only a few times a second, however often it is called.
    [[nodiscard]] duration stood_still(time_point own);

private:
    guard::unique_fd file_;
    time_point next_ = time_point::min();
    standstill seen_;
};

}  // namespace mainstay::runtime
