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
    bool read_only = false;  // the whole file system, as the kernel turns it after an I/O error
    std::string id;          // stays when a directory above is renamed; is used again after the unmount
    std::string device;      // "8:17"
};

// As /proc/PID/mountinfo has them, in the order in which they were mounted.
[[nodiscard]] std::vector<mount_entry> mounts_in(const std::string& mountinfo);

enum class same_source { yes, no, unknown };
// Whether what is mounted at `directory` is `source`, however either is spelled: /dev/vg01/data is listed by the kernel
// as /dev/mapper/vg01-data, LABEL=data as its device, an image as a loop device, and a directory bound elsewhere as the
// device below it. `unknown` when one of them is out of reach.
[[nodiscard]] same_source mounted_from(const std::string& source, const std::string& type, const mount_entry& entry,
                                       const std::string& directory);

// The topmost mount at exactly this directory; nothing when it is no mount point.
[[nodiscard]] std::optional<mount_entry> mounted_at(const std::string& directory);

// What is mounted inside of this directory, with blanks between; empty = nothing.
[[nodiscard]] std::string mounted_below(const std::string& directory);

// LABEL=data and its like, as the device that udev has by that name.
[[nodiscard]] std::string device_path(const std::string& source);
// The file behind a loop device, by its name in /sys/dev/block or /sys/block; empty when it is none.
[[nodiscard]] std::string backing_file(const std::string& device);

}  // namespace mainstay::filesystem
