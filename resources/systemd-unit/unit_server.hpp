// Finds the server of a unit that somebody has started with its own tool, such as pg_ctl. Only units with a PIDFile=
// are covered.
#pragma once

#include <sys/types.h>

#include <string>

#include "unit_manager.hpp"

namespace mainstay::systemd_unit {

// Notes what the server of an active unit looks like, because systemd removes the pid file at each stop.
void remember_server(unit_manager& systemd, const std::string& unit, const unit_state& now);

// For a unit that is down: the process that its pid file names, or one that looks like its former server. 0 = none.
[[nodiscard]] pid_t server_outside(unit_manager& systemd, const std::string& unit, const unit_state& now);

// For a unit that was found down. If a tool has stopped its server, that tool may be about to start it again.
void wait_for_server_outside(unit_manager& systemd, const std::string& unit, const unit_state& now);

// For a unit that starts its server with `SCRIPT start`. During `SCRIPT restart` the server looks dead, and it would
// come back after the failover. This waits for such a call, and ends it if it takes too long.
void finish_restart_by_hand(unit_manager& systemd, const std::string& unit);

}  // namespace mainstay::systemd_unit
