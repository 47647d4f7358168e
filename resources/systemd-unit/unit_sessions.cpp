#include "unit_sessions.hpp"

#include <systemd/sd-login.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <span>
#include <sstream>
#include <stdexcept>

#include "base/su_session.hpp"

namespace mainstay::systemd_unit {

namespace {

constexpr long usual_slack = 50'000;
// Has a link for each mark: its name is the number, its target the unit.
constexpr const char* marks_folder = "/run/mainstay-units";

// Returns 0 if the unit has no mark. With `take` it gets the first free one; other plugins may try at the same time.
long mark_of(const std::string& unit, bool take) {
    for (long mark = usual_slack + 1;; ++mark) {
        auto link = std::filesystem::path(marks_folder) / std::to_string(mark);
        std::error_code missing;
        if (take) std::filesystem::create_symlink(unit, link, missing);
        auto owner = std::filesystem::read_symlink(link, missing);
        if (missing) return 0;
        if (owner == unit) return mark;
    }
}

std::optional<long> number_in(pid_t pid, const char* file) {
    long number = 0;
    bool read = static_cast<bool>(std::ifstream("/proc/" + std::to_string(pid) + '/' + file) >> number);
    return read ? std::optional(number) : std::nullopt;
}

std::string ask_session(int (*question)(const char*, char**), const std::string& session) {
    char* raw = nullptr;
    int code = question(session.c_str(), &raw);
    const std::unique_ptr<char, void (*)(void*)> owner(raw, std::free);
    return code < 0 || raw == nullptr ? std::string() : std::string(raw);
}

// Anybody can copy a mark, so a login never counts.
bool is_login(const std::string& session) {
    return !ask_session(sd_session_get_tty, session).empty() ||
           !ask_session(sd_session_get_remote_host, session).empty();
}

std::string record_of(const std::string& session) {
    std::string text;
    std::getline(std::ifstream(std::filesystem::path(sessions_folder) / session), text, '\0');
    return text;
}

// A session that a user opens with `su` or `sudo` in a cron job does not count: it has the login uid of that job. Only
// root can open a session of another PAM service, as PAMName= does.
bool is_opened_by_service(const std::string& session, pid_t member, const std::string& pam_name) {
    auto login = number_in(member, "loginuid");
    // A kernel without audit has no login uids. But a process that has just ended shows nothing.
    bool no_login = login ? *login == static_cast<uid_t>(-1) : number_in(member, "timerslack_ns").has_value();
    bool by_anybody = pam_name.starts_with("su") || pam_name.starts_with("polkit");
    return no_login || (!by_anybody && !pam_name.empty() && ask_session(sd_session_get_service, session) == pam_name);
}

// The number behind `title` at the start of a line. Nothing for "unlimited".
std::optional<long long> number_behind(const std::string& title, const std::string& path) {
    std::ifstream in(path);
    long long number = 0;
    for (std::string line; std::getline(in, line);)
        if (line.starts_with(title) && std::istringstream(line.substr(title.size())) >> number) return number;
    return std::nullopt;
}

// What the guard has started is no unit's. It has a brand and a seal in these limits (see guard/brand.hpp). Its user
// can lower both, but can't make them unlimited. If the unit itself has such a limit, only a whole brand counts.
bool has_brand(pid_t pid, unit_manager& systemd, const std::string& unit) {
    constexpr long long lowest_brand = 1LL << 48;
    const auto limits = "/proc/" + std::to_string(pid) + "/limits";
    const auto brand = number_behind("Max file locks", limits);
    if (brand >= lowest_brand) return true;
    return brand && number_behind("Max realtime timeout", limits) && !systemd.has_limit(unit, "LimitLOCKSSoft") &&
           !systemd.has_limit(unit, "LimitRTTIMESoft");
}

// The `su` that root has started stays in its session. No user can change its mark.
bool is_led_by_other_unit(const std::string& session, const std::vector<pid_t>& members, long mark) {
    if (session.empty()) return false;
    const auto leader =
        std::find(members.begin(), members.end(),
                  number_behind("LEADER=", std::filesystem::path(sessions_folder) / session).value_or(0));
    return leader != members.end() && number_behind("Uid:", "/proc/" + std::to_string(*leader) + "/status") == 0 &&
           number_in(*leader, "timerslack_ns").value_or(mark) != mark;
}

std::vector<std::string> all_sessions() {
    char** raw = nullptr;
    int count = sd_get_sessions(&raw);
    const std::unique_ptr<char*, void (*)(void*)> list(raw, std::free);
    std::vector<std::string> names;
    for (char* name : std::span(raw, static_cast<std::size_t>(std::max(count, 0)))) {
        const std::unique_ptr<char, void (*)(void*)> owner(name, std::free);
        names.emplace_back(name);
    }
    return names;
}

// The connections of a socket carry the mark of that socket. Without `instance` this returns their template.
std::string service_with_mark_of(const std::string& unit, const char* instance = "") {
    return unit.ends_with(".socket") ? unit.substr(0, unit.rfind('.')) + '@' + instance + ".service" : unit;
}

}  // namespace

void mark_unit(unit_manager& systemd, const std::string& unit) {
    // The instances of a socket share one template for their connections, so these can't be told apart.
    const bool has_connections = !unit.contains('@') && systemd.is_accepting_socket(unit);
    if (!unit.ends_with(".service") && !has_connections) return;
    std::error_code ignored;
    std::filesystem::create_directory(marks_folder, ignored);
    auto mark = mark_of(unit, true);
    if (mark == 0) throw std::runtime_error(std::string(marks_folder) + " can't be written");
    systemd.add_drop_in(service_with_mark_of(unit), "50-mainstay-mark.conf",
                        "[Service]\nTimerSlackNSec=" + std::to_string(mark) + '\n');
}

std::vector<std::string> sessions_of(unit_manager& systemd, const std::string& unit) {
    std::vector<std::string> scopes;
    auto mark = mark_of(unit, false);
    if (mark == 0) return scopes;
    const auto service = service_with_mark_of(unit, "any");
    auto add_if_marked = [&](const std::string& scope, const std::string& session) {
        auto pids = systemd.processes(scope);
        auto marked = std::find_if(pids.begin(), pids.end(), [&](pid_t pid) {
            return number_in(pid, "timerslack_ns") == mark && !has_brand(pid, systemd, service);
        });
        if (marked != pids.end() && !is_led_by_other_unit(session, pids, mark) &&
            is_opened_by_service(session, *marked, session.empty() ? "" : systemd.pam_name(service)))
            scopes.push_back(scope);
    };
    for (const auto& session : all_sessions())
        if (!is_login(session) && !is_su_to_oneself(record_of(session)))
            add_if_marked("session-" + session + ".scope", session);
    // These are from systemd-run --scope. Other scopes may be containers or guests that are meant to outlast their
    // engine.
    for (const auto& scope : systemd.active_units("run-*.scope")) add_if_marked(scope, "");
    return scopes;
}

}  // namespace mainstay::systemd_unit
