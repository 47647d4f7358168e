// The files of an open store. Somebody may remove or replace them while the daemon runs. The daemon would go on writing
// to files without a name, and the next daemon would find nothing.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"

struct sqlite3;

namespace mainstay::runtime {

class store_files {
public:
    store_files() = default;
    // Remembers the files that have these names now. `path` is the database.
    explicit store_files(std::string path);

    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] std::string path_of_copy() const { return path_ + ".next"; }
    // A new daemon would not find what is written now.
    [[nodiscard]] bool are_lost() const;
    // Writes the open database to path_of_copy(), and syncs it.
    [[nodiscard]] result<void> write_copy(sqlite3* from) const;
    // Gives the copy the name of the database. Somebody else's files are kept as NAME.set-aside.
    [[nodiscard]] result<void> put_copy_in_place() const;

private:
    std::string path_;
    std::vector<std::string> identities_;
};

// A daemon keeps its database locked as long as it lives. A damaged database counts as not locked.
[[nodiscard]] bool is_store_locked(const std::string& path);

// The name of a new file has to survive a power cut as well.
[[nodiscard]] result<void> sync_directory(const std::string& directory);

}  // namespace mainstay::runtime
