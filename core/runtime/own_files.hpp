// The configuration files on this machine's disk: read, and replaced. Used by the daemon and by hactl.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "guard/own_path.hpp"
#include "guard/unique_fd.hpp"
#include "model/syntax/written.hpp"

namespace mainstay::runtime {

using guard::unique_fd;

// In nanoseconds; 0 if the file is missing.
[[nodiscard]] std::int64_t change_time_of(const std::string& file);
// A file that can't be read says so in `unreadable`.
[[nodiscard]] named_text read_text(const std::string& path);
// cluster.conf, then packages/*.conf in the order of their names. A file that a user may change counts as unreadable,
// so no word of it gets into a request or into a file of root's.
[[nodiscard]] std::vector<named_text> read_own_files(const std::string& config_dir);
// Files that look like those of packages, but are not read.
[[nodiscard]] std::vector<std::string> misnamed_files(const std::string& config_dir);
// For a file that no command has named: returns an error text if a user other than root may change it; else empty.
[[nodiscard]] std::string against_own_file(const std::string& path);
// Nobody knows which chapters such a file holds. So no file is updated while there is one. Returns why, or empty.
[[nodiscard]] std::string against_following(std::span<const named_text> files);

// Opens the directory in which `path` is to be written. It follows no link of another user.
[[nodiscard]] result<guard::place> place_to_write(const std::string& path);
// Makes a new file and gives it the name, so that nobody who has the former one open reads it. It follows no link of
// another user. The file is on the disk when this returns.
[[nodiscard]] result<void> replace_file(const std::string& path, std::string_view text, unsigned mode);
// The same for a file that only root may read, because it may hold passwords. It makes the directory too.
[[nodiscard]] result<void> write_private_file(const std::string& path, std::string_view text);

// change_file() puts this fraction of a second into a file's time. That distinguishes its files from those that a
// person has just written.
inline constexpr long own_nanoseconds = 1;

// The former file, or symbolic link, stays beside it as NAME.former. An unapplied edit stays as NAME.unapplied, with a
// number behind it if there is one already.
[[nodiscard]] result<void> change_file(const file_change& change);

// This file holds the canonical text to which the configuration files were last updated.
[[nodiscard]] inline std::string followed_file(const std::string& state_dir) {
    return state_dir + "/mainstay.db-files";
}

// The text that the files are being updated to. It is written before the first of them changes, and replaces the file
// above when all have. So a full disk or a crash can't leave a changed file that passes for an administrator's edit.
[[nodiscard]] inline std::string following_file(const std::string& state_dir) {
    return followed_file(state_dir) + ".next";
}
[[nodiscard]] result<void> finish_following(const std::string& state_dir);

// Held while the files are changed. Without `wait` it is an error if somebody else holds it.
[[nodiscard]] result<unique_fd> lock_own_files(const std::string& run_dir, bool wait);

}  // namespace mainstay::runtime
