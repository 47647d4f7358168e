// Checks whether a disk is free after its unmount. It is not enough that the directory is no mount point any more. The
// file system stays in use while a container has it as a volume, while it is bound to another directory, or after
// `umount -l`. If another node mounts it then, the data is destroyed.
// Also checks whether a mounted disk still works.
#pragma once

#include <string>
#include <vector>

#include "common/processes.hpp"
#include "mounts.hpp"

namespace mainstay::filesystem {

// Returns the block device that `source` is, or that holds it if it is an image; empty if there is none.
[[nodiscard]] std::string block_device_of(const std::string& source);

// True if the kernel has a file system on the device, or anything else has opened it exclusively.
[[nodiscard]] bool is_in_use(const std::string& device);

// Says who uses the device, as far as mounts show it: "mounted on /export", "mounted on /data by cat (pid 4711)".
[[nodiscard]] std::string users_of(const std::string& device);

// Any user can keep a copy of all mounts (unshare -Urm). Returns such processes; call it after the unmount.
[[nodiscard]] std::vector<kit::process> users_with_copies(const std::string& device);

// The same for a mount without a local disk, such as NFS or a bind mount.
[[nodiscard]] std::vector<kit::process> users_with_copies(const mount_entry& unmounted);

// ReadWritePaths= and the like bind a directory of the file system onto itself, so the unmount does not reach that
// unit. Returns its processes; call it after the unmount of `directory`.
[[nodiscard]] std::vector<kit::process> units_with_copies(const std::string& device, const std::string& directory);

// Subvolumes of one btrfs are mounted side by side, and each may be unmounted alone.
[[nodiscard]] bool has_other_subvolumes(const std::string& device);

// The directories on which this machine has the device mounted.
[[nodiscard]] std::string places_of(const std::string& device);

// After an error of its disk, ext4 or XFS may refuse all writes while the kernel still lists it as `rw`.
[[nodiscard]] bool has_given_up(const std::string& directory);
// Says why the disk can't be read; or empty.
[[nodiscard]] std::string fault_of_disk(const std::string& device);

}  // namespace mainstay::filesystem
