#include "guard/strangers.hpp"

#include "guard/timely_reader.hpp"

namespace mainstay::guard {

std::string_view unified_group(std::string_view cgroups) {
    auto at = cgroups.starts_with("0::") ? 0 : cgroups.find("\n0::");
    return at == std::string_view::npos ? "" : cgroups.substr(at, cgroups.find('\n', at + 1) - at);
}

bool is_of_somebody_else(std::string_view group, std::string_view own, bool other_login) {
    if (own.empty() || group == own || group.starts_with(std::string(own) + (own.ends_with('/') ? "" : "/")))
        return false;
    // Below a unit, its user may choose the names of the groups. So only the first unit in the path counts.
    for (auto rest = group; rest.contains('/');) {
        rest.remove_prefix(rest.find('/') + 1);
        auto name = rest.substr(0, rest.find('/'));
        if (name.ends_with(".slice")) continue;
        bool is_scope = name.ends_with(".scope");
        if (name == "mainstay.service" || (name.starts_with("mainstay-") && !is_scope && !name.ends_with(".service")))
            return false;
        if (name.ends_with(".service")) return true;
        if (!is_scope) continue;
        // Only root makes groups below a session. A guard that was started by hand has its packages there.
        if (name.starts_with("session-") && rest.substr(name.size()).starts_with("/mainstay-")) return false;
        return other_login || name != rest || !(name.starts_with("session-c") || name.starts_with("run-"));
    }
    return true;
}

namespace {

// logind numbers its sessions "3" or "c3".
bool is_number_of_a_session(std::string_view id) {
    if (id.starts_with('c')) id.remove_prefix(1);
    return !id.empty() && id.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

bool is_filled_by_root(std::string_view group) {
    for (auto rest = group; rest.contains('/');) {
        rest.remove_prefix(rest.find('/') + 1);
        const auto name = rest.substr(0, rest.find('/'));
        if (name.ends_with(".service")) return false;
        if (name.ends_with(".scope")) return !is_number_of_a_session(session_of(name));
    }
    return !group.empty();
}

bool is_scope_of_a_user(std::string_view group) { return group.contains("/user@") && group.ends_with(".scope"); }

std::string session_of(std::string_view group) {
    constexpr std::string_view begin = "session-";
    constexpr std::string_view end = ".scope";
    const auto name = group.substr(group.rfind('/') + 1);
    if (!name.starts_with(begin) || !name.ends_with(end)) return {};
    return std::string(name.substr(begin.size(), name.size() - begin.size() - end.size()));
}

// Returns the end of the part of its group's path that only root chooses. Empty if the process may be ours.
std::string slow_strangers::home_of(const std::string& process) const {
    constexpr std::size_t bytes_max = 4096;
    auto read = [](const std::string& path) { return timely_reader::read_whole(path, bytes_max).text; };
    const std::string group(unified_group(read(process + "/cgroup")));
    bool other_login = read(process + "/loginuid") != read(guard_ + "/loginuid");
    if (!is_of_somebody_else(group, unified_group(read(guard_ + "/cgroup")), other_login)) return {};
    for (std::string_view rest = group; rest.contains('/');) {
        rest.remove_prefix(rest.find('/') + 1);
        auto name = rest.substr(0, rest.find('/'));
        if (name.starts_with("user-") || name.ends_with(".service") || name.ends_with(".scope"))
            return std::string(name);
    }
    return {};
}

void slow_strangers::count(const std::string& process) {
    auto home = home_of(process);
    const std::lock_guard lock(mutex_);
    if (!home.empty()) ++counts_[home];
}

bool slow_strangers::leaves_out(const std::string& process) {
    constexpr int slow_max = 4;
    if (const std::lock_guard lock(mutex_); counts_.empty()) return false;
    auto home = home_of(process);
    const std::lock_guard lock(mutex_);
    auto found = counts_.find(home);
    return found != counts_.end() && found->second >= slow_max;
}

}  // namespace mainstay::guard
