// The store reserves disk space when it starts. Others may fill the disk later, and a node that can't write what it has
// promised must end.
#pragma once

#include <string>

#include "base/result.hpp"

struct sqlite3;

namespace mainstay::runtime {

// The database must be open in WAL mode at `path`. The error says why there is less room than wanted.
[[nodiscard]] result<void> take_room(sqlite3* handle, const std::string& path);

}  // namespace mainstay::runtime
