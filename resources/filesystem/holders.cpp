#include "holders.hpp"

#include <sys/stat.h>

#include <fstream>

namespace mainstay::filesystem {

namespace {

using clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds maps_patience{500};  // with long paths, that list can have gigabytes

bool below(const std::string& path, const std::string& directory) {
    if (path.compare(0, directory.size(), directory) != 0) return false;
    return path.size() == directory.size() || path[directory.size()] == '/';
}

bool maps_below(const std::string& process, const std::string& directory, clock::time_point until) {
    std::ifstream in(process + "/maps");
    for (std::string line; clock::now() < until && std::getline(in, line);) {
        auto path = line.find('/');
        if (path != std::string::npos && below(line.substr(path), directory)) return true;
    }
    return false;
}

// A container's paths are its own, even when they read like ours.
bool lives_elsewhere(const std::string& process) {
    if (kit::link_target(process + "/ns/mnt") == kit::link_target("/proc/self/ns/mnt")) return false;
    struct stat theirs {};
    struct stat ours {};
    if (::stat((process + "/root").c_str(), &theirs) != 0 || ::stat("/", &ours) != 0) return false;
    return theirs.st_dev != ours.st_dev || theirs.st_ino != ours.st_ino;
}

bool holds(const std::string& process, const std::string& directory) {
    if (lives_elsewhere(process)) return false;
    for (const char* link : {"/cwd", "/root", "/exe"})
        if (below(kit::link_target(process + link), directory)) return true;
    // A thread may have a working directory of its own.
    const auto threads = process + "/task/";
    for (const auto& id : kit::entries_of(threads))
        if (below(kit::link_target(std::string(threads).append(id).append("/cwd")), directory)) return true;
    const auto folder = process + "/fd/";
    for (const auto& fd : kit::entries_of(folder))
        if (below(kit::link_target(std::string(folder).append(fd)), directory)) return true;
    return maps_below(process, directory, clock::now() + maps_patience);
}

}  // namespace

std::vector<kit::process> holders_of(const std::string& directory) {
    return kit::processes_that([&](const std::string& process) { return holds(process, directory); });
}

std::vector<kit::process> hidden_by_mount(const std::string& directory) {
    constexpr std::size_t dots = 2;
    return kit::entries_of(directory).size() == dots ? std::vector<kit::process>() : holders_of(directory);
}

}  // namespace mainstay::filesystem
