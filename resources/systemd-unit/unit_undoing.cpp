#include "unit_undoing.hpp"

#include <algorithm>
#include <fstream>
#include <stdexcept>
#include <thread>

#include "base/engines.hpp"
#include "base/halt_words.hpp"
#include "base/unit_name.hpp"
#include "unit_notes.hpp"

namespace mainstay::systemd_unit {

namespace {

// With this the unit becomes active without running anything, and in spite of its lock.
constexpr const char* empty_start =
    "[Unit]\nConditionPathExists=\nAssertPathExists=\nStartLimitIntervalSec=0\n"
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nRestart=no\n"
    "ExecCondition=\nExecStartPre=\nExecStart=\nExecStartPost=\n";

// It counts only while the unit is failed. So `systemctl reset-failed` says that somebody has cleaned up.
constexpr unit_note failed_stop("not-stopped");
constexpr unit_note needs_stop("oneshot");
// The unit was seen without its file, and has not been seen active with it since.
constexpr unit_note was_away("was-away");
// There was a server to stop, so a failure of the stop command has no excuse. systemd forgets that failure at a reload.
constexpr unit_note has_served("served");
// These are for a client, such as `docker start -a`. Its server may outlive it.
constexpr unit_note was_active("was-active");
constexpr unit_note has_crashed("crashed");
// Three lines: when the unit became active, and its start and stop commands at that time.
constexpr unit_note started_with("commands");

std::string commands_in_a_line(unit_manager& systemd, const std::string& unit, const char* list) {
    std::string line;
    for (const auto& command : systemd.commands(unit, list))
        for (std::size_t i = 0; i < command.words.size(); ++i)
            line += ' ' + (i == 0 ? command.program : command.words[i]) + ' ';
    std::replace(line.begin(), line.end(), '\n', ' ');
    return line;
}

void note_commands(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    std::uint64_t since = 0;
    std::ifstream(started_with.file(unit)) >> since;
    if (now.active != "active" || now.load != "loaded" || since == now.active_since) return;
    started_with.clear(unit);
    started_with.add(unit, std::to_string(now.active_since) + '\n' + commands_in_a_line(systemd, unit, "ExecStart") +
                               '\n' + commands_in_a_line(systemd, unit, "ExecStop"));
}

bool has_failed(const unit_command& command) { return command.has_failed; }

bool calls_an_engine(const unit_command& command) {
    // A plain `docker rm` stops nothing, and fails if the container is gone already.
    auto has = [&command](const char* word) { return units::has_word(command.words, word); };
    if (has("rm") && !has("-f") && !has("--force")) return false;
    return is_engine(command.program);
}

bool is_failed_call_of_an_engine(const unit_command& command) { return command.has_failed && calls_an_engine(command); }

bool ends_only_by_stop_command(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    if (now.type.empty()) return false;
    if (now.type == "oneshot") return systemd.remains_after_exit(unit) && systemd.has_stop_command(unit);
    const auto stops = systemd.commands(unit, "ExecStop");
    return std::any_of(stops.begin(), stops.end(), calls_an_engine);
}

// systemd runs the command, so it has the unit's user, variables and limits.
undoing run_stop_command(unit_manager& systemd, const std::string& unit, std::chrono::milliseconds limit) {
    if (auto why = systemd.against_starting(unit); !why.empty())
        throw std::runtime_error("the stop command of " + unit + " was not run: " + why);
    systemd.add_drop_in(unit, empty_start_drop_in, empty_start);
    const bool has_run = systemd.start_alone(unit, limit) == "done" && systemd.stop(unit, limit) == "done";
    const auto after = systemd.look_at(unit);
    systemd.remove_drop_in(unit, empty_start_drop_in);
    if (!has_run || after.result == "timeout") return undoing::failed;
    return after.active == "inactive" ? undoing::done : undoing::in_doubt;
}

undoing judge_failed_unit(unit_manager& systemd, const std::string& unit, const unit_state& before,
                          std::chrono::milliseconds limit) {
    if (before.detail == "exited") return undoing::failed;
    const auto stops = systemd.commands(unit, "ExecStop");
    // A client such as `docker start -a` has ended. After a crash its stop command fails, because the server is gone.
    if ((before.active == "active" || (has_served.is_set(unit) && !owes_its_stop(unit))) &&
        std::any_of(stops.begin(), stops.end(), is_failed_call_of_an_engine))
        return undoing::failed;
    const bool has_no_client = !stops.empty() && before.type == "oneshot" && systemd.remains_after_exit(unit);
    const bool stop_has_failed = std::any_of(stops.begin(), stops.end(), has_failed);
    const bool is_owed = (has_no_client && (stop_has_failed || has_served.is_set(unit))) ||
                         (before.active == "failed" && owes_its_stop(unit));
    if (!is_owed && !has_no_client) return stop_has_failed ? undoing::in_doubt : undoing::done;
    const auto end = stops.empty() ? undoing::failed : run_stop_command(systemd, unit, limit);
    return is_owed && end != undoing::done ? undoing::failed : end;
}

// systemd runs no stop command after the main process has failed. If that was only a client, its server lives on.
bool may_have_left_server(unit_manager& systemd, const std::string& unit, const unit_state& before) {
    if (!needs_stop_command(unit) || before.type == "oneshot") return false;
    const auto stops = systemd.commands(unit, "ExecStop");
    return !stops.empty() && !stops.front().has_run;
}

}  // namespace

undoing finish_stop(unit_manager& systemd, const std::string& unit, const unit_state& before,
                    std::chrono::milliseconds limit) {
    systemd.remove_drop_in(unit, empty_start_drop_in);
    const bool is_failed = before.active == "activating" || systemd.look_at(unit).active == "failed";
    const bool was_skipped = before.active == "reloading" && ends_only_by_stop_command(systemd, unit, before);
    auto end = is_failed && !was_skipped ? judge_failed_unit(systemd, unit, before, limit) : undoing::done;
    if (was_skipped && run_stop_command(systemd, unit, limit) != undoing::done) end = undoing::failed;
    // `systemctl reset-failed` makes a crashed unit look like one that was stopped.
    if (end == undoing::done && !was_skipped && !owes_its_stop(unit) &&
        (is_failed || (before.active == "inactive" && (was_active.is_set(unit) || has_crashed.is_set(unit)))) &&
        may_have_left_server(systemd, unit, before))
        end = run_stop_command(systemd, unit, limit);
    if (end == undoing::failed) return failed_stop.set(unit), end;
    forget_failed_stop(systemd, unit);
    if (before.load == "loaded" && !was_away.is_set(unit)) forget_stop_command(unit);
    return end;
}

void note_stop_command(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    if (!unit.ends_with(".service") || (!needs_stop_command(unit) && !ends_only_by_stop_command(systemd, unit, now)))
        return;
    needs_stop.set(unit);
    note_commands(systemd, unit, now);
    if (now.type == "oneshot") return now.active == "active" ? has_served.set(unit) : void();
    if (now.active == "failed" && may_have_left_server(systemd, unit, now)) has_crashed.set(unit);
    if (now.active == "active") has_crashed.clear(unit);
    // The start of a part may still be under way when that of its unit has ended.
    if (!was_active.is_set(unit) && (now.active == "failed" || !systemd.is_down_for_good(unit)) &&
        systemd.related(unit, {"TriggeredBy"}).empty())
        was_active.set(unit);
}

void wait_for_reloads(unit_manager& systemd, const std::vector<std::string>& family) {
    using namespace std::chrono_literals;
    const auto end = std::chrono::steady_clock::now() + 5s;
    for (const auto& unit : family)
        while (unit.ends_with(".service") && systemd.look_at(unit).active == "reloading" &&
               std::chrono::steady_clock::now() < end)
            std::this_thread::sleep_for(100ms);
}

void note_begin_of_stop(unit_manager& systemd, const std::string& unit) {
    units::word_list all{unit};
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (needs_stop_command(all[i]) && systemd.look_at(all[i]).active == "active") has_served.set(all[i]);
        for (auto& bound : systemd.related(all[i], {"BoundBy"}))
            if (!units::has_word(all, bound)) all.push_back(std::move(bound));
    }
}

bool needs_stop_command(const std::string& unit) { return needs_stop.is_set(unit); }

void forget_stop_command(const std::string& unit) {
    for (const auto& note : {needs_stop, was_away, has_served, was_active, has_crashed, started_with}) note.clear(unit);
}

std::string note_missing_file(unit_manager& systemd, const std::string& unit) {
    if (!needs_stop_command(unit)) return {};
    const auto now = systemd.look_at(unit);
    if (now.load == "loaded") {
        if (now.active == "active") was_away.clear(unit);
        return {};
    }
    was_away.set(unit);
    return "systemd can't run the stop command of " + unit +
           ", because its file is masked, missing or wrong. Restore the file" + or_halt_fails;
}

// A change of the stop command alone is most likely its repair.
std::string changed_commands(unit_manager& systemd, const std::string& unit) {
    std::ifstream note(started_with.file(unit));
    std::string line;
    if (!std::getline(note, line)) return {};
    if (const auto now = systemd.look_at(unit);
        now.load != "loaded" || (now.active == "active" && line != std::to_string(now.active_since)))
        return {};
    for (const char* list : {"ExecStart", "ExecStop"})
        if (!std::getline(note, line) || commands_in_a_line(systemd, unit, list).contains(line)) return {};
    return "the commands of " + unit + " were changed while it ran, so its stop may miss the server";
}

void forget_if_stopped(unit_manager& systemd, const std::string& unit) {
    if (!needs_stop_command(unit) || was_away.is_set(unit) || has_crashed.is_set(unit)) return;
    if (auto now = systemd.look_at(unit); now.load == "loaded" && now.active == "inactive") forget_stop_command(unit);
}

std::string run_skipped_stop_command(unit_manager& systemd, const std::string& unit, std::chrono::milliseconds limit) {
    if (auto lost = note_missing_file(systemd, unit); !lost.empty()) return lost;
    if (!needs_stop_command(unit) || !was_away.is_set(unit) || !systemd.is_down_for_good(unit)) return {};
    // From here on it is like any stop command that has failed: finish_stop() repeats it, and says what helps.
    if (run_stop_command(systemd, unit, limit) != undoing::done) {
        if (systemd.look_at(unit).active != "failed") return "the stop command of " + unit + " could not be run";
        failed_stop.set(unit);
    }
    forget_stop_command(unit);
    return {};
}

bool owes_its_stop(const std::string& unit) { return failed_stop.is_set(unit); }

void forget_failed_stop(unit_manager& systemd, const std::string& unit) {
    failed_stop.clear(unit);
    systemd.remove_drop_in(unit, empty_start_drop_in);
}

bool is_half_undone(const std::string& unit) { return unit_manager::has_drop_in(unit, empty_start_drop_in); }

}  // namespace mainstay::systemd_unit
