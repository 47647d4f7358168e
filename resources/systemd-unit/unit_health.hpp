// Does the unit of a resource, or one of its parts, still have its server?
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "unit_manager.hpp"

namespace mainstay::systemd_unit {

// False for a job, and for a unit that is no service.
[[nodiscard]] bool may_serve(const std::string& unit, const unit_state& now);
// False for those, and for a service that a socket or a timer starts when it is needed.
[[nodiscard]] bool is_server(unit_manager& systemd, const std::string& unit, const unit_state& now);
// True for an active unit without a process of its own.
[[nodiscard]] bool stands_for_parts(const std::string& unit, const unit_state& now);
[[nodiscard]] bool waits_for_restart(const unit_state& now);

// With RemainAfterExit= a unit stays active when its server has died. systemd makes such units of init scripts. Some of
// them never have a server, so this call notes in a file that the unit has one. An active unit that only its stop
// command can end is taken to have one too.
bool has_lost_server(unit_manager& systemd, const std::string& unit, const unit_state& now);
// Call it before a start.
void forget_former_server(unit_manager& systemd, const std::string& unit);

// With Restart= a unit that can't run any more may never be `failed`.
struct restart_count {
    std::optional<unsigned> at_last_look;
    unsigned when_well = 0;
    unsigned rises = 0;  // how many looks since then have found a new restart
    bool keeps_failing(const unit_state& now);
};

// systemd waits for the pid file of a forking service even if its server has died, and Debian's PostgreSQL has
// no time limit for that.
class start_watch {
public:
    // Call it again and again during a start. Returns why that start will never end, or empty.
    [[nodiscard]] std::string look(unit_manager& systemd, const std::vector<std::string>& units);

private:
    std::string suspect_;
    std::string found_;
    std::chrono::steady_clock::time_point next_look_;
};

using seen_parts = std::vector<std::pair<std::string, unit_state>>;
[[nodiscard]] seen_parts look_at_parts(unit_manager& systemd, const std::string& unit, const unit_state& now);
// Those parts, the unit itself, and the rest of its remembered family.
[[nodiscard]] seen_parts look_at_family(unit_manager& systemd, const std::string& unit, const unit_state& now,
                                        seen_parts parts);
// The parts that systemd will start again come last.
[[nodiscard]] seen_parts ended_parts(unit_manager& systemd, const seen_parts& parts);

// systemd calls a simple service started before its program runs. This waits until such programs of the unit and its
// parts have run for a moment, or have ended. False if systemd keeps starting the unit itself again.
[[nodiscard]] bool wait_for_programs(unit_manager& systemd, const std::string& unit);

// For an active unit: what may be wrong, though it is no sure failure. Empty = nothing.
[[nodiscard]] std::string doubt_about(unit_manager& systemd, const std::string& unit, const seen_parts& family,
                                      const units::word_list& parts);

}  // namespace mainstay::systemd_unit
