// Moves the output of a package's process into its log. A writer can hold the kernel's lock of a pipe for ever (with
// splice), and then even a read with O_NONBLOCK waits. So another thread reads the pipe as long as it has a writer.
#pragma once

#include <memory>
#include <vector>

#include "guard/log_file.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

class pipe_reader {
public:
    // Does not wait. False at the end of the pipe.
    bool read(int pipe, log_file& log, tail_buffer* tail);
    // Waits a moment for the read that is under way. The moment counts from its start, so many waits don't add up.
    void finish(log_file& log, tail_buffer* tail);
    [[nodiscard]] bool is_reading() const { return under_way_ != nullptr; }
    // Returns the descriptor to poll before the next read().
    [[nodiscard]] int awaited(int pipe) const;

private:
    struct reading;
    void collect(int patience_ms, log_file& log, tail_buffer* tail);

    std::shared_ptr<reading> under_way_;
};

// A child keeps these descriptors open, and nothing else, until the returned one is closed.
[[nodiscard]] unique_fd hold_in_a_child(std::vector<int> descriptors);

// Reads a pipe that only Mainstay's own programs write to; returns false at its end. It reads a limited amount, so that
// a process that prints without end does not keep the guard from the others.
bool drain(int fd, log_file& log, tail_buffer* tail);

}  // namespace mainstay::guard
