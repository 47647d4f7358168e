#include "unit_hurry.hpp"

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <ctime>
#include <fstream>
#include <mutex>

#include "base/unit_name.hpp"
#include "unit_family.hpp"
#include "unit_sessions.hpp"

namespace mainstay::systemd_unit {

namespace {

bool is_out_of_time() {
    std::int64_t until_us = 0;
    timespec now{};
    return std::ifstream(units_are_killed) >> until_us && ::clock_gettime(CLOCK_BOOTTIME, &now) == 0 &&
           now.tv_sec * 1'000'000 + now.tv_nsec / 1000 < until_us;
}

bool descends_from(pid_t pid, pid_t ancestor) {
    for (int depth = 0; pid > 1 && pid != ancestor && depth < 100; ++depth) {
        std::ifstream status("/proc/" + std::to_string(pid) + "/status");
        pid = 0;
        for (std::string line; std::getline(status, line);)
            if (line.starts_with("PPid:")) pid = std::stoi(line.substr(5));
    }
    return ancestor != 0 && pid == ancestor;
}

// The stop command goes on, because it may have more to undo than the server. It is asked for after the list is made,
// so the list has no newer one.
void kill_servers(unit_manager& systemd, const std::string& unit) {
    if (!unit.ends_with(".service")) return;
    auto all = systemd.processes(unit);
    for (const auto& session : sessions_of(systemd, unit))
        for (const auto pid : systemd.processes(session)) all.push_back(pid);
    const auto command = all.empty() ? 0 : systemd.running_command(unit);
    std::erase_if(all, [command](pid_t pid) { return pid <= 1 || descends_from(pid, command); });
    for (const auto pid : all) ::kill(pid, SIGKILL);
}

void kill_family(const std::string& unit) {
    unit_manager systemd;
    const auto family = units_to_stop(systemd, unit);
    for (const auto& each : family) kill_servers(systemd, each);
    // A helper that another unit still needs does not stop.
    for (const auto& helper : unneeded_helpers(systemd, family))
        if (systemd.look_at(helper).active == "deactivating") kill_servers(systemd, helper);
}

}  // namespace

std::jthread hurry_when_late(std::string unit) {
    return std::jthread([unit = std::move(unit)](const std::stop_token& stop) {
        std::mutex mutex;
        std::unique_lock lock(mutex);
        std::condition_variable_any nobody;
        constexpr std::chrono::steady_clock::duration shortest = std::chrono::milliseconds(100);
        for (auto pause = shortest; !nobody.wait_for(lock, stop, pause, [&stop] { return stop.stop_requested(); });) {
            const auto begun = std::chrono::steady_clock::now();
            try {
                if (is_out_of_time()) kill_family(unit);
            } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch)
                // The next round tries again, and the reset comes in any case.
            }
            // systemd answers one question at a time, and the stop needs it too.
            pause = std::clamp(2 * (std::chrono::steady_clock::now() - begun), shortest, 4 * shortest);
        }
    });
}

}  // namespace mainstay::systemd_unit
