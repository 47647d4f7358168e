#include "holders.hpp"

#include <linux/kcmp.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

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

bool has_open_below(const std::string& thread, const std::string& directory) {
    const auto folder = thread + "/fd/";
    for (const auto& fd : kit::entries_of(folder))
        if (below(kit::link_target(std::string(folder).append(fd)), directory)) return true;
    return false;
}

// False also if the kernel can't compare them.
bool have_other_files(long one, long other) { return ::syscall(SYS_kcmp, one, other, KCMP_FILES, 0, 0) > 0; }

// The first thread may have ended, and then shows nothing. Each thread may have directories and files of its own.
bool holds(const std::string& process, const std::string& directory) {
    const auto threads = process + "/task/";
    const auto until = clock::now() + 2 * maps_patience;
    long first = 0;
    for (const auto& id : kit::entries_of(threads)) {
        const auto thread = threads + id;
        if (id.starts_with('.') || (first == 0 && kit::link_target(thread + "/ns/mnt").empty())) continue;
        if (first == 0 && lives_elsewhere(thread)) return false;
        for (const char* link : {"/cwd", "/root", "/exe"})
            if (below(kit::link_target(thread + link), directory)) return true;
        if (first == 0) {
            first = std::stol(id);
            if (has_open_below(thread, directory) || maps_below(thread, directory, clock::now() + maps_patience))
                return true;
        } else if (clock::now() < until && have_other_files(first, std::stol(id)) &&
                   has_open_below(thread, directory)) {
            return true;
        }
    }
    return false;
}

}  // namespace

bool lives_elsewhere(const std::string& process) {
    if (kit::link_target(process + "/ns/mnt") == kit::link_target("/proc/self/ns/mnt")) return false;
    struct stat theirs{};
    struct stat ours{};
    if (::stat((process + "/root").c_str(), &theirs) != 0 || ::stat("/", &ours) != 0) return false;
    return theirs.st_dev != ours.st_dev || theirs.st_ino != ours.st_ino;
}

std::vector<kit::process> holders_of(const std::string& directory) {
    return kit::processes_that([&](const std::string& process) { return holds(process, directory); });
}

std::vector<kit::process> hidden_by_mount(const std::string& directory) {
    constexpr std::size_t dots = 2;
    return kit::entries_of(directory).size() == dots ? std::vector<kit::process>() : holders_of(directory);
}

}  // namespace mainstay::filesystem
