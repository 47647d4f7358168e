#include "unit_family.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <sstream>
#include <thread>

#include "base/unit_name.hpp"
#include "common/unique_fd.hpp"
#include "guard/writers.hpp"
#include "unit_sessions.hpp"
#include "units/parts.hpp"

namespace mainstay::systemd_unit {

namespace {

void collect(unit_manager& systemd, const std::string& unit, std::set<std::string>& seen,
             std::vector<std::string>& out) {
    if (!seen.insert(unit).second) return;
    for (const auto& other :
         systemd.related(unit, {"TriggeredBy", "Triggers", "ConsistsOf", "BoundBy", "PropagatesStopTo"}))
        collect(systemd, other, seen, out);
    if (unit.ends_with(".socket"))
        for (const auto& other : systemd.connections_of(unit)) collect(systemd, other, seen, out);
    // A target such as local-fs.target would lead to the whole machine.
    for (const auto& other : systemd.related(unit, {"RequiredBy", "RequisiteOf"}))
        if (!other.ends_with(".target")) collect(systemd, other, seen, out);
    out.push_back(unit);
}

// Moves `unit` from `left` to `out`, behind all units of `left` that are ordered after it.
void put_in_order(unit_manager& systemd, const std::string& unit, std::set<std::string>& left,
                  std::vector<std::string>& out) {
    if (left.erase(unit) == 0) return;
    for (const auto& later : systemd.related(unit, {"Before"})) put_in_order(systemd, later, left, out);
    out.push_back(unit);
}

// In seconds since 1970; nothing for a process that is gone.
std::optional<std::time_t> start_of(pid_t pid) {
    std::string line;
    std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/stat"), line);
    // The process name may contain any character. The state is field 3, the start time field 22.
    std::istringstream fields(line.substr(line.rfind(')') + 1));
    std::string word;
    if (!(fields >> word) || word == "Z") return std::nullopt;
    for (int field = 4; field < 22; ++field) fields >> word;
    long ticks = 0;
    timespec up{};
    if (!(fields >> ticks) || ::clock_gettime(CLOCK_BOOTTIME, &up) != 0) return std::nullopt;
    return std::time(nullptr) - up.tv_sec + ticks / ::sysconf(_SC_CLK_TCK);
}

units::relations_source relations_from(unit_manager& systemd) {
    return [&systemd](const auto& unit, auto lists) { return systemd.related(unit, lists); };
}

// Its own resource stops such a unit.
bool is_unit_of_a_package(const std::string& unit) {
    return ::access((unit_permits + ('/' + unit)).c_str(), F_OK) == 0;
}

std::string family_file(const std::string& unit) { return "/run/systemd/system/" + unit + ".d/mainstay-family"; }

}  // namespace

std::vector<std::string> remembered_family(const std::string& unit) {
    std::ifstream in(family_file(unit));
    std::vector<std::string> names{std::istream_iterator<std::string>(in), {}};
    std::erase_if(names, is_unit_of_a_package);
    return names;
}

void remember_family(unit_manager& systemd, const std::string& unit) {
    auto family = units::family_among(relations_from(systemd), unit);
    family.erase(family.begin());
    std::erase_if(family, is_unit_of_a_package);
    const auto former = remembered_family(unit);
    for (const auto& name : former)
        if (!units::has_word(family, name) && (!systemd.is_down_for_good(name) || systemd.is_populated(name)))
            family.push_back(name);
    if (family == former) return;
    // On a full /run the former list stays.
    const auto next = family_file(unit) + ".new";
    (void)::mkdir(next.substr(0, next.rfind('/')).c_str(), 0755);
    std::ofstream out(next);
    for (const auto& name : family) out << name << '\n';
    out.close();
    if (out) (void)std::rename(next.c_str(), family_file(unit).c_str());
}

void forget_family(const std::string& unit) { (void)std::remove(family_file(unit).c_str()); }

bool is_trigger(const std::string& unit) {
    return unit.ends_with(".socket") || unit.ends_with(".timer") || unit.ends_with(".path");
}

std::vector<std::string> units_to_stop(unit_manager& systemd, const std::string& unit) {
    std::set<std::string> seen{"mainstay.service"};
    std::vector<std::string> all;
    collect(systemd, unit, seen, all);
    for (const auto& name : remembered_family(unit)) collect(systemd, name, seen, all);
    std::vector<std::string> out;
    std::set<std::string> left;
    for (const auto& name : all) {
        is_trigger(name) ? out.push_back(name) : void(left.insert(name));
    }
    for (const auto& name : all) put_in_order(systemd, name, left, out);
    return out;
}

std::string idle_unit_behind(unit_manager& systemd, const std::string& unit) {
    std::set<std::string> seen{unit, "sysinit.target", "basic.target"};
    for (std::vector<std::string> left{unit}; !left.empty();) {
        auto name = std::move(left.back());
        left.pop_back();
        if (unit_manager::is_of_cluster(name) && systemd.is_down_for_good(name)) {
            // A part belongs on the node where its parent unit is active.
            auto wholes = systemd.related(name, {"PartOf", "BindsTo"});
            auto has_it = [&](const std::string& whole) {
                auto parts = parts_of(systemd, whole);
                return !systemd.is_down_for_good(whole) && std::count(parts.begin(), parts.end(), name) > 0;
            };
            if (std::none_of(wholes.begin(), wholes.end(), has_it)) return name;
        }
        for (auto& other : systemd.related(name, {"Wants", "Requires", "BindsTo"}))
            if (seen.insert(other).second) left.push_back(std::move(other));
    }
    return {};
}

pid_t server_outside(const unit_state& now) {
    constexpr std::time_t rounding_s = 2;
    // The server's user could point the path at a device, and opening a device can have effects. So check the type
    // first.
    const kit::unique_fd place(::open(now.pid_file.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat info {};
    if (!place || ::fstat(place.get(), &info) != 0 || !S_ISREG(info.st_mode)) return 0;
    const auto again = "/proc/self/fd/" + std::to_string(place.get());
    const kit::unique_fd file(::open(again.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    std::array<char, 16> text{};
    if (!file || ::read(file.get(), text.data(), text.size()) <= 0) return 0;
    pid_t pid = 0;
    std::from_chars(text.data(), text.data() + text.size(), pid);
    // The server's user can write any pid into the file. Below a directory such as /tmp, any user can.
    if (guard::anybody_may_create(now.pid_file) && !guard::other_writer(now.pid_file).empty()) return 0;
    struct stat process {};
    bool is_his = ::stat(("/proc/" + std::to_string(pid)).c_str(), &process) == 0 && process.st_uid == info.st_uid;
    // A process that is younger than the file has only reused the pid.
    auto start = pid > 1 && (info.st_uid == 0 || is_his) ? start_of(pid) : std::nullopt;
    return start && *start <= info.st_mtime + rounding_s ? pid : 0;
}

std::vector<std::string> parts_of(unit_manager& systemd, const std::string& unit) {
    return units::parts_among(relations_from(systemd), unit);
}

// systemd makes the link when the unit starts, and keeps it while the unit is active.
bool ran_before_its_package(const std::string& unit) {
    struct stat link {};
    struct stat permit {};
    return unit.ends_with(".service") && ::lstat(("/run/systemd/units/invocation:" + unit).c_str(), &link) == 0 &&
           ::stat((unit_permits + ('/' + unit)).c_str(), &permit) == 0 &&
           std::pair(link.st_mtim.tv_sec, link.st_mtim.tv_nsec) <
               std::pair(permit.st_mtim.tv_sec, permit.st_mtim.tv_nsec);
}

bool has_processes(unit_manager& systemd, const std::string& unit) {
    return systemd.is_populated(unit) || !sessions_of(systemd, unit).empty();
}

bool end_leftovers(unit_manager& systemd, const std::string& unit) {
    using namespace std::chrono_literals;
    auto all = sessions_of(systemd, unit);
    all.push_back(unit);
    auto is_empty = [&] {
        return std::none_of(all.begin(), all.end(), [&](const auto& each) { return systemd.is_populated(each); });
    };
    for (int signal : {SIGTERM, SIGKILL}) {
        if (is_empty()) return true;
        for (const auto& each : all) systemd.kill(each, signal);
        auto end = std::chrono::steady_clock::now() + 5s;
        while (!is_empty() && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(20ms);
    }
    return is_empty();
}

}  // namespace mainstay::systemd_unit
