#include "unit_server.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>
#include <thread>

#include "common/processes.hpp"
#include "common/unique_fd.hpp"
#include "guard/writers.hpp"
#include "unit_notes.hpp"

namespace mainstay::systemd_unit {

namespace {

// In seconds since 1970; nothing for a process that is gone.
std::optional<std::time_t> start_of(pid_t pid) {
    std::string line;
    std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/stat"), line, '\0');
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

// A kernel before 5.8 tells only the device.
bool is_on_mount_of(int file, const char* directory) {
    struct statx one{};
    struct statx other{};
    return ::statx(file, "", AT_EMPTY_PATH, STATX_MNT_ID, &one) == 0 &&
           ::statx(AT_FDCWD, directory, 0, STATX_MNT_ID, &other) == 0 && one.stx_mnt_id == other.stx_mnt_id &&
           one.stx_dev_major == other.stx_dev_major && one.stx_dev_minor == other.stx_dev_minor;
}

struct named_process {
    pid_t pid = 0;
    bool is_sure = false;             // if not, another node may have written the file
    bool could_have_written = false;  // by its user and its age
};

named_process named_in_pid_file(const unit_state& now) {
    constexpr std::time_t start_max_s = 60;
    constexpr std::time_t rounding_s = 2;
    // The server's user could point the path at a device, and opening a device can have effects. So check the type
    // first.
    const kit::unique_fd place(::open(now.pid_file.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat info{};
    if (!place || ::fstat(place.get(), &info) != 0 || !S_ISREG(info.st_mode)) return {};
    const auto again = "/proc/self/fd/" + std::to_string(place.get());
    const kit::unique_fd file(::open(again.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    std::array<char, 16> text{};
    if (!file || ::read(file.get(), text.data(), text.size()) <= 0) return {};
    pid_t pid = 0;
    std::from_chars(text.data(), text.data() + text.size(), pid);
    // The server's user can write any pid into the file. Below a directory such as /tmp, any user can.
    if (guard::anybody_may_create(now.pid_file) && !guard::other_writer(now.pid_file).empty()) return {};
    struct stat process{};
    bool is_his = ::stat(("/proc/" + std::to_string(pid)).c_str(), &process) == 0 && process.st_uid == info.st_uid;
    // A process that is younger than the file has only reused the pid.
    auto start = pid > 1 && (info.st_uid == 0 || is_his) ? start_of(pid) : std::nullopt;
    if (!start || *start > info.st_mtime + rounding_s) return {};
    auto lies_on = [&place](const char* directory) { return is_on_mount_of(place.get(), directory); };
    // A database works in the directory of its pid file.
    std::error_code gone;
    const bool works_there = is_his && std::filesystem::read_symlink("/proc/" + std::to_string(pid) + "/cwd", gone) ==
                                           std::filesystem::path(now.pid_file).parent_path();
    return {pid, lies_on("/run") || lies_on("/") || lies_on("/var") || (works_there && info.st_uid != 0),
            is_his && info.st_mtime <= *start + start_max_s};
}

constexpr unit_note server_note("server");
constexpr unit_note ports_note("server-ports");

std::string start_of_file(const std::filesystem::path& path) {
    std::array<char, 4096> text{};
    std::ifstream in(path);
    in.read(text.data(), text.size());
    return {text.data(), static_cast<std::size_t>(in.gcount())};
}

std::string user_of(const std::filesystem::path& process) {
    struct stat info{};
    return ::stat(process.c_str(), &info) == 0 ? std::to_string(info.st_uid) + '\n' : "none";
}

// Its user, its container, its program and one more of its links. Empty for a process that is gone.
std::string program_with(const std::filesystem::path& process, const char* other_link) {
    auto text = user_of(process);
    std::error_code gone;
    for (const char* link : {"ns/pid", "exe", other_link})
        text += std::filesystem::read_symlink(process / link, gone).string() + '\n';
    constexpr std::string_view upgraded = " (deleted)";
    if (auto at = text.find(upgraded); at != std::string::npos) text.erase(at, upgraded.size());
    return gone ? "" : text;
}

// Empty for a process in /, where most daemons are alike.
std::string place_of(const std::filesystem::path& process) {
    auto text = program_with(process, "cwd");
    return text.ends_with("\n/\n") ? "" : text;
}

// The TCP addresses on which it listens, as /proc writes them. A server opens those before its connections.
std::set<std::string> ports_of(const std::filesystem::path& process) {
    constexpr int files_max = 256;
    constexpr int listeners_max = 5000;
    std::set<std::string> files;
    std::error_code none;
    for (int number = 0; number < files_max; ++number)
        files.insert(std::filesystem::read_symlink(process / "fd" / std::to_string(number), none));
    std::set<std::string> ports;
    for (const char* table : {"net/tcp", "net/tcp6"}) {
        std::ifstream in(process / table);
        std::string line;
        std::getline(in, line);
        for (int count = 0; count < listeners_max && std::getline(in, line); ++count) {
            enum : std::uint8_t { address = 1, state = 3, inode = 9 };
            std::array<std::string, inode + 1> field;
            std::istringstream words(line);
            for (auto& word : field) words >> word;
            if (field[state] != "0A") break;  // the listeners come first
            if (files.contains("socket:[" + field[inode] + ']')) ports.insert(field[address]);
        }
    }
    return ports;
}

// Anybody can run a program such as su with the same user, place and words.
bool is_set_user_id(const std::filesystem::path& process) {
    struct stat info{};
    return ::stat((process / "exe").c_str(), &info) == 0 && (info.st_mode & S_ISUID) != 0;
}

// The command line is read last, because its owner can make that slow.
bool has_same_line(const std::string& known, const std::filesystem::path& process) {
    const auto place = known.starts_with(user_of(process)) ? place_of(process) : "";
    return !place.empty() && known.starts_with(place) && !is_set_user_id(process) &&
           known == place + start_of_file(process / "cmdline");
}

bool has_same_port(const std::string& known, const std::filesystem::path& process) {
    const auto program = known.starts_with(user_of(process)) ? program_with(process, "ns/net") : "";
    if (program.empty() || !known.starts_with(program)) return false;
    const auto ports = ports_of(process);
    return std::any_of(ports.begin(), ports.end(),
                       [&known](const auto& port) { return known.contains('\n' + port + '\n'); });
}

std::string unit_of(const std::filesystem::path& process) {
    const auto group = start_of_file(process / "cgroup");
    const auto end = group.find(".service");
    if (end == std::string::npos) return {};
    const auto begin = group.rfind('/', end) + 1;
    return group.substr(begin, end - begin) + ".service";
}

// A node that has crashed leaves its pid file on the package's disk. Here any process may have that number.
bool is_its_server(const named_process& named) {
    if (named.is_sure) return true;
    const std::filesystem::path process("/proc/" + std::to_string(named.pid));
    return named.could_have_written && !program_with(process, "cwd").empty() && !is_set_user_id(process) &&
           unit_of(process).empty();
}

pid_t like_former_server(unit_manager& systemd, const std::string& unit) {
    const auto line = start_of_file(server_note.file(unit));
    const auto ports = start_of_file(ports_note.file(unit));
    if (line.empty() && ports.empty()) return 0;
    std::error_code wrong;
    for (std::filesystem::directory_iterator at("/proc", wrong), end; !wrong && at != end; at.increment(wrong)) {
        const auto& process = at->path();
        const bool by_line = has_same_line(line, process);
        if (!by_line && !has_same_port(ports, process)) continue;
        // The servers of two units may differ in their environment only. Two packages may use a port in turn.
        if (const auto owner = unit_of(process); !owner.empty()) {
            if (!systemd.look_at(owner).pid_file.empty()) continue;
            if (!by_line && (owner == "mainstay.service" || unit_manager::is_of_cluster(owner))) continue;
        }
        return static_cast<pid_t>(std::strtol(process.filename().c_str(), nullptr, 10));
    }
    return 0;
}

}  // namespace

void remember_server(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    const auto pid = named_in_pid_file(now).pid;
    if (pid == 0) return;
    auto note = [&](const std::string& file, const std::string& text) {
        if (text == start_of_file(file)) return;
        const auto own = systemd.processes(unit);
        if (std::count(own.begin(), own.end(), pid) == 0) return;
        std::ofstream(file) << text;
    };
    const std::filesystem::path process("/proc/" + std::to_string(pid));
    if (const auto place = place_of(process); !place.empty())
        note(server_note.file(unit), place + start_of_file(process / "cmdline"));
    const auto program = program_with(process, "ns/net");
    std::string ports;
    for (const auto& port : ports_of(process)) ports += port + '\n';
    if (!ports.empty()) note(ports_note.file(unit), program + ports);
}

pid_t server_outside(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    if (const auto named = named_in_pid_file(now); is_its_server(named)) return named.pid;
    return now.pid_file.empty() ? 0 : like_former_server(systemd, unit);
}

void wait_for_server_outside(unit_manager& systemd, const std::string& unit, const unit_state& now) {
    using namespace std::chrono_literals;
    if (now.pid_file.empty() || (now.result != "success" && now.result != "exit-code")) return;
    const auto end = std::chrono::steady_clock::now() + 3s;
    while (server_outside(systemd, unit, now) == 0 && std::chrono::steady_clock::now() < end)
        std::this_thread::sleep_for(100ms);
}

void finish_restart_by_hand(unit_manager& systemd, const std::string& unit) {
    using namespace std::chrono_literals;
    if (!unit.ends_with(".service")) return;
    for (const auto& command : systemd.commands(unit, "ExecStart")) {
        const auto& words = command.words;
        if (words.size() < 2 || words.back() != "start") continue;
        auto calls = [&words] { return kit::restarts_by_hand({words.begin(), words.end() - 1}); };
        const auto end = std::chrono::steady_clock::now() + 15s;
        while (!calls().empty() && std::chrono::steady_clock::now() < end) std::this_thread::sleep_for(200ms);
        kit::end_with_descendants(calls(), 2s);
    }
}

}  // namespace mainstay::systemd_unit
