// What mainstayd and mainstay-guard say to each other (D9): one message per datagram of a
// SOCK_SEQPACKET socket pair, encoded by base/codec.hpp. The daemon finds its end at --guard-fd.
// The daemon starts with `hello`; before that the guard says nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"

namespace mainstay::guard {

// Raised when a message changes; both programs come from one package, so they must be equal.
inline constexpr std::uint32_t protocol_version = 7;
inline constexpr std::size_t message_bytes_max = 1U << 20U;
inline constexpr std::size_t tail_bytes_max = 4096;

// ---- daemon to guard -------------------------------------------------------------------------

struct daemon_hello {
    std::uint32_t version = protocol_version;
    MAINSTAY_FIELDS(version)
};

// Answered by `started` or `start_failed`, later by `exited`. A shell command is
// {"/bin/sh", "-c", command}.
struct start_process {
    request_id request;   // never used twice, not even by a later daemon
    std::string label;    // run_script, service:probe, plugin:strip
    std::string package;  // the process ends with the lease; empty = it belongs to no package
    std::vector<std::string> argv;
    // The whole environment; PATH is added when it is missing, and MAINSTAY_PROCESS always.
    std::vector<std::pair<std::string, std::string>> environment;
    std::string directory = "/";
    std::string log_file;             // absolute; empty = LOG_DIR/LABEL.log
    std::optional<duration> timeout;  // then SIGTERM, and SIGKILL after `grace`
    duration grace{5'000'000};
    // File descriptor 3 of the process is one end of a stream socket pair; the other end comes
    // with `started`.
    bool wants_socket = false;
    // True for services: when the first process has ended, all processes that it left are killed. Otherwise they keep
    // running, as after a script that starts a server.
    bool ends_whole = false;
    // For a plugin host: the PACKAGE/PART that owns the processes which its calls start.
    std::string serves = {};
    MAINSTAY_FIELDS(request, label, package, argv, environment, directory, log_file, timeout, grace, wants_socket,
                    ends_whole, serves)
};

// True for the label of a command that asks a service whether it is ready, or well.
[[nodiscard]] inline bool is_check(const std::string& label) {
    return label.starts_with("check:") || label.starts_with("ready:");
}

// SIGTERM, then SIGKILL after `grace`. Its end arrives as `exited`. Nothing happens when the
// process is gone.
struct kill_process {
    request_id request;
    duration grace{0};
    // False for a plugin host. The host is killed at once, with the processes of its running call. Servers that earlier
    // calls have started keep running.
    bool whole_tree = true;
    MAINSTAY_FIELDS(request, grace, whole_tree)
};

// After `end` (CLOCK_BOOTTIME) the guard kills all package processes and resets the node, unless a later lease has come
// or no package runs here. The last lease stays in force even when the daemon is gone.
struct set_lease {
    time_point end;
    bool packages = false;
    // Packages run here and must keep running, even if the daemon or the guard ends. No lease applies to them.
    bool detached = false;
    MAINSTAY_FIELDS(end, packages, detached)
};

// The daemon has safely received the result of `request`. The guard repeats an unacknowledged result to the next
// daemon, because a crash must not lose the end of a script.
struct got_exit {
    request_id request;
    MAINSTAY_FIELDS(request)
};

// The plugin host that ran this call is gone, so the guard kills the processes that the call has started. Answered by
// `call_ended` when none is left.
struct end_call {
    request_id call;  // as in MAINSTAY_CALL
    MAINSTAY_FIELDS(call)
};

struct reset_node {
    std::string reason;
    MAINSTAY_FIELDS(reason)
};

// The daemon is about to exit for good. The guard does not start it again, kills the remaining processes (unless
// packages are detached), and ends.
struct shut_down {
    MAINSTAY_FIELDS()
};

// Names this node's watchdog. The guard arms it, and feeds it while the lease holds or no package runs here, until an
// orderly end. Answered by `watchdog_is`, which is sent again after each change.
struct arm_watchdog {
    std::string path;
    duration timeout{0};
    MAINSTAY_FIELDS(path, timeout)
};

// The package has been halted, or only its `part` that a plugin or a script starts. Every process that still carries
// its mark gets SIGTERM, later SIGKILL. Answered by `package_cleared`, at once if there is no such process.
struct clear_package {
    request_id request;
    std::string package;
    std::string part = {};
    MAINSTAY_FIELDS(request, package, part)
};

// Writes a line from the daemon into a log that processes write to. The guard adds the date.
struct write_log {
    std::string path;
    std::string text;
    MAINSTAY_FIELDS(path, text)
};

// Asks whether the guard still looks after the processes here. Answered by `here`.
struct are_you_there {
    MAINSTAY_FIELDS()
};

// Sends SIGKILL to what the scripts and plugins of a package have left running, or only those of its `part`. Scripts
// and plugin calls that are under way go on. There is no answer. A `set_lease` takes it back.
struct kill_servers {
    std::string package;
    std::string part = {};
    MAINSTAY_FIELDS(package, part)
};

using to_guard = std::variant<daemon_hello, start_process, kill_process, set_lease, reset_node, shut_down, got_exit,
                              end_call, arm_watchdog, clear_package, write_log, are_you_there, kill_servers>;

// ---- guard to daemon -------------------------------------------------------------------------

struct living_process {
    request_id request;
    std::string label;
    std::string package;
    std::int32_t pid = 0;
    MAINSTAY_FIELDS(request, label, package, pid)
};

// Answers daemon_hello. An `exited` follows for each process whose end was not acknowledged. If a former daemon started
// a process that is neither living nor in an `exited`, that process is gone and its result is unknown.
struct guard_hello {
    std::uint32_t version = protocol_version;
    std::vector<living_process> living;
    time_point lease_end = time_point::min();  // the last lease that the guard was told
    std::uint32_t daemon_starts = 0;           // 1 for the first one
    bool detached = false;                     // as last told to this guard or to the one before it
    MAINSTAY_FIELDS(version, living, lease_end, daemon_starts, detached)
};

struct started {
    request_id request;
    std::int32_t pid = 0;
    MAINSTAY_FIELDS(request, pid)
};

// No process runs for this request, and no `exited` follows.
struct start_failed {
    request_id request;
    std::string reason;
    MAINSTAY_FIELDS(request, reason)
};

// The process has ended. After a timeout or a kill of the whole tree, the whole tree has ended. Answered by `got_exit`.
struct exited {
    request_id request;
    std::int32_t exit_code = 0;  // when signal is 0
    std::int32_t signal = 0;
    bool timed_out = false;  // of a service: some of its processes survive SIGKILL
    std::string tail;        // end of its output
    MAINSTAY_FIELDS(request, exit_code, signal, timed_out, tail)
};

struct call_ended {
    request_id call;
    MAINSTAY_FIELDS(call)
};

// This is also sent after guard_hello.
struct watchdog_is {
    duration timeout{0};  // W, as the device says; zero when none is armed
    std::string trouble;
    MAINSTAY_FIELDS(timeout, trouble)
};

// Processes in words: "812 nginx".
struct package_cleared {
    request_id request;
    std::vector<std::string> ended;   // these were told to end, and have ended
    std::vector<std::string> living;  // SIGKILL has not ended them in time
    MAINSTAY_FIELDS(request, ended, living)
};

struct here {
    MAINSTAY_FIELDS()
};

using from_guard =
    std::variant<guard_hello, started, start_failed, exited, call_ended, watchdog_is, package_cleared, here>;

}  // namespace mainstay::guard
