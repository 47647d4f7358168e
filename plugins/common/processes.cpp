#include "common/processes.hpp"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <csignal>
#include <fstream>
#include <memory>
#include <thread>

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

}  // namespace

bool is_of_root(const std::string& process) {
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
        bool of_root = is_of_root(place);
        if ((!of_root && std::chrono::steady_clock::now() > users_until) || !holds(place)) continue;
        list.push_back({pid, name_of(place), of_root && is_ours(place), of_root});
    }
    return list;
}

void end_processes(const std::function<std::vector<process>()>& find, std::chrono::milliseconds patience) {
    for (int signal : {SIGTERM, SIGKILL}) {
        for (const auto& item : find())
            if (!item.ours) ::kill(item.pid, signal);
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
