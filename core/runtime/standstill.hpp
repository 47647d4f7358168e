// A virtual machine that is paused, moved or resumed has clocks that stood still; its hardware clock, which the
// hypervisor keeps, went on. Nobody else can tell it that its lease is over before it hears somebody.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

// Compares two clocks from one look to the next. The hardware clock has whole seconds.
class standstill {
public:
    // For how long the own clock stood still since the last look; zero for less than can be told.
    [[nodiscard]] duration look(std::int64_t hardware_seconds, time_point own);

private:
    std::optional<std::int64_t> hardware_;
    time_point own_;
};

// Of this machine, if it is a virtual one: /sys/class/rtc/rtc0/since_epoch, or the file in $MAINSTAY_HARDWARE_CLOCK,
// the seam by which a laboratory gives a node one.
class hardware_clock {
public:
    hardware_clock();
    // Looked at a few times a second, however often it is asked.
    [[nodiscard]] duration stood_still(time_point own);

private:
    guard::unique_fd file_;
    time_point next_ = time_point::min();
    standstill seen_;
};

}  // namespace mainstay::runtime
