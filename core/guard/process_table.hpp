// Reads the processes of this machine. Any user can give any mark to a process of their own, so we read marks only from
// our descendants. A package's process stays our descendant, whatever it does to its session, group or environment.
#pragma once

#include <unistd.h>

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/su_session.hpp"
#include "guard/environments.hpp"
#include "guard/process_tree.hpp"

namespace mainstay::guard {

class process_table {
public:
    explicit process_table(std::string proc = "/proc", pid_t root = ::getpid(), std::string sessions = sessions_folder)
        : proc_(std::move(proc)), root_(root), sessions_(std::move(sessions)) {}

    // The processes of a former guard are not our descendants. After this call the brands of other processes count too,
    // unless their control group shows that they belong to somebody else.
    void take_over() { took_over_ = true; }

    // Returns all living processes with their marks. Returns nothing if we ran out of descriptors, memory or time; that
    // says nothing about which processes live. A child of ours that has ended during the look counts as living.
    [[nodiscard]] std::optional<std::vector<process_info>> look();
    // Like look(), but without marks, which is cheaper.
    [[nodiscard]] std::optional<std::vector<process_info>> look_at_states() const;

private:
    [[nodiscard]] bool is_of_a_stranger(pid_t pid, std::string_view group, std::string_view own_group,
                                        bool& blind) const;
    [[nodiscard]] std::vector<process_info*> ours(std::vector<process_info>& all, bool& blind) const;
    void keep_ended_alive(std::vector<process_info>& all, const std::set<pid_t>& ended_before);

    std::string proc_;
    pid_t root_;
    std::string sessions_;
    bool took_over_ = false;
    std::set<pid_t> zombies_;  // our children that the last look found dead
    environments environments_;
};

// Returns the start time of a process in clock ticks since boot. Together with the pid it identifies the process.
// Returns 0 if there is no such process, or if it could not be read in time.
[[nodiscard]] std::uint64_t start_of(pid_t pid);

// Returns the pid that was given out last, or 0 if that can't be read.
[[nodiscard]] pid_t newest_pid();

// False also if the process is gone, or could not be read in time.
[[nodiscard]] bool is_our_descendant(pid_t pid);

// Reaps the dead threads of a child. A dead thread stays until its tracer reaps it, and its process can't end before
// that. Any thread can make its parent, the guard, its tracer.
void collect_threads(pid_t child);
// True if the process has ended, even if a tracer still keeps some of its dead threads.
[[nodiscard]] bool has_ended(pid_t pid);

// Parses the text of /proc/PID/status. Returns false if the text is not valid.
[[nodiscard]] bool parse_status(std::string_view text, process_info& out);
// The start time in the text of /proc/PID/stat, or 0.
[[nodiscard]] std::uint64_t parse_start(std::string_view line);

// Checks the session of the process again, then sends the signal through a pidfd. So it never hits another process that
// has reused the pid. Returns false if the process is gone.
bool signal_process(const process_info& process, int signal);

}  // namespace mainstay::guard
