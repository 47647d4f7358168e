#include "runtime/standstill.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <fstream>

namespace mainstay::runtime {

namespace {

constexpr duration compare_every{250'000};
constexpr std::int64_t told_from_seconds = 2;  // two whole seconds apart: surely more than one

std::optional<std::int64_t> seconds_in(int file) {
    std::array<char, 32> text{};
    auto size = ::pread(file, text.data(), text.size(), 0);
    std::int64_t value = 0;
    if (size <= 0 || std::from_chars(text.data(), text.data() + size, value).ec != std::errc()) return std::nullopt;
    return value;
}

}  // namespace

bool is_virtual_machine() {
    std::ifstream processors("/proc/cpuinfo");
    for (std::string line; std::getline(processors, line);)
        if (line.starts_with("flags")) return line.contains(" hypervisor");
    return false;
}

duration standstill::look(std::int64_t hardware_seconds, time_point own) {
    auto before = std::exchange(hardware_, hardware_seconds);
    auto passed = own - std::exchange(own_, own);
    if (!before) return duration{0};
    auto missing = duration{(hardware_seconds - *before) * 1'000'000} - passed;
    return missing >= duration{told_from_seconds * 1'000'000} ? missing : duration{0};
}

hardware_clock::hardware_clock() {
    const char* given = std::getenv("MAINSTAY_HARDWARE_CLOCK");
    if (given == nullptr && !is_virtual_machine()) return;
    file_ =
        guard::unique_fd(::open(given == nullptr ? "/sys/class/rtc/rtc0/since_epoch" : given, O_RDONLY | O_CLOEXEC));
}

duration hardware_clock::stood_still(time_point own) {
    if (!file_ || own < next_) return duration{0};
    next_ = own + compare_every;
    auto now = seconds_in(file_.get());
    return now ? seen_.look(*now, own) : duration{0};
}

}  // namespace mainstay::runtime
