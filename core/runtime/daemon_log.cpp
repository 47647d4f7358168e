#include "runtime/daemon_log.hpp"

#include <cstdio>
#include <ctime>

#include "base/controls.hpp"
#include "runtime/clock.hpp"

namespace mainstay::runtime {

void log_line(const std::string& severity, const std::string& text) {
    auto now = wall_now().us;
    auto seconds = static_cast<std::time_t>(now / 1'000'000);
    std::tm parts{};
    localtime_r(&seconds, &parts);
    char stamp[40];
    auto size = std::strftime(stamp, sizeof stamp, "%Y-%m-%d %H:%M:%S", &parts);
    std::fprintf(stderr, "%.*s.%03d %s: %s\n", static_cast<int>(size), stamp, static_cast<int>(now / 1000 % 1000),
                 severity.c_str(), without_controls(text).c_str());
}

}  // namespace mainstay::runtime
