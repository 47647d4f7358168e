// Paths of files that root writes in directories that may belong to somebody else.
#pragma once

#include <sys/stat.h>

#include <set>
#include <string>

#include "base/result.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

struct place {
    unique_fd directory;
    std::string name;
    std::string way{};      // the names that have led to the directory, without links; empty for "/"
    bool is_users = false;  // another user may write the directory, or put a different one in its place
};

// Who other than root and the owner may write the file: "anybody", "gid 104", "somebody in an ACL".
[[nodiscard]] std::set<std::string> writers_by_mode(const std::string& path, const struct stat& info);

// Opens the directory that holds `path`. It follows only links that belong to root or to the calling user, because the
// owner of a directory could otherwise lead the guard to any file.
[[nodiscard]] result<place> place_of(const std::string& path);

// Opens or creates the file for appending. It must be a regular file of root or the calling user, with only one name.
[[nodiscard]] result<unique_fd> open_to_append(const place& where);

// Opens a regular file for reading, and nothing else. Whoever may change the path could lead it to a terminal or a
// watchdog, where the open alone has an effect. Sets errno if it fails.
[[nodiscard]] unique_fd open_regular(const std::string& path);

// Returns `path` with all links followed, as far as it exists. The kernel follows them, because a user's chain of
// links can keep std::filesystem::canonical busy for seconds.
[[nodiscard]] std::string real_path(const std::string& path);

// True if a mount covers the entry `name`, which `file` is open on. The kernel lets the owner of the covered directory
// rename it, also in a sticky directory, and nobody can see who that is.
[[nodiscard]] bool hides_its_owner(int file, const std::string& name);

// True for a file system that a user may have mounted: FUSE with nosuid. It can show any file as root's.
[[nodiscard]] bool may_be_mounted_by_a_user(int file);

}  // namespace mainstay::guard
