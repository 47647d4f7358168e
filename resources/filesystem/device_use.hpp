// Whether a disk is free after its unmount. A directory that is no mount point any more proves nothing: the file system
// lives on while a container has it as a volume, while it is bound to another directory, or after `umount -l`; and
// another node that mounts it then destroys the data.
#pragma once

#include <string>
#include <vector>

#include "common/processes.hpp"

namespace mainstay::filesystem {

// The block device that `source` is, or lies on as an image; empty when there is none.
[[nodiscard]] std::string block_device_of(const std::string& source);

// Whether the kernel has a file system on it, or anybody else who wants it alone.
[[nodiscard]] bool is_in_use(const std::string& device);

// By whom, as far as mounts tell: "mounted on /export", "mounted on /data by cat (pid 4711)".
[[nodiscard]] std::string users_of(const std::string& device);

// Any user can keep a copy of all mounts (unshare -Urm). These are such processes, once the disk is unmounted here.
[[nodiscard]] std::vector<kit::process> users_with_copies(const std::string& device);

// Subvolumes of one btrfs are mounted side by side, and each may be unmounted alone.
[[nodiscard]] bool has_other_subvolumes(const std::string& device);

}  // namespace mainstay::filesystem
