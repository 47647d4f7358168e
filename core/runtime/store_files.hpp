// The files of an open store. Somebody may remove, replace or overwrite them while the daemon runs. The daemon would go
// on writing without an error, and the next daemon would find nothing, or garbage.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

class store_files {
public:
    store_files() = default;
    // Holds on to the files that have these names now. `path` is the database.
    explicit store_files(std::string path);

    [[nodiscard]] const std::string& path() const { return path_; }
    // Call it after each write. Any later change is somebody else's.
    void note_own_write();
    // A new daemon would not find what is written now.
    [[nodiscard]] bool are_lost();
    // The database itself is still ours, as of the last are_lost().
    [[nodiscard]] bool has_database() const { return files_.front().is_ours(); }
    // Makes an empty file for a new database, and returns its name.
    [[nodiscard]] result<std::string> begin_copy() const;
    // Gives that file the name of the database. What somebody else has put there is kept as NAME.set-aside.
    [[nodiscard]] result<void> put_copy_in_place() const;
    void drop_those_set_aside() const;

private:
    struct file {
        std::string name;
        guard::unique_fd held;  // O_PATH, because closing any other descriptor would end the database's lock
        std::int64_t size = 0;
        std::int64_t written_ns = 0;
        bool was_overwritten = false;
        [[nodiscard]] bool has_its_name() const;
        [[nodiscard]] bool is_ours() const { return !was_overwritten && has_its_name(); }
    };

    std::string path_;
    std::vector<file> files_;
};

// The name of a new file has to survive a power cut as well.
[[nodiscard]] result<void> sync_directory(const std::string& directory);

}  // namespace mainstay::runtime
