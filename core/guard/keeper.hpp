// A guard that ends while packages are detached leaves a keeper process behind (SG 7.4). The keeper holds their output
// pipes open, so that printing does not kill them. It writes their logs, and hands everything to the next guard. It
// does not watch or end any process.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "guard/log_file.hpp"
#include "guard/pipe_reader.hpp"
#include "guard/protocol.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

// The facts that the next guard needs about a process of a detached package.
struct kept_process {
    request_id request;
    std::string label;
    std::string package;
    std::string command;  // the first word of its command
    std::string log_path;
    bool ends_whole = false;
    std::int32_t pid = 0;
    std::uint64_t start = 0;  // clock ticks since boot; with pid, this identifies the process
    std::string mark;
    MAINSTAY_FIELDS(request, label, package, command, log_path, ends_whole, pid, start, mark)
};

// An output pipe and the log that it goes to.
struct kept_output {
    unique_fd pipe;
    std::shared_ptr<log_file> log;
    pipe_reader reader{};
};

struct kept {
    std::string identity;  // of the guard that started them: first part of all their marks
    std::vector<kept_process> processes;
    std::vector<kept_output> outputs;  // one for each process, then the pipes that ended processes have left behind
};

// The socket at which the next guard asks for the kept processes. There is one per RUN_DIR.
class keeper {
public:
    // Opens the socket, or says why not. The next guard may connect from then on; run() answers it.
    [[nodiscard]] static result<keeper> open(const std::string& run_dir);
    // Call this in a separate process that has nothing else open. Returns when a guard has taken everything over.
    void run(kept& what, log_patience& of_logs);
    [[nodiscard]] int fd() const { return door_.get(); }

private:
    keeper(unique_fd door, std::string path) : door_(std::move(door)), path_(std::move(path)) {}

    unique_fd door_;
    std::string path_;
};

// Returns one shared log_file for each path, however many processes write to it.
using open_log = std::function<std::shared_ptr<log_file>(const std::string& path)>;

// Returns what the keeper holds, or nothing if there is no keeper. An error means that a keeper exists but gives no
// answer that we understand. Its packages must then not be started again.
[[nodiscard]] result<std::optional<kept>> take_over(const std::string& run_dir, const open_log& log_of);

}  // namespace mainstay::guard
