// What is mounted in our mount namespace, as the kernel says.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace mainstay::filesystem {

struct mount_entry {
    std::string source;  // device, server:/path, tmpfs
    std::string type;
    std::string directory;
    std::string root;        // which part of the file system is there: / or a directory or subvolume of it
    bool read_only = false;  // the whole file system is read-only, as after an I/O error
    std::string id;          // stays when a directory above is renamed; is used again after the unmount
    std::string device;      // "8:17"
    bool of_a_user = false;  // made with fusermount, so the user has chosen `source` and `type`
};

// As /proc/PID/mountinfo has them, in the order in which they were mounted.
[[nodiscard]] std::vector<mount_entry> mounts_in(const std::string& mountinfo);

enum class same_source { yes, no, unknown };
// Says whether `source` is mounted at `directory`, even under another name. The kernel lists /dev/vg01/data as
// /dev/mapper/vg01-data, LABEL=data as its device, an image as a loop device, and a bind mount as the device below it.
// Returns `unknown` if one of the two can't be reached.
[[nodiscard]] same_source mounted_from(const std::string& source, const std::string& type, const mount_entry& entry,
                                       const std::string& directory);

// The topmost mount at exactly this directory; nothing when it is no mount point.
[[nodiscard]] std::optional<mount_entry> mounted_at(const std::string& directory);

// Returns the mounts inside this directory, separated by blanks; empty = none.
[[nodiscard]] std::string mounted_below(const std::string& directory);
// The same as a list, but empty if one of them lies in another. That may be a copy of /dev or /sys, and the kernel
// would unmount the originals with it.
[[nodiscard]] std::vector<std::string> plain_mounts_below(const std::string& directory);

// Resolves LABEL=data and the like to the device that udev has under that name.
[[nodiscard]] std::string device_path(const std::string& source);
// The file behind a loop device, by its name in /sys/dev/block or /sys/block; empty when it is none.
[[nodiscard]] std::string backing_file(const std::string& device);

// The kernel reuses mount ids, so this has more than the id.
[[nodiscard]] std::string identity_of(const mount_entry& item);
// The identity of a bind mount changes when its source is renamed, but this does not. Empty for a whole file system.
[[nodiscard]] std::string inode_of_root(const mount_entry& item);
// Takes the results of these two functions from the time of the mount.
[[nodiscard]] bool is_same_mount(const mount_entry& item, const std::string& identity, const std::string& inode);

// True if these options of `umount` ask to unmount all that lies inside too.
[[nodiscard]] bool is_recursive(const std::string& options);

// True if these options of `mount` ask for read-only, or for a bind mount.
[[nodiscard]] bool allows_read_only(std::string options);

}  // namespace mainstay::filesystem
