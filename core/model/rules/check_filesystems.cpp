// Rules for file systems (SG 3.9): one owner of each device, and mounts that don't hide each other.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <sstream>

#include "base/safe_log.hpp"
#include "model/mount_path.hpp"
#include "model/rules/check.hpp"

namespace mainstay::checking {

namespace {

// Made for several machines at once.
bool is_shared(std::string_view type) {
    constexpr std::array types{"nfs",  "nfs4",      "cifs", "smb3",     "glusterfs",  "fuse.glusterfs",
                               "ceph", "fuse.ceph", "gfs2", "ocfs2",    "lustre",     "beegfs",
                               "gpfs", "9p",        "afs",  "virtiofs", "fuse.sshfs", "fuse.s3fs"};
    return std::ranges::contains(types, type);
}

// Without a device: each machine has its own, or it is a directory mounted once more (none, with fs_mount_opt -o bind).
bool has_no_device(std::string_view type) {
    constexpr std::array types{"tmpfs", "ramfs",  "none",    "overlay", "hugetlbfs", "proc",
                               "sysfs", "mqueue", "debugfs", "tracefs", "configfs",  "cgroup2"};
    return std::ranges::contains(types, type);
}

struct logical_volume {
    std::string group;
    std::string volume;
};

// /dev/mapper/GROUP-VOLUME, with every - of the names written twice.
std::optional<logical_volume> of_mapper(std::string_view name) {
    logical_volume out;
    auto* part = &out.group;
    for (std::size_t i = 0; i < name.size(); ++i) {
        bool twice = name[i] == '-' && i + 1 < name.size() && name[i + 1] == '-';
        if (name[i] == '-' && !twice && part == &out.group) {
            part = &out.volume;
            continue;
        }
        *part += name[i];
        if (twice) ++i;
    }
    if (out.group.empty() || out.volume.empty()) return std::nullopt;
    return out;
}

// /dev/GROUP/VOLUME, where no driver is known to have a folder of that name; or as the mapper calls it.
std::optional<logical_volume> volume_of(const std::string& device) {
    constexpr std::string_view mapper = "/dev/mapper/";
    constexpr std::string_view folder = "/dev/";
    constexpr std::array drivers{"disk",  "md",   "drbd", "cciss", "rd",   "ida", "mpath",
                                 "block", "zvol", "rbd",  "vx",    "loop", "nbd", "mapper"};
    if (device.starts_with(mapper)) return of_mapper(std::string_view(device).substr(mapper.size()));
    if (!device.starts_with(folder)) return std::nullopt;
    auto rest = device.substr(folder.size());
    auto slash = rest.find('/');
    if (slash == std::string::npos || rest.find('/', slash + 1) != std::string::npos) return std::nullopt;
    auto group = rest.substr(0, slash);
    if (std::ranges::contains(drivers, group)) return std::nullopt;
    return logical_volume{group, rest.substr(slash + 1)};
}

// One name for each device, as far as names tell.
std::string device_of(const filesystem_config& item) {
    auto name = device_path(item.name);
    if (name.empty() || name.front() != '/') return name;
    auto path = plain_path(name);
    auto volume = volume_of(path);
    return volume ? "/dev/" + volume->group + '/' + volume->volume : path;
}

struct mounted_by {
    const package_config* package;
    const filesystem_config* item;
};
using mount_owners = std::map<std::string, mounted_by>;

// Several subvolumes of one btrfs are mounted side by side.
bool side_by_side(const filesystem_config& a, const filesystem_config& b) {
    return a.type == "btrfs" && b.type == "btrfs" && a.mount_options != b.mount_options;
}

void check_device(const package_config& package, const filesystem_config& item, mount_owners& known, problems& found) {
    if (!is_local(item) || item.name.empty()) return;
    if (package.everywhere())
        add_error(found, position(item.lines, "fs_type", item.where), "fs_type",
                  item.type + " can be mounted on one node at a time, and package " + package.name + " runs on several",
                  "a failover package, or a file system that is made for it: nfs, cifs, glusterfs, ceph, gfs2, ocfs2");
    auto [first, fresh] = known.emplace(device_of(item), mounted_by{&package, &item});
    if (fresh) return;
    const auto& other = first->second;
    if (other.package == &package) {
        if (!side_by_side(*other.item, item))
            add_error(
                found, item.where, "fs_name",
                item.name + " is mounted by the fs_name on line " + std::to_string(other.item->where.line) + " already",
                "each device once; another directory of it with fs_type none and fs_mount_opt -o bind");
        return;
    }
    add_error(found, item.where, "fs_name",
              item.name + " is mounted by package " + other.package->name + " too (" + to_string(other.item->where) +
                  "): on two nodes at once its data would be destroyed",
              "each device in one package; what needs it depends on that package, or is part of it");
}

void check_group(const configuration& config, const package_config& package, const filesystem_config& item,
                 problems& found) {
    auto path = plain_path(item.name);
    auto volume = is_local(item) && item.name.starts_with("/dev/") ? volume_of(path) : std::nullopt;
    if (!volume) return;
    auto has = [&volume](const package_config& other) {
        return std::any_of(other.volume_groups.begin(), other.volume_groups.end(),
                           [&volume](const auto& group) { return group.name == volume->group; });
    };
    if (has(package)) return;
    auto owner = std::find_if(config.packages.begin(), config.packages.end(), has);
    if (owner != config.packages.end()) {
        add_error(found, item.where, "fs_name",
                  item.name + " is in volume group " + volume->group + ", which is one of package " + owner->name,
                  "the file system in package " + owner->name);
    } else if (!path.starts_with("/dev/mapper/")) {
        // A name of the mapper may be anything else.
        add_warning(found, item.where, "fs_name",
                    "if " + volume->group +
                        " is a volume group it has to be active on every node of the package: no `vg " + volume->group +
                        "` line says that the package activates it");
    }
}

// What nobody could reach under the mount, and this node could not do without.
std::string needed_below(const std::string& path) {
    if (path.starts_with("/run/mainstay-")) return path;  // resources keep their notes there
    for (const char* needed :
         {"/etc/mainstay", "/run/mainstay", "/var/lib/mainstay", "/var/log/mainstay", "/usr/bin", "/dev", "/proc",
          "/sys", "/etc/mainstay/packages", "/usr/sbin", "/usr/lib/mainstay", "/etc/systemd/system",
          "/run/systemd/system", "/var/run/mainstay", "/bin", "/sbin", "/lib", "/run/dbus", "/sys/fs/cgroup"})
        if (path == needed || lies_in(needed, path)) return needed;
    return {};
}

// Against those above it in the file, which are mounted before.
void check_directory(const package_config& package, std::size_t number, problems& found) {
    const auto& item = package.filesystems[number];
    auto where = position(item.lines, "fs_directory", item.where);
    auto path = plain_path(item.directory);
    if (path == "/")
        return add_error(found, where, "fs_directory", "/ is where the system itself is", "a directory of its own");
    if (auto needed = needed_below(path); !needed.empty())
        return add_error(found, where, "fs_directory",
                         path == needed ? path + " is where the node itself has its files"
                                        : path + " would hide " + needed + ", which the node needs",
                         "a directory of its own");
    if ((path + '/').contains("/../"))
        return add_error(found, where, "fs_directory", item.directory + " goes up with ..",
                         "the path as it is without ..");
    for (std::size_t i = 0; i < number; ++i) {
        const auto& above = package.filesystems[i];
        auto other = plain_path(above.directory);
        if (above.directory.empty()) continue;
        auto line = position(above.lines, "fs_directory", above.where).line;
        if (other == path)
            return add_error(found, where, "fs_directory", fmt::format("{} is used on line {} already", path, line),
                             "a directory of its own for each file system");
        if (lies_in(other, path))
            return add_error(found, where, "fs_directory",
                             fmt::format("{} would hide {} of line {}, which is mounted before it", path, other, line),
                             fmt::format("the fs_name of {} above that of {}", path, other));
    }
}

bool excludes(const package_config& one, const package_config& other) {
    return std::any_of(one.dependencies.begin(), one.dependencies.end(),
                       [&other](const auto& need) { return !need.up && need.package == other.name; });
}

bool may_meet(const package_config& one, const package_config& other) {
    if (excludes(one, other)) return false;  // and the other way round: it has to be said in both
    auto has = [](const package_config& package, const std::string& node) {
        return std::count(package.nodes.begin(), package.nodes.end(), node) > 0;
    };
    auto anywhere = [&has](const package_config& package) { return package.nodes.empty() || has(package, "*"); };
    return anywhere(one) || anywhere(other) ||
           std::any_of(one.nodes.begin(), one.nodes.end(), [&](const auto& node) { return has(other, node); });
}

// The second to start would find the directory taken, or take it for its own: then the first halt ends both.
void check_shared(const configuration& config, const package_config& package, problems& found) {
    for (const auto& item : package.filesystems) {
        for (const auto& other : config.packages) {
            if (&other == &package) break;  // told once
            for (const auto& above : other.filesystems)
                if (!item.directory.empty() && plain_path(above.directory) == plain_path(item.directory) &&
                    may_meet(package, other))
                    add_error(found, position(item.lines, "fs_directory", item.where), "fs_directory",
                              item.directory + " is a mount point of package " + other.name + " too (" +
                                  to_string(above.where) + "), and both may run on one node",
                              "a directory of its own");
        }
    }
}

void check_place_of_log(const configuration& config, const package_config& package, problems& found) {
    if (const auto* mount = file_system_with(config, package.script_log_file))
        add_warning(found, position(package.lines, "script_log_file", package.where), "script_log_file",
                    fmt::format("{} lies in {}, which is not always mounted, so the output goes to {} in "
                                "/var/log/mainstay instead",
                                package.script_log_file, mount->directory, safe_log_name(package.script_log_file)));
}

// A package that halts ends every process that works in its file systems, also in one that is mounted inside.
void check_nesting(const configuration& config, const package_config& package, problems& found) {
    for (const auto& item : package.filesystems) {
        for (const auto& other : config.packages) {
            bool near =
                std::any_of(package.dependencies.begin(), package.dependencies.end(), [&other](const auto& need) {
                    return need.up && need.package == other.name &&
                           need.location == dependency_config::place::same_node;
                });
            if (&other == &package || near) continue;
            for (const auto& outer : other.filesystems) {
                const auto place = plain_path(outer.directory);
                const auto advice =
                    "; package " + package.name + " should depend on it (dependency_location same_node)";
                if (lies_in(plain_path(item.directory), place))
                    add_warning(found, position(item.lines, "fs_directory", item.where), "fs_directory",
                                item.directory + " lies in " + outer.directory + " of package " + other.name +
                                    ": when that halts, what works here is ended" + advice);
                else if (item.server.empty() && item.name.starts_with('/') && place != "/" &&
                         lies_in(plain_path(item.name) + '/', place))
                    add_warning(found, item.where, "fs_name",
                                item.name + " comes from " + outer.directory + " of package " + other.name +
                                    ", whose halt would fail while this is mounted" + advice);
            }
        }
    }
}

// As fstab has it: mount would take the word for a directory, and say no more than how it is called.
void check_options(const filesystem_config& item, problems& found) {
    const std::pair<const char*, const std::string&> lines[]{{"fs_mount_opt", item.mount_options},
                                                             {"fs_umount_opt", item.umount_options},
                                                             {"fs_fsck_opt", item.fsck_options}};
    for (const auto& [keyword, options] : lines) {
        if (options.empty() || options.front() == '-') continue;
        auto expected = std::string(keyword) == "fs_mount_opt" ? "-o " + options : "options as on the command line";
        add_error(found, position(item.lines, keyword, item.where), keyword, options + " is no option", expected);
    }
}

// An unmount that says yes at once, while whoever works there goes on.
void check_unmount(const filesystem_config& item, problems& found) {
    std::istringstream words(item.umount_options);
    for (std::string word; words >> word;) {
        bool lazy = (word.size() > 2 && std::string_view("--lazy").starts_with(word)) ||
                    (word.size() > 1 && word[0] == '-' && word[1] != '-' && word.contains('l'));
        const bool has_letters = word.size() > 1 && word[0] == '-' && word[1] != '-';
        // The rest of a word after -t, -O or -N is the value of that option.
        if (word.starts_with("--all") || word.starts_with("--fa") ||
            (has_letters && word.find_first_of("aA") < word.find_first_of("tON")))
            add_error(found, position(item.lines, "fs_umount_opt", item.where), "fs_umount_opt",
                      word + " would unmount other file systems, or not this one", "no such option");
        if (!lazy) continue;
        add_error(found, position(item.lines, "fs_umount_opt", item.where), "fs_umount_opt",
                  word + " leaves the file system to whoever works there, and another node would mount it beside him",
                  "no such option; fs_umount_retry_count ends whoever keeps it busy");
    }
}

// /dev/sdb1 and its like: in the order in which the kernel finds the disks.
bool is_by_order(std::string_view name) {
    constexpr std::string_view folder = "/dev/";
    constexpr std::array<std::string_view, 5> drivers{"sd", "vd", "xvd", "hd", "nvme"};
    if (!name.starts_with(folder)) return false;
    name.remove_prefix(folder.size());
    return !name.contains('/') &&
           std::any_of(drivers.begin(), drivers.end(), [name](auto driver) { return name.starts_with(driver); });
}

void check_device_names(const configuration& config, const package_config& package, problems& found) {
    bool one = package.nodes.size() == 1 && package.nodes.front() != "*";
    if (one || config.cluster.nodes.size() < 2) return;
    auto item = std::find_if(package.filesystems.begin(), package.filesystems.end(),
                             [](const auto& each) { return is_by_order(each.name); });
    if (item == package.filesystems.end()) return;
    add_warning(found, item->where, "fs_name",
                item->name +
                    " may be another disk on another node, or after a reboot: a name under /dev/disk/by-id, "
                    "UUID=... or a logical volume is the same everywhere");
}

// What is not known here may well be there, as a module of the kernel or a program of mount.
void check_mount_type(const filesystem_config& item, problems& found) {
    constexpr std::array<std::string_view, 24> types{"ext2", "ext3",  "ext4",    "xfs",    "btrfs",   "nfs",
                                                     "nfs4", "cifs",  "tmpfs",   "none",   "gfs2",    "ocfs2",
                                                     "vfat", "exfat", "ntfs",    "jfs",    "f2fs",    "glusterfs",
                                                     "ceph", "zfs",   "overlay", "lustre", "iso9660", "reiserfs"};
    if (item.type.empty() || std::ranges::contains(types, item.type)) return;
    auto where = position(item.lines, "fs_type", item.where);
    if (item.type == "vxfs") {
        add_warning(found, where, "fs_type",
                    "Linux mounts vxfs only with the driver of Veritas. If the volume has another type now, name that, "
                    "and take the options of VxFS out of fs_mount_opt");
    } else if (auto near = nearest_word(item.type, types); !near.empty()) {
        add_warning(found, where, "fs_type", item.type + " is no usual file system type; did you mean " + near + "?");
    }
}

}  // namespace

void check_filesystems(const configuration& config, problems& found) {
    mount_owners known;
    for (const auto& package : config.packages) {
        for (std::size_t i = 0; i < package.filesystems.size(); ++i) {
            const auto& item = package.filesystems[i];
            check_device(package, item, known, found);
            check_group(config, package, item, found);
            if (!item.directory.empty()) check_directory(package, i, found);
            check_options(item, found);
            check_unmount(item, found);
            check_mount_type(item, found);
        }
        check_device_names(config, package, found);
        check_shared(config, package, found);
        check_nesting(config, package, found);
        check_place_of_log(config, package, found);
    }
}

bool is_local(const filesystem_config& item) {
    return !item.type.empty() && !is_shared(item.type) && !has_no_device(item.type);
}

bool has_whole_disk(const filesystem_config& item) { return is_local(item) && !item.mount_options.contains("subvol"); }

}  // namespace mainstay::checking
