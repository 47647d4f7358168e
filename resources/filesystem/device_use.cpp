#include "device_use.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <set>
#include <stdexcept>

#include "common/processes.hpp"
#include "common/text.hpp"
#include "common/unique_fd.hpp"
#include "holders.hpp"
#include "mounts.hpp"

namespace mainstay::filesystem {

namespace {

bool same_device(const std::string& one, const std::string& other) {
    struct stat a{};
    struct stat b{};
    return one == other || (::stat(one.c_str(), &a) == 0 && ::stat(other.c_str(), &b) == 0 && S_ISBLK(a.st_mode) &&
                            S_ISBLK(b.st_mode) && a.st_rdev == b.st_rdev);
}

std::string places_in(const std::string& mountinfo, const std::string& device) {
    std::string names;
    try {
        // A user may call the source of a FUSE mount anything.
        for (const auto& item : mounts_in(mountinfo))
            if (item.source.starts_with("/dev/") && item.type != "fuse" && !item.type.starts_with("fuse.") &&
                same_device(item.source, device))
                names += (names.empty() ? "" : " ") + item.directory;
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch)
        // That process has ended.
    }
    return names;
}

bool has_copy(const std::string& process, const mount_entry& mount) {
    try {
        const auto all = mounts_in(process + "/mountinfo");
        return std::any_of(all.begin(), all.end(), [&mount](const auto& item) {
            return item.directory == mount.directory && item.device == mount.device && item.root == mount.root;
        });
    } catch (const std::exception&) {
        return false;  // that process has ended
    }
}

std::vector<kit::process> in_namespaces_of_users(const std::function<bool(const std::string&)>& holds) {
    auto list = kit::processes_that([&holds](const std::string& process) {
        return kit::link_target(process + "/ns/user") != kit::link_target("/proc/self/ns/user") && holds(process);
    });
    std::erase_if(list, [](const auto& item) { return item.of_root; });
    return list;
}

// The line of cgroup v2, or empty.
std::string control_group_of(const std::string& process) {
    std::ifstream in("/proc/" + process + "/cgroup");
    for (std::string line; std::getline(in, line);)
        if (line.starts_with("0::")) return line;
    return {};
}

// The groups of packages lie below that of the plugin hosts.
bool is_of_a_package(const kit::process& item) {
    return control_group_of(std::to_string(item.pid)).starts_with(control_group_of("self") + "/mainstay-");
}

}  // namespace

std::string block_device_of(const std::string& source) {
    auto path = device_path(source);
    struct stat info{};
    if (!path.starts_with('/') || ::stat(path.c_str(), &info) != 0) return {};
    if (S_ISBLK(info.st_mode)) return path;
    if (!S_ISREG(info.st_mode)) return {};
    for (const auto& name : kit::entries_of("/sys/block")) {
        struct stat image{};
        auto file = name.starts_with("loop") ? backing_file(name) : std::string();
        if (!file.empty() && ::stat(file.c_str(), &image) == 0 && image.st_dev == info.st_dev &&
            image.st_ino == info.st_ino)
            return "/dev/" + name;
    }
    return {};
}

bool is_in_use(const std::string& device) {
    // On a block device, O_EXCL without O_CREAT asks the kernel for exclusive use.
    int fd = ::open(device.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC | O_NONBLOCK);
    if (fd >= 0) ::close(fd);
    return fd < 0 && errno == EBUSY;
}

std::string places_of(const std::string& device) {
    return device.empty() ? "" : places_in("/proc/self/mountinfo", device);
}

bool has_given_up(const std::string& directory) {
    // This attribute does not exist, so nothing changes. But the file system begins a write.
    return ::removexattr(directory.c_str(), "trusted.mainstay-trial") != 0 && (errno == EIO || errno == EROFS);
}

std::string fault_of_disk(const std::string& device) {
    // Programs may work from the cache for a long time. So the disk itself is read.
    constexpr std::size_t block_bytes = 4096;
    alignas(block_bytes) std::array<char, block_bytes> block{};
    if (struct stat info{}; ::stat(device.c_str(), &info) != 0 || !S_ISBLK(info.st_mode)) return {};
    const kit::unique_fd disk(::open(device.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    const auto got = disk ? ::read(disk.get(), block.data(), block.size()) : -1;
    if (got == 0) return device + " has no blocks any more";
    const bool is_dead =
        got < 0 && (errno == EIO || errno == ENXIO || errno == ENODEV || errno == ENOLINK || errno == EREMOTEIO);
    return is_dead ? device + " can't be read: " + kit::error_text(errno) : "";
}

std::string users_of(const std::string& device) {
    if (auto here = places_in("/proc/self/mountinfo", device); !here.empty()) return "mounted on " + here;
    std::string there;
    auto others = kit::processes_that([&](const std::string& process) {
        if (!there.empty()) return false;
        if (kit::link_target(process + "/ns/mnt") == kit::link_target("/proc/self/ns/mnt")) return false;
        there = places_in(process + "/mountinfo", device);
        return !there.empty();
    });
    if (there.empty()) return "nobody says by whom; after `umount -l` whoever works there keeps it";
    return "mounted on " + there + " by " + kit::list_of(others);
}

std::vector<kit::process> users_with_copies(const std::string& device) {
    if (!places_in("/proc/self/mountinfo", device).empty()) return {};
    return in_namespaces_of_users(
        [&device](const auto& process) { return !places_in(process + "/mountinfo", device).empty(); });
}

std::vector<kit::process> users_with_copies(const mount_entry& unmounted) {
    if (has_copy("/proc/self", unmounted)) return {};
    auto list = in_namespaces_of_users([&unmounted](const auto& process) { return has_copy(process, unmounted); });
    if (std::none_of(list.begin(), list.end(), is_of_a_package)) return list;
    // The sandbox of another package has a copy of each mount. That alone is no reason to end its server.
    std::set<pid_t> busy;
    for (const auto& item : holders_of(unmounted.directory)) busy.insert(item.pid);
    std::erase_if(list, [&busy](const auto& item) {
        return is_of_a_package(item) && !busy.contains(item.pid) &&
               !lives_elsewhere("/proc/" + std::to_string(item.pid));
    });
    return list;
}

std::vector<kit::process> units_with_copies(const std::string& device, const std::string& directory) {
    if (!places_in("/proc/self/mountinfo", device).empty()) return {};
    return kit::processes_that([&](const std::string& process) {
        if (kit::link_target(process + "/ns/mnt") == kit::link_target("/proc/self/ns/mnt") ||
            kit::link_target(process + "/ns/pid") != kit::link_target("/proc/self/ns/pid"))
            return false;
        const auto places = ' ' + places_in(process + "/mountinfo", device) + ' ';
        return places.contains(' ' + directory + ' ') && places.contains(' ' + directory + '/');
    });
}

bool has_other_subvolumes(const std::string& device) {
    auto list = mounts_in("/proc/self/mountinfo");
    return std::any_of(list.begin(), list.end(), [&device](const auto& item) {
        return item.type == "btrfs" && item.root != "/" && same_device(item.source, device);
    });
}

}  // namespace mainstay::filesystem
