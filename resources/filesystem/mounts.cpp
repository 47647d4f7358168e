#include "mounts.hpp"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <utility>
#include <vector>

#include "machine/mount_line.hpp"

namespace mainstay::filesystem {

namespace {

std::optional<struct stat> look_at(const std::string& path) {
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0) return std::nullopt;
    return info;
}

same_source as(bool same) { return same ? same_source::yes : same_source::no; }

bool same_file(const struct stat& a, const struct stat& b) { return a.st_dev == b.st_dev && a.st_ino == b.st_ino; }

std::string number_of(const struct stat& device) {
    return std::to_string(major(device.st_rdev)) + ':' + std::to_string(minor(device.st_rdev));
}

}  // namespace

std::string identity_of(const mount_entry& item) {
    return item.id + ' ' + item.device + ' ' + item.source + ' ' + item.root;
}

std::string inode_of_root(const mount_entry& item) {
    const auto root = item.root == "/" ? std::nullopt : look_at(item.directory);
    // All subvolumes of btrfs have the same inode number, but each has a device number of its own.
    return root ? std::to_string(root->st_dev) + ' ' + std::to_string(root->st_ino) : "";
}

bool is_same_mount(const mount_entry& item, const std::string& identity, const std::string& inode) {
    return identity_of(item) == identity ||
           (!inode.empty() && identity.starts_with(item.id + ' ' + item.device + ' ') && inode_of_root(item) == inode);
}

bool is_recursive(const std::string& options) { return options.contains('R') || options.contains("--rec"); }

bool allows_read_only(std::string options) {
    std::replace_if(options.begin(), options.end(), [](char c) { return c == ',' || c == '=' || c == '"'; }, ' ');
    std::istringstream words(options);
    for (std::string word; words >> word;) {
        if (word.starts_with('-') && !word.starts_with("--")) {
            // Short options may stand together, and the value of -o may follow without a blank.
            auto value = word.find('o');
            if (word.find_first_of("rBR") < value) return true;
            word.erase(0, value + 1);
        }
        for (const char* known : {"ro", "--read-only", "bind", "rbind", "--bind", "--rbind"})
            if (word == known) return true;
    }
    return false;
}

std::string device_path(const std::string& source) {
    constexpr std::array names{std::pair{"UUID=", "/dev/disk/by-uuid/"}, std::pair{"LABEL=", "/dev/disk/by-label/"},
                               std::pair{"PARTUUID=", "/dev/disk/by-partuuid/"},
                               std::pair{"PARTLABEL=", "/dev/disk/by-partlabel/"}};
    for (const auto& [name, folder] : names)
        if (source.starts_with(name)) return folder + source.substr(std::strlen(name));
    return source;
}

std::string backing_file(const std::string& device) {
    std::string path;
    for (const char* folder : {"/sys/dev/block/", "/sys/block/"}) {
        std::ifstream in(folder + device + "/loop/backing_file");
        if (std::getline(in, path)) break;
    }
    return path;
}

same_source mounted_from(const std::string& source, const std::string& type, const mount_entry& entry,
                         const std::string& directory) {
    if (entry.of_a_user && !type.starts_with("fuse")) return same_source::no;
    if (entry.source == source) return same_source::yes;
    bool network = type.starts_with("nfs") || type == "cifs";
    if (network) return entry.type == type || entry.type.starts_with("nfs") ? same_source::unknown : same_source::no;
    auto path = device_path(source);
    // The source is neither a path nor a device. For these types the kernel lists the source exactly as given.
    bool word = type == "tmpfs" || type == "overlay";
    if (!path.starts_with('/')) return entry.type == type && !word ? same_source::unknown : same_source::no;
    auto wanted = look_at(path);
    if (!wanted) return same_source::unknown;
    if (S_ISDIR(wanted->st_mode)) {
        auto here = look_at(directory);
        return here ? as(same_file(*wanted, *here)) : same_source::unknown;
    }
    if (!entry.source.starts_with('/')) return same_source::no;
    auto listed = look_at(entry.source);
    if (!listed || !S_ISBLK(listed->st_mode)) return same_source::unknown;
    if (S_ISBLK(wanted->st_mode)) {
        // If the file system has several devices, the kernel lists any one of them.
        bool several = entry.type == "btrfs" || entry.type == "bcachefs";
        if (listed->st_rdev == wanted->st_rdev) return same_source::yes;
        return several && entry.type == type ? same_source::unknown : same_source::no;
    }
    auto image = look_at(backing_file(number_of(*listed)));
    return image ? as(same_file(*wanted, *image)) : same_source::unknown;
}

std::vector<mount_entry> mounts_in(const std::string& mountinfo) {
    std::vector<mount_entry> found;
    std::ifstream in(mountinfo);
    // If the mount table can't be read, answer "unknown", not "not mounted". An exception does that.
    if (!in) throw std::runtime_error(mountinfo + " can't be read: " + std::strerror(errno));
    for (std::string line; std::getline(in, line);) {
        const auto item = machine::read_mountinfo_line(line);
        if (item.type.empty()) continue;
        const auto options = ',' + item.options + ',';
        bool read_only = options.contains(",ro,") || options.contains(",emergency_ro,");
        bool of_a_user = options.contains(",user_id=") && !options.contains(",user_id=0,");
        found.push_back({machine::without_escapes(item.source), item.type, machine::without_escapes(item.directory),
                         machine::without_escapes(item.root), read_only, item.id, item.device, of_a_user});
    }
    return found;
}

std::optional<mount_entry> mounted_at(const std::string& directory) {
    std::optional<mount_entry> found;
    for (auto& item : mounts_in("/proc/self/mountinfo"))
        if (item.directory == directory) found = std::move(item);
    return found;
}

static std::vector<std::string> mounts_below(const std::string& directory) {
    std::vector<std::string> places;
    for (const auto& item : mounts_in("/proc/self/mountinfo"))
        if (item.directory.starts_with(directory + '/')) places.push_back(item.directory);
    return places;
}

std::vector<std::string> plain_mounts_below(const std::string& directory) {
    auto places = mounts_below(directory);
    for (const auto& outer : places)
        for (const auto& inner : places)
            if (inner.starts_with(outer + '/')) return {};
    return places;
}

std::string mounted_below(const std::string& directory) {
    std::string names;
    for (const auto& place : mounts_below(directory)) names += (names.empty() ? "" : " ") + place;
    return names;
}

}  // namespace mainstay::filesystem
