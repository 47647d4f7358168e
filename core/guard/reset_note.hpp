// Why this node has reset itself, kept in STATE_DIR for the next life of the machine. The log can't take it in time:
// most often the node has no quorum.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace mainstay::guard {

struct reset_note {
    std::string kernel;  // the boot id of the life that wrote it
    std::string reason;
    std::int64_t when_us = 0;  // since 1970
};

// Waits only a moment for the disk, because the reset matters more than its reason.
void leave_reset_note(const std::string& state_dir, const std::string& reason);
// Returns nothing if there is no complete note.
[[nodiscard]] std::optional<reset_note> read_reset_note(const std::string& state_dir);
void forget_reset_note(const std::string& state_dir);

}  // namespace mainstay::guard
