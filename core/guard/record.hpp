// The record that a guard leaves in RUN_DIR for the next guard, in case it crashes. It holds the identity in the marks
// of its processes, and the processes of detached packages. RUN_DIR is a tmpfs, so a reboot ends it with the processes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "guard/keeper.hpp"

namespace mainstay::guard {

struct guard_record {
    std::string identity;  // first part of all marks
    bool detached = false;
    std::vector<kept_process> processes;  // of packages; only while they are detached
    MAINSTAY_FIELDS(identity, detached, processes)
};

// Writes the record atomically.
[[nodiscard]] result<void> write_record(const std::string& run_dir, const guard_record& record);
// Returns nothing if there is no record, or if it can't be read.
[[nodiscard]] std::optional<guard_record> read_record(const std::string& run_dir);
void forget_record(const std::string& run_dir);

enum class leftovers { gone, alive, unknown };
// Kills all processes with a package mark of that guard, and waits a minute for their end.
[[nodiscard]] leftovers end_leftovers(const std::string& identity);

}  // namespace mainstay::guard
