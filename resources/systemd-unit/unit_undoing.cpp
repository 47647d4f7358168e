#include "unit_undoing.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <stdexcept>

#include "base/unit_name.hpp"

namespace mainstay::systemd_unit {

namespace {

// With this the unit becomes active without running anything, and in spite of its lock.
constexpr const char* empty_start =
    "[Unit]\nConditionPathExists=\nAssertPathExists=\nStartLimitIntervalSec=0\n"
    "[Service]\nType=oneshot\nRemainAfterExit=yes\nRestart=no\n"
    "ExecCondition=\nExecStartPre=\nExecStart=\nExecStartPost=\n";

// It counts only while the unit is failed. So `systemctl reset-failed` says that somebody has cleaned up.
std::string failed_stop_file(const std::string& unit) {
    return "/run/systemd/system/" + unit + ".d/mainstay-not-stopped";
}

std::string needs_stop_file(const std::string& unit) { return "/run/systemd/system/" + unit + ".d/mainstay-oneshot"; }
// The unit was seen without its file, and has not been seen active with it since.
std::string was_away_file(const std::string& unit) { return "/run/systemd/system/" + unit + ".d/mainstay-was-away"; }
bool was_away(const std::string& unit) { return ::access(was_away_file(unit).c_str(), F_OK) == 0; }

bool has_failed(const unit_command& command) { return command.has_failed; }

bool calls_an_engine(const unit_command& command) {
    // A plain `docker rm` stops nothing, and fails if the container is gone already.
    auto has = [&command](const char* word) { return units::has_word(command.words, word); };
    if (has("rm") && !has("-f") && !has("--force")) return false;
    return units::has_word({"docker", "docker-compose", "podman", "podman-compose", "nerdctl", "virsh", "machinectl",
                            "lxc", "lxc-stop", "incus"},
                           command.program);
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
    if (before.active == "active" && std::any_of(stops.begin(), stops.end(), is_failed_call_of_an_engine))
        return undoing::failed;
    const bool has_no_client = !stops.empty() && before.type == "oneshot" && systemd.remains_after_exit(unit);
    const bool stop_has_failed = std::any_of(stops.begin(), stops.end(), has_failed);
    const bool is_owed = (has_no_client && stop_has_failed) || (before.active == "failed" && owes_its_stop(unit));
    if (!is_owed && !has_no_client) return stop_has_failed ? undoing::in_doubt : undoing::done;
    const auto end = stops.empty() ? undoing::failed : run_stop_command(systemd, unit, limit);
    return is_owed && end != undoing::done ? undoing::failed : end;
}

}  // namespace

undoing finish_stop(unit_manager& systemd, const std::string& unit, const unit_state& before,
                    std::chrono::milliseconds limit) {
    systemd.remove_drop_in(unit, empty_start_drop_in);
    const bool is_failed = before.active == "activating" || systemd.look_at(unit).active == "failed";
    const auto end = is_failed ? judge_failed_unit(systemd, unit, before, limit) : undoing::done;
    if (end == undoing::failed)
        std::ofstream(failed_stop_file(unit)) << '\n';
    else
        forget_failed_stop(systemd, unit);
    return end;
}

void note_stop_command(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    if (!unit.ends_with(".service") || needs_stop_command(unit) || !ends_only_by_stop_command(systemd, unit, now))
        return;
    const auto file = needs_stop_file(unit);
    (void)::mkdir(file.substr(0, file.rfind('/')).c_str(), 0755);
    std::ofstream(file) << '\n';
}

bool needs_stop_command(const std::string& unit) { return ::access(needs_stop_file(unit).c_str(), F_OK) == 0; }

void forget_stop_command(const std::string& unit) {
    for (const auto& file : {needs_stop_file(unit), was_away_file(unit)}) (void)::unlink(file.c_str());
}

std::string note_missing_file(unit_manager& systemd, const std::string& unit) {
    if (!needs_stop_command(unit)) return {};
    const auto now = systemd.look_at(unit);
    if (now.load == "loaded") {
        if (now.active == "active") (void)::unlink(was_away_file(unit).c_str());
        return {};
    }
    std::ofstream(was_away_file(unit)) << '\n';
    return "systemd can't run the stop command of " + unit +
           ", because its file is masked, missing or wrong. Restore the file, or no halt succeeds";
}

void forget_if_stopped(unit_manager& systemd, const std::string& unit) {
    if (!needs_stop_command(unit) || was_away(unit)) return;
    if (auto now = systemd.look_at(unit); now.load == "loaded" && now.active == "inactive") forget_stop_command(unit);
}

std::string run_skipped_stop_command(unit_manager& systemd, const std::string& unit, std::chrono::milliseconds limit) {
    if (auto lost = note_missing_file(systemd, unit); !lost.empty()) return lost;
    if (!needs_stop_command(unit) || !was_away(unit) || !systemd.is_down_for_good(unit)) return {};
    // From here on it is like any stop command that has failed: finish_stop() repeats it, and says what helps.
    if (run_stop_command(systemd, unit, limit) != undoing::done) {
        if (systemd.look_at(unit).active != "failed") return "the stop command of " + unit + " could not be run";
        std::ofstream(failed_stop_file(unit)) << '\n';
    }
    forget_stop_command(unit);
    return {};
}

bool owes_its_stop(const std::string& unit) { return ::access(failed_stop_file(unit).c_str(), F_OK) == 0; }

void forget_failed_stop(unit_manager& systemd, const std::string& unit) {
    (void)::unlink(failed_stop_file(unit).c_str());
    systemd.remove_drop_in(unit, empty_start_drop_in);
}

bool is_half_undone(const std::string& unit) { return unit_manager::has_drop_in(unit, empty_start_drop_in); }

}  // namespace mainstay::systemd_unit
