// Mounts safely when a user owns a directory above the mount point. That user must not be able to redirect the mount.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "guard/own_path.hpp"
#include "mounts.hpp"

namespace mainstay::filesystem {

struct mount_point {
    guard::unique_fd held;
    std::string path;   // without symbolic links, as the kernel lists it
    std::string mover;  // who other than root could put something else in its place; or empty
};

// Follows only the symbolic links that root alone can change.
[[nodiscard]] result<mount_point> find_mount_point(const std::string& directory);

// Calls `mount` on a directory that root owns, then moves the mount to `point`, the place of `directory`. This function
// and `mount` return why they have failed, or an empty text.
[[nodiscard]] std::string mount_exactly(const std::string& directory, const mount_point& point,
                                        const std::function<std::string(const std::string&)>& mount);
// Returns where such a mount is now. The user may have renamed a directory above it, even while no plugin ran.
[[nodiscard]] std::optional<mount_entry> moved_from(const std::string& directory);
void forget_mount(const std::string& directory);

// Unmounts what somebody has mounted inside of `path`, such as a backup disk. Returns the places that were unmounted.
// It does nothing if one of them is marked as a package's.
[[nodiscard]] std::vector<std::string> unmount_inside(const std::string& path, bool is_bind);
void mark_as_of_a_package(const std::string& path, bool is_so);

// A helper such as mount.nfs has to unmount too, and looks the directory up by its path.
[[nodiscard]] bool has_mount_helper(const std::string& type);

// The directories that the options of an overlay name.
[[nodiscard]] std::vector<std::string> layers_in(std::string options);

// Who other than root may rename what is at `path`; or empty.
[[nodiscard]] std::string mover_of(const std::string& path);
// The same, and for each place to which a link at `path` leads.
[[nodiscard]] std::string mover_on_the_way(const std::string& path);

// Unmounts, and follows no user's link. Returns why it has failed, or an empty text.
[[nodiscard]] std::string unmount_exactly(const std::string& path);

}  // namespace mainstay::filesystem
