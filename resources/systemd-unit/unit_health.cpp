#include "unit_health.hpp"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <thread>

#include "unit_family.hpp"
#include "unit_notes.hpp"
#include "unit_undoing.hpp"

namespace mainstay::systemd_unit {

namespace {

constexpr unit_note had_server("had-server");

// Many timers have Requires= on their job, which makes the job a part. It would fail on the next node too.
bool is_failed_job_of_timer(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    if (now.active != "failed" && !waits_for_restart(now)) return false;
    auto is_timer = [](const auto& name) { return name.ends_with(".timer"); };
    const auto triggers = systemd.related(unit, {"TriggeredBy"});
    if (std::none_of(triggers.begin(), triggers.end(), is_timer)) return false;
    const auto starters = systemd.related(unit, {"WantedBy", "RequiredBy", "UpheldBy"});
    return (now.type == "oneshot" && !had_server.is_set(unit)) ||
           std::all_of(starters.begin(), starters.end(), is_timer);
}

bool part_has_ended(unit_manager& systemd, const std::string& part, const unit_state& now) {
    if (is_failed_job_of_timer(systemd, part, now)) return false;
    if (waits_for_restart(now)) return true;
    if (now.active == "active") return has_lost_server(systemd, part, now);
    return systemd.is_down_for_good(part) &&
           (now.active == "failed" || (now.was_tried && is_server(systemd, part, now)));
}

// A socket brings its service back for the next client. A timer or a path does not, and nobody knows whether this was a
// server or a job.
bool has_ended_beside_its_trigger(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    if (now.active != "inactive" || !now.was_tried || !may_serve(unit, now)) return false;
    auto is_socket = [](const auto& name) { return name.ends_with(".socket"); };
    const auto triggers = systemd.related(unit, {"TriggeredBy"});
    return !triggers.empty() && std::ranges::none_of(triggers, is_socket) &&
           !std::ranges::all_of(systemd.related(unit, {"WantedBy", "RequiredBy", "UpheldBy"}), is_trigger) &&
           systemd.is_down_for_good(unit);
}

bool is_active_without_process(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    return now.detail == "exited" && now.load == "loaded" && now.type != "oneshot" && now.type != "forking" &&
           !has_processes(systemd, unit) && !systemd.does_nothing(unit);
}

// Until it runs the program, the child of systemd has its name in parentheses.
bool is_before_its_program(unit_manager& systemd, const std::string& unit) {
    const auto pids = systemd.processes(unit);
    return pids.size() == 1 && std::ifstream("/proc/" + std::to_string(pids.front()) + "/comm").get() == '(';
}

}  // namespace

bool may_serve(const std::string& unit, const unit_state& now) {
    return !now.type.empty() && (now.type != "oneshot" || had_server.is_set(unit));
}

bool is_server(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    return may_serve(unit, now) && systemd.related(unit, {"TriggeredBy"}).empty();
}

bool stands_for_parts(const std::string& unit, const unit_state& now) {
    return now.active == "active" && (now.detail == "exited" || unit.ends_with(".target"));
}

bool waits_for_restart(const unit_state& now) { return now.detail.starts_with("auto-restart"); }

bool has_lost_server(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    // systemd forgets the type together with the unit's file.
    const bool forks =
        now.load == "loaded" ? now.type == "forking" : had_server.is_set(unit) && !needs_stop_command(unit);
    if (now.active != "active" || (!forks && !needs_stop_command(unit))) return false;
    if (forks && now.detail == "exited" && !has_processes(systemd, unit)) return had_server.is_set(unit);
    had_server.set(unit);
    return false;
}

void forget_former_server(unit_manager& systemd, const std::string& unit) {
    if (had_server.is_set(unit) && systemd.look_at(unit).active != "active") had_server.clear(unit);
}

// The server may still be on its way to a session of its own. So two looks have to find the same.
std::string start_watch::look(unit_manager& systemd, const std::vector<std::string>& units) {
    const auto time = std::chrono::steady_clock::now();
    if (time < next_look_) return found_;
    next_look_ = time + std::chrono::seconds(5);
    auto waits_in_vain = [&systemd](const std::string& unit) {
        const auto now = systemd.look_at(unit);
        if (now.type != "forking" || now.active != "activating" || !now.detail.starts_with("start")) return false;
        if (systemd.running_command(unit) != 0) return false;
        // Children of the dead server may still be there.
        return !has_processes(systemd, unit) ||
               std::ranges::any_of(systemd.commands(unit, "ExecStart"), &unit_command::has_ignored_failure);
    };
    const auto found = std::ranges::find_if(units, waits_in_vain);
    const auto former = std::exchange(suspect_, found == units.end() ? "" : *found);
    found_ = suspect_.empty() || suspect_ != former ? "" : "the server of " + suspect_ + " has ended during its start";
    return found_;
}

bool restart_count::keeps_failing(const unit_state& now) {
    auto before = std::exchange(at_last_look, now.restarts);
    bool again = before && now.restarts > *before;
    if (!before || (now.active == "active" && !again)) when_well = now.restarts;
    rises = now.restarts == when_well ? 0 : rises + (again ? 1 : 0);
    // A slow start after two quick crashes may still succeed.
    bool often = now.restarts > when_well + 1 && (again || rises > 2);
    return waits_for_restart(now) || (often && (now.active == "active" || now.active == "activating"));
}

seen_parts look_at_parts(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    seen_parts all;
    if (stands_for_parts(unit, now))
        for (const auto& part : parts_of(systemd, unit)) all.emplace_back(part, systemd.look_at(part));
    return all;
}

seen_parts look_at_family(unit_manager& systemd, const std::string& unit, const unit_state& now, seen_parts parts) {
    parts.emplace_back(unit, now);
    for (const auto& name : remembered_family(unit))
        if (std::none_of(parts.begin(), parts.end(), [&name](const auto& part) { return part.first == name; }))
            parts.emplace_back(name, systemd.look_at(name));
    return parts;
}

seen_parts ended_parts(unit_manager& systemd, const seen_parts& parts) {
    seen_parts ended;
    for (const auto& [part, now] : parts)
        if (part_has_ended(systemd, part, now)) ended.emplace_back(part, now);
    std::stable_partition(ended.begin(), ended.end(), [](const auto& each) { return !waits_for_restart(each.second); });
    return ended;
}

bool wait_for_programs(unit_manager& systemd, const std::string& unit) {
    using namespace std::chrono_literals;
    using clock = std::chrono::steady_clock;
    const auto whole = systemd.look_at(unit);
    auto watched = look_at_parts(systemd, unit, whole);
    watched.emplace(watched.begin(), unit, whole);
    std::erase_if(watched,
                  [](const auto& each) { return !units::has_word({"simple", "exec", "idle"}, each.second.type); });
    const auto begin = clock::now();
    for (auto last_change = begin; !watched.empty() && clock::now() < last_change + 500ms;) {
        std::this_thread::sleep_for(125ms);
        for (auto& [name, now] : watched) {
            const auto before = std::exchange(now, systemd.look_at(name));
            const bool restarts = waits_for_restart(now) || now.restarts != before.restarts;
            if (!restarts && !now.active.ends_with("activating") && !is_before_its_program(systemd, name)) continue;
            last_change = clock::now();
            if (last_change > begin + 10s) return name != unit || !restarts;
        }
    }
    return true;
}

std::string doubt_about(unit_manager& systemd, const std::string& unit, const seen_parts& family,
                        const units::word_list& parts) {
    for (const auto& [name, now] : family) {
        if (now.is_frozen) return name + " is frozen: systemctl thaw lets it go on";
        const bool is_part = units::has_word(parts, name);
        // Many jobs are written without Type=oneshot, so nobody knows whether this was a server.
        if ((name == unit ? parts.empty() : is_part) && is_active_without_process(systemd, name, now))
            return name + " has no process. For a server, remove RemainAfterExit=. For a job, write Type=oneshot";
        if (is_part && is_failed_job_of_timer(systemd, name, now)) return "its job " + name + " has failed";
        if (is_part && name.ends_with(".socket") && now.was_tried && systemd.is_down_for_good(name))
            return "its part " + name + " does not listen";
        if (is_part && has_ended_beside_its_trigger(systemd, name, now))
            return "its part " + name + " has ended. If it is a job, write Type=oneshot";
        // The rest runs, and may serve without that part.
        if (name == unit || !part_has_ended(systemd, name, now)) continue;
        if (is_part) return "its part " + name + " has ended";
        if (now.active == "inactive" || !systemd.related(name, {"TriggeredBy"}).empty()) continue;
        if (units::has_word(family_of(systemd, unit), name)) return "its part " + name + " has ended";
        return "its former part " + name + " has ended. If you have retired it, run systemctl " +
               (now.active == "failed" ? "reset-failed" : "stop") + " for it";
    }
    return {};
}

}  // namespace mainstay::systemd_unit
