// Starts one process in a session of its own. The process inherits nothing from us.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

struct launch_request {
    std::vector<std::string> argv;
    std::vector<std::pair<std::string, std::string>> environment;
    std::string directory = "/";
    bool wants_socket = false;                // a stream socket pair
    bool discard_output = false;              // nobody will read the output, and writing must not kill the process
    std::string group;                        // cgroup.procs of the cgroup to join; empty = stay in ours
    std::optional<std::uint64_t> brand = {};  // for take_brand
    int give = -1;                            // a descriptor of ours that becomes 3, instead of the socket
    std::uint64_t open_files = 0;             // soft limit of open files; 0 = the same as ours
    bool is_service = false;
};

struct launched {
    pid_t pid = 0;
    unique_fd handle;  // pidfd: readable when the process has ended
    // Becomes readable when the result of exec is known: end of file if exec worked, otherwise the error number. Never
    // wait for it, because exec may hang on a dead file server.
    unique_fd exec_error;
    unique_fd output;  // standard output and error together; non-blocking
    unique_fd socket;  // our end
};

[[nodiscard]] result<launched> launch(const launch_request& request);
// Returns the text for an error number that came through exec_error.
[[nodiscard]] std::string exec_error_text(int code);
// True if the error means that the machine has no room for another process now. A retry may work in a moment.
[[nodiscard]] bool is_full(const std::string& message);

// Sets our soft limit of open files, at most to the hard limit. Returns the former one, or 0 if it can't be changed.
std::uint64_t limit_open_files(std::uint64_t most);

// True if more than `spare` further files can be opened.
[[nodiscard]] bool has_files_left(std::uint64_t spare);

// CLOCK_BOOTTIME in microseconds: the clock of leases and deadlines.
[[nodiscard]] std::int64_t boot_time_us();

}  // namespace mainstay::guard
