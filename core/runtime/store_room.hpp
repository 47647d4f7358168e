// Room on the disk that the store takes at its start and keeps: others may fill that disk, and a node that can't write
// what it promised has to end.
#pragma once

#include <string>

#include "base/result.hpp"

struct sqlite3;

namespace mainstay::runtime {

// Of an open database in WAL mode at `path`. The error says why there is less room than wanted.
[[nodiscard]] result<void> take_room(sqlite3* handle, const std::string& path);

}  // namespace mainstay::runtime
