// Looks at the processes of this machine. Anybody can give a process of his own any mark, so marks are read of our
// descendants only: whatever a package's process does to its session, its group or its environment, it stays one.
#pragma once

#include <unistd.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "guard/process_tree.hpp"
#include "guard/timely_reader.hpp"

namespace mainstay::guard {

class process_table {
public:
    explicit process_table(std::string proc = "/proc", pid_t root = ::getpid()) : proc_(std::move(proc)), root_(root) {}

    // What a former guard started is no descendant of ours: from here on the brand of other processes counts too,
    // unless their control group shows that they are somebody else's.
    void take_over() { took_over_ = true; }

    // Everything alive now, with marks. Nothing when it could not be looked (no file or no memory to be had), which
    // says nothing of who lives.
    [[nodiscard]] std::optional<std::vector<process_info>> look();
    // ... without marks: cheaper.
    [[nodiscard]] std::optional<std::vector<process_info>> look_at_states() const;

private:
    [[nodiscard]] std::vector<process_info*> ours(std::vector<process_info>& all) const;
    [[nodiscard]] bool read_environments(const std::vector<process_info*>& processes);

    std::string proc_;
    pid_t root_;
    bool took_over_ = false;
    timely_reader environments_;
};

// When a process has started, in clock ticks since boot; with its number that names it for good. 0: there is none, or
// it could not be looked at in time.
[[nodiscard]] std::uint64_t start_of(pid_t pid);

// A tracer keeps a dead thread until he collects it, and its process can't end before that. Any thread can make its
// parent its tracer, so this collects the dead threads of a child.
void collect_threads(pid_t child);
// True if it has ended, also when a tracer still keeps some of its dead threads.
[[nodiscard]] bool has_ended(pid_t pid);

// What /proc/PID/status says. False when it is none.
[[nodiscard]] bool parse_status(std::string_view text, process_info& out);
// The start time in the text of /proc/PID/stat, or 0.
[[nodiscard]] std::uint64_t parse_start(std::string_view line);
// Takes the marks from the text of /proc/PID/environ.
void read_marks(std::string_view environment, process_info& out);

// Sends through a pidfd after a second look at its session, so that a number that was given away meanwhile is never
// hit. False when the process is gone.
bool signal_process(const process_info& process, int signal);

}  // namespace mainstay::guard
