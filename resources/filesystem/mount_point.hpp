// Where a file system is mounted, when the directories above may belong to a user. He must not lead root elsewhere.
#pragma once

#include <string>

#include "guard/own_path.hpp"

namespace mainstay::filesystem {

struct mount_point {
    guard::unique_fd held;
    std::string path;   // without symbolic links, as the kernel lists it
    std::string mover;  // who other than root could put something else in its place; or empty
};

// Follows only the symbolic links that root alone can change.
[[nodiscard]] result<mount_point> find_mount_point(const std::string& directory);

// A name for the open directory that nobody can turn to another one. Our children can use it too.
[[nodiscard]] std::string fixed_name(const guard::unique_fd& directory);

// A helper such as mount.nfs looks the directory up again by its path.
[[nodiscard]] bool has_mount_helper(const std::string& type);

// Who other than root may rename what is at `path`; or empty.
[[nodiscard]] std::string mover_of(const std::string& path);

// Unmounts, and follows no user's link. Returns why it has failed, or an empty text.
[[nodiscard]] std::string unmount_exactly(const std::string& path);

}  // namespace mainstay::filesystem
