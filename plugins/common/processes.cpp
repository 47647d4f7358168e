#include "common/processes.hpp"

#include <dirent.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <csignal>
#include <fstream>
#include <memory>
#include <sstream>
#include <thread>

#include "common/unique_fd.hpp"

namespace mainstay::kit {

namespace {

using namespace std::chrono_literals;

struct closer {
    void operator()(DIR* dir) const { ::closedir(dir); }
};
using directory_stream = std::unique_ptr<DIR, closer>;

std::string name_of(const std::string& process) {
    std::ifstream in(process + "/comm");
    std::string name;
    std::getline(in, name);
    // Any user can choose this name, and it is printed on root's terminal.
    std::erase_if(name, [](unsigned char c) { return c < ' ' || c > '~'; });
    return name;
}

// Any user can give a program such a name, so trust it only for root's processes. "(deleted)" follows after an upgrade.
bool is_ours(const std::string& process) {
    auto program = link_target(process + "/exe");
    program.erase(0, program.rfind('/') + 1);
    program.erase(std::min(program.find(' '), program.size()));
    return program == "mainstay-guard" || program == "mainstayd" || program == "mainstay-plugin-host";
}

// The time of its start, in the words of the kernel. Empty for a process that is gone.
std::string start_of(const std::string& process) {
    std::ifstream in(process + "/stat");
    std::string text;
    std::getline(in, text, '\0');
    // The name may contain any character. The field after it is number 3, and the start is number 22.
    std::istringstream fields(text.substr(text.rfind(')') + 1));
    std::string word;
    for (int field = 3; field <= 22; ++field)
        if (!(fields >> word)) return {};
    return word;
}

unique_fd handle_of(pid_t pid) { return unique_fd(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))); }

bool send(const unique_fd& handle, int signal) {
    return ::syscall(SYS_pidfd_send_signal, handle.get(), signal, nullptr, 0) == 0;
}

// A search takes seconds. A user can end a listed process meanwhile, and arrange that the guard gets its pid.
void signal_same_process(const process& item, int signal) {
    auto handle = handle_of(item.pid);
    if (handle && start_of("/proc/" + std::to_string(item.pid)) == item.start) (void)send(handle, signal);
}

}  // namespace

// True if the real user of the process ("/proc/4711") is root.
static bool is_of_root(const std::string& process) {
    std::ifstream in(process + "/status");
    for (std::string line; std::getline(in, line);)
        if (line.starts_with("Uid:")) return line.starts_with("Uid:\t0\t");
    return false;
}

std::vector<std::string> entries_of(const std::string& directory) {
    std::vector<std::string> names;
    directory_stream dir(::opendir(directory.c_str()));
    if (!dir) return names;
    while (const auto* entry = ::readdir(dir.get())) names.emplace_back(entry->d_name);
    return names;
}

std::string link_target(const std::string& path) {
    std::string target(4096, '\0');
    auto size = ::readlink(path.c_str(), target.data(), target.size());
    target.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return target;
}

std::vector<process> processes_that(const std::function<bool(const std::string&)>& holds) {
    std::vector<process> list;
    // A user can make each look at his processes slow.
    const auto users_until = std::chrono::steady_clock::now() + 5s;
    for (const auto& name : entries_of("/proc")) {
        bool number = std::all_of(name.begin(), name.end(), [](unsigned char c) { return std::isdigit(c) != 0; });
        if (!number) continue;
        auto pid = static_cast<pid_t>(std::stol(name));
        auto place = "/proc/" + name;
        if (pid == ::getpid() || pid == 1) continue;
        // Even the status of a user's process can be slow to read, but not the owner of its directory.
        struct stat info {};
        if (std::chrono::steady_clock::now() > users_until && ::stat(place.c_str(), &info) == 0 && info.st_uid != 0)
            continue;
        auto handle = handle_of(pid);
        bool of_root = is_of_root(place);
        if ((!of_root && std::chrono::steady_clock::now() > users_until) || !holds(place)) continue;
        process found{pid, name_of(place), of_root && is_ours(place), of_root, start_of(place)};
        // If it has ended, some of that may be of another process.
        if (send(handle, 0) || errno != ESRCH) list.push_back(std::move(found));
    }
    return list;
}

std::vector<process> restarts_by_hand(const std::vector<std::string>& call) {
    constexpr std::size_t name_bytes = 15;  // the kernel cuts the name of a process
    const auto name = call.front().substr(call.front().rfind('/') + 1, name_bytes);
    std::string words(1, '\0');
    for (const auto& word : call) words += word + '\0';
    const auto own_pids = link_target("/proc/self/ns/pid");  // a container has its own scripts
    return processes_that([&](const std::string& place) {
        struct stat info {};
        std::string text;
        if (::stat(place.c_str(), &info) != 0 || info.st_uid != 0 || info.st_gid != 0 ||
            !std::getline(std::ifstream(place + "/comm"), text) || text != name ||
            link_target(place + "/ns/pid") != own_pids)
            return false;
        std::getline(std::ifstream(place + "/cmdline"), text);
        for (const char* action : {"restart", "try-restart", "force-reload"})
            if (text.ends_with(words + action + '\0')) return true;
        return false;
    });
}

void end_processes(const std::function<std::vector<process>()>& find, std::chrono::milliseconds patience) {
    for (int signal : {SIGTERM, SIGKILL}) {
        for (const auto& item : find())
            if (!item.ours) signal_same_process(item, signal);
        const auto deadline = std::chrono::steady_clock::now() + patience;
        while (!find().empty()) {
            if (std::chrono::steady_clock::now() >= deadline) break;
            std::this_thread::sleep_for(20ms);
        }
    }
}

std::string list_of(const std::vector<process>& list) {
    constexpr std::size_t shown_max = 5;
    std::string text;
    for (std::size_t i = 0; i < std::min(list.size(), shown_max); ++i)
        text += (text.empty() ? "" : ", ") + list[i].name + " (pid " + std::to_string(list[i].pid) + ")";
    if (list.size() > shown_max) text += " and " + std::to_string(list.size() - shown_max) + " more";
    return text;
}

}  // namespace mainstay::kit
