#include "guard/package_groups.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include "machine/mount_line.hpp"

namespace mainstay::guard {

namespace {

constexpr std::string_view group_prefix = "mainstay-";  // the guard's identity follows, a dash, and the package

std::string whole_file(const std::string& path) {
    std::ifstream in(path);
    return {std::istreambuf_iterator<char>(in), {}};
}

}  // namespace

std::string own_group(const std::string& cgroup, const std::string& mounts) {
    std::string place;
    std::istringstream groups(cgroup);
    for (std::string line; std::getline(groups, line);)
        if (line.starts_with("0::/")) place = line.substr(3);
    std::istringstream lines(mounts);
    for (std::string line; !place.empty() && std::getline(lines, line);) {
        const auto fields = machine::fields_of_mount(line);  // device, directory, type
        if (fields.size() > 2 && fields[2] == "cgroup2") return fields[1] + (place == "/" ? "" : place);
    }
    return {};
}

std::string package_of_group(const std::string& name) {
    if (!name.starts_with(group_prefix)) return {};
    const auto end = name.find_first_not_of("0123456789.", group_prefix.size());
    return end != std::string::npos && name[end] == '-' ? name.substr(end + 1) : "";
}

void package_groups::open(const std::string& guard) {
    auto own = own_group(whole_file("/proc/self/cgroup"), whole_file("/proc/self/mounts"));
    bool usable = !own.empty() && ::access((own + "/cgroup.procs").c_str(), W_OK) == 0;
    prefix_ = usable ? own + '/' + std::string(group_prefix) + guard + '-' : "";
    packages_.clear();
    std::error_code wrong;
    // A guard that takes over detached packages goes on with their groups.
    for (std::filesystem::directory_iterator at(own, wrong), end; usable && !wrong && at != end; at.increment(wrong))
        if (auto path = at->path().string(); path.starts_with(prefix_)) packages_.insert(path.substr(prefix_.size()));
}

std::string package_groups::path_of(const std::string& package) const {
    auto name = package;
    std::replace(name.begin(), name.end(), '/', '_');
    return prefix_ + name;
}

std::string package_groups::join(const std::string& package) {
    if (prefix_.empty() || package.empty()) return {};
    auto path = path_of(package);
    if (::mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) return {};
    packages_.insert(package);
    return path + "/cgroup.procs";
}

std::set<pid_t> package_groups::members(const std::string& package) const {
    std::set<pid_t> out;
    if (prefix_.empty()) return out;
    std::istringstream numbers(whole_file(path_of(package) + "/cgroup.procs"));
    // 0 is one that lives in a process namespace not ours.
    for (pid_t pid = 0; numbers >> pid;)
        if (pid > 0) out.insert(pid);
    return out;
}

std::set<pid_t> package_groups::members() const {
    std::set<pid_t> out;
    for (const auto& package : packages_) out.merge(members(package));
    return out;
}

bool package_groups::is_populated(const std::string& package) const {
    return !prefix_.empty() && whole_file(path_of(package) + "/cgroup.events").contains("populated 1");
}

void package_groups::kill(const std::string& package) const {
    if (!prefix_.empty()) std::ofstream(path_of(package) + "/cgroup.kill") << '1';
}

bool package_groups::kill_all() const {
    bool any = false;
    for (const auto& package : packages_) {
        any = any || is_populated(package);
        kill(package);
    }
    return any;
}

void package_groups::tidy(const std::set<std::string>& kept) {
    std::erase_if(packages_, [&](const auto& package) {
        return !kept.contains(package) && (::rmdir(path_of(package).c_str()) == 0 || errno == ENOENT);
    });
}

}  // namespace mainstay::guard
