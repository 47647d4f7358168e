// Some units hand their server to another program, as `docker compose up -d` does. Only their ExecStop= ends it. But
// systemd skips that command after a failed start, and never repeats it. This makes sure that it has run.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "unit_manager.hpp"

namespace mainstay::systemd_unit {

enum class undoing : std::uint8_t {
    done,
    in_doubt,  // the stop command has failed, but most likely because there was nothing to stop
    failed
};

// Call it when a service is down. `before` is its state before the stop.
[[nodiscard]] undoing finish_stop(unit_manager& systemd, const std::string& unit, const unit_state& before,
                                  std::chrono::milliseconds limit);

// systemd forgets the stop command together with the unit's file, and then "stops" the unit without it. So a file
// notes each unit that only this command can end, from its start until the command is known to have run.
void note_stop_command(unit_manager& systemd, const std::string& unit, const unit_state& now);
// Nobody may see how this stop ends: the plugin can be ended, and systemd stops bound units by itself.
void note_begin_of_stop(unit_manager& systemd, const std::string& unit);
[[nodiscard]] bool needs_stop_command(const std::string& unit);
void forget_stop_command(const std::string& unit);
// For a noted unit: remembers that its file is away, and then returns a text with the remedy.
[[nodiscard]] std::string note_missing_file(unit_manager& systemd, const std::string& unit);
// For a noted unit: says that both its start and its stop command were edited since its start. Else empty.
[[nodiscard]] std::string changed_commands(unit_manager& systemd, const std::string& unit);
// For a unit that is no part any more: removes the note if systemd has stopped it properly.
void forget_if_stopped(unit_manager& systemd, const std::string& unit);
// Runs the command if systemd has stopped the unit while its file was away. Returns why the halt fails, or nothing.
[[nodiscard]] std::string run_skipped_stop_command(unit_manager& systemd, const std::string& unit,
                                                   std::chrono::milliseconds limit);

// The last finish_stop() has failed.
[[nodiscard]] bool owes_its_stop(const std::string& unit);

// Before a start: removes what an earlier finish_stop() has left.
void forget_failed_stop(unit_manager& systemd, const std::string& unit);

// True if the plugin was ended in the middle of finish_stop(). The unit may then be active without its server.
[[nodiscard]] bool is_half_undone(const std::string& unit);

// systemd skips the stop command of a unit that reloads. Most reloads are short; finish_stop() sees to the others.
void wait_for_reloads(unit_manager& systemd, const std::vector<std::string>& family);

}  // namespace mainstay::systemd_unit
