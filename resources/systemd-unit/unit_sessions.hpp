// `su -`, `runuser -l` and PAMName= move a process out of its unit into a session, where systemd's stop does not reach
// it. So each service gets a mark that all its processes inherit, and that PAM leaves alone: a timer slack of its own,
// a few nanoseconds above the usual 50 microseconds.
#pragma once

#include <string>
#include <vector>

#include "unit_manager.hpp"

namespace mainstay::systemd_unit {

// Gives the mark to the processes of the unit's next start. It lasts until the next boot.
void mark_unit(unit_manager& systemd, const std::string& unit);

// The scope units, mostly sessions, that `unit` has opened, and that still have one of its processes. A user who
// runs a service and knows a password can forge such a session. So it may be ended, but it must not fail a halt by
// appearing again, or raise an alarm.
[[nodiscard]] std::vector<std::string> sessions_of(unit_manager& systemd, const std::string& unit);

}  // namespace mainstay::systemd_unit
