// Finds what belongs to a unit besides its main process: other units, and processes that its stop leaves behind.
#pragma once

#include <string>
#include <vector>

#include "unit_manager.hpp"

namespace mainstay::systemd_unit {

// A socket, a timer or a path: it starts another unit.
[[nodiscard]] bool is_trigger(const std::string& unit);

// An alias may go, or lead to another unit, while its server runs. So a file names the unit from its start to its stop.
[[nodiscard]] std::string unit_behind(const std::string& name);
void note_unit_behind(const std::string& name, const std::string& unit);

// A part that is masked, removed or edited keeps running, but systemd forgets whose part it was. So a file lists the
// parts, and the services of their sockets and timers, until they have stopped.
void remember_family(unit_manager& systemd, const std::string& unit);
[[nodiscard]] std::vector<std::string> remembered_family(const std::string& unit);
void forget_family(const std::string& unit);

// The unit, its remembered family, and those that `systemctl stop` would end with them, in the order in which systemd
// would stop them. First come the sockets and timers that would start one of them again.
[[nodiscard]] std::vector<std::string> units_to_stop(unit_manager& systemd, const std::string& unit);
// The services with StopWhenUnneeded= that these units need.
[[nodiscard]] std::vector<std::string> unneeded_helpers(unit_manager& systemd, const std::vector<std::string>& family);

// Returns the units that start and stop with this one, recursively. Debian's postgresql.service consists only of such.
[[nodiscard]] std::vector<std::string> parts_of(unit_manager& systemd, const std::string& unit);

// The unit, its parts, and what their sockets and timers start, with its parts.
[[nodiscard]] std::vector<std::string> family_of(unit_manager& systemd, const std::string& unit);

// True if `unit` depends on `whole`, or on an active unit of any package, so that a halt would stop it.
[[nodiscard]] bool is_tied(unit_manager& systemd, const std::string& unit, const std::string& whole);

// A unit of a package that is not active here, and that a start of `unit` would start too; or empty.
[[nodiscard]] std::string idle_unit_behind(unit_manager& systemd, const std::string& unit);

// True for a service that has been active since before its lock was opened.
[[nodiscard]] bool ran_before_its_package(const std::string& unit);

// systemd stops a helper with StopWhenUnneeded= after the family. This waits for that. Returns one that is late, or
// empty.
[[nodiscard]] std::string unneeded_helper_left(unit_manager& systemd, const std::vector<std::string>& family,
                                               std::chrono::milliseconds limit);

// In the unit itself, or in a session that it has opened.
[[nodiscard]] bool has_processes(unit_manager& systemd, const std::string& unit);

// KillMode=process leaves children alive, and no stop reaches into a session. False if they survive SIGKILL.
[[nodiscard]] bool end_leftovers(unit_manager& systemd, const std::string& unit);

}  // namespace mainstay::systemd_unit
