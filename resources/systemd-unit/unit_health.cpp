#include "unit_health.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "unit_family.hpp"
#include "unit_undoing.hpp"

namespace mainstay::systemd_unit {

namespace {

std::string had_server_file(const std::string& unit) {
    return "/run/systemd/system/" + unit + ".d/mainstay-had-server";
}
bool had_server(const std::string& unit) { return ::access(had_server_file(unit).c_str(), F_OK) == 0; }

bool part_has_ended(unit_manager& systemd, const std::string& part, const unit_state& now) {
    if (waits_for_restart(now)) return true;
    if (now.active == "active") return has_lost_server(systemd, part, now);
    return systemd.is_down_for_good(part) &&
           (now.active == "failed" || (now.was_tried && is_server(systemd, part, now)));
}

}  // namespace

bool is_server(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    if (now.type.empty()) return false;
    const bool is_job = now.type == "oneshot" && !had_server(unit);
    return !is_job && systemd.related(unit, {"TriggeredBy"}).empty();
}

bool stands_for_parts(const std::string& unit, const unit_state& now) {
    return now.active == "active" && (now.detail == "exited" || unit.ends_with(".target"));
}

bool waits_for_restart(const unit_state& now) { return now.detail.starts_with("auto-restart"); }

bool has_lost_server(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    const bool forks = now.type == "forking";
    if (now.active != "active" || (!forks && !needs_stop_command(unit))) return false;
    if (forks && now.detail == "exited" && !has_processes(systemd, unit)) return had_server(unit);
    if (!had_server(unit)) std::ofstream(had_server_file(unit)) << '\n';
    return false;
}

void forget_former_server(unit_manager& systemd, const std::string& unit) {
    if (had_server(unit) && systemd.look_at(unit).active != "active") (void)::unlink(had_server_file(unit).c_str());
}

bool restart_count::keeps_failing(const unit_state& now) {
    auto before = std::exchange(at_last_look, now.restarts);
    bool again = before && now.restarts > *before;
    if (!before || (now.active == "active" && !again)) when_well = now.restarts;
    bool often = now.restarts > when_well + 1;
    return waits_for_restart(now) || (often && (now.active == "active" || now.active == "activating"));
}

seen_parts look_at_parts(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    seen_parts all;
    if (stands_for_parts(unit, now))
        for (const auto& part : parts_of(systemd, unit)) all.emplace_back(part, systemd.look_at(part));
    return all;
}

seen_parts ended_parts(unit_manager& systemd, const seen_parts& parts) {
    seen_parts ended;
    for (const auto& [part, now] : parts)
        if (part_has_ended(systemd, part, now)) ended.emplace_back(part, now);
    std::stable_partition(ended.begin(), ended.end(), [](const auto& each) { return !waits_for_restart(each.second); });
    return ended;
}

std::string doubt_about(unit_manager& systemd, const std::string& unit, const unit_state& whole,
                        const seen_parts& parts) {
    // Many jobs are written without Type=oneshot, so nobody knows whether this was a server.
    for (const auto& [name, now] : parts.empty() ? seen_parts{{unit, whole}} : parts)
        if (now.detail == "exited" && now.load == "loaded" && now.type != "oneshot" && now.type != "forking" &&
            !has_processes(systemd, name) && !systemd.does_nothing(name))
            return name + " has no process. For a server, remove RemainAfterExit=. For a job, write Type=oneshot";
    // The unit's own server runs, and may serve without that part.
    if (!stands_for_parts(unit, whole))
        for (const auto& part : parts_of(systemd, unit))
            if (part_has_ended(systemd, part, systemd.look_at(part))) return "its part " + part + " has ended";
    return {};
}

}  // namespace mainstay::systemd_unit
