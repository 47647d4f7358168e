#include "common/processes.hpp"

#include <dirent.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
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

enum stat_field : std::uint8_t { state_field = 3, parent_field = 4, start_field = 22 };

// Empty for a process that is gone.
std::string field_of(const std::string& process, stat_field number) {
    std::ifstream in(process + "/stat");
    std::string text;
    std::getline(in, text, '\0');
    // The name may contain any character. The state follows it.
    std::istringstream fields(text.substr(text.rfind(')') + 1));
    std::string word;
    for (int field = state_field; field <= number; ++field)
        if (!(fields >> word)) return {};
    return word;
}

// The time of its start, in the words of the kernel.
std::string start_of(const std::string& process) { return field_of(process, start_field); }

// A script has the name of its interpreter after `#!/usr/bin/env bash`, or `sh SCRIPT`.
bool is_interpreter(const std::string& name) {
    const std::set<std::string> names{"sh", "bash", "dash", "ksh", "zsh", "perl", "ruby"};
    return names.contains(name) || name.starts_with("python");
}

bool is_restart(const std::string& process, const std::vector<std::string>& call) {
    std::vector<std::string> words;
    std::ifstream in(process + "/cmdline");
    for (std::string word; std::getline(in, word, '\0');) words.push_back(word);
    const std::set<std::string> actions{"restart", "try-restart", "force-reload"};
    if (words.size() <= call.size() || !actions.contains(words.back())) return false;
    const auto script = words.end() - 1 - std::ssize(call);
    // In `sh remote.sh HOST SCRIPT restart` it is only an argument.
    auto is_option = [](const std::string& word) { return word.starts_with('-'); };
    if (script != words.begin() && is_interpreter(name_of(process)) &&
        !std::all_of(words.begin() + 1, script, is_option))
        return false;
    if (!std::equal(call.begin() + 1, call.end(), script + 1)) return false;
    const std::filesystem::path directory(link_target(process + "/cwd"));
    return *script == call.front() || (directory / *script).lexically_normal() == call.front();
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
        struct stat info{};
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
    const auto own_pids = link_target("/proc/self/ns/pid");  // a container has its own scripts
    return processes_that([&](const std::string& place) {
        struct stat info{};
        if (::stat(place.c_str(), &info) != 0 || info.st_uid != 0 || info.st_gid != 0) return false;
        const auto program = name_of(place);
        return (program == name || is_interpreter(program)) && link_target(place + "/ns/pid") == own_pids &&
               is_restart(place, call);
    });
}

void end_with_descendants(const std::vector<process>& roots, std::chrono::milliseconds patience) {
    if (roots.empty()) return;
    // A child loses its parent when that ends, so each process that was found is remembered.
    std::set<std::pair<std::string, std::string>> tree;
    for (const auto& item : roots) tree.emplace("/proc/" + std::to_string(item.pid), item.start);
    auto is_known = [&tree](const std::string& place) { return tree.contains({place, start_of(place)}); };
    auto belongs = [&](const std::string& place) {
        if (auto start = start_of(place); !start.empty() && is_known("/proc/" + field_of(place, parent_field)))
            tree.emplace(place, std::move(start));
        return is_known(place) && field_of(place, state_field) != "Z";
    };
    (void)processes_that(belongs);  // a second round finds a child that has a lower pid than its parent
    end_processes([&belongs] { return processes_that(belongs); }, patience);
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
