// Finds the processes that belong to one that we started: its session and group, its descendants, and processes that
// have left both but still carry our mark. process_table takes the snapshot.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace mainstay::guard {

// The pid and the session identify a process well enough: another process with both the same is in that session too.
struct process_info {
    pid_t pid = 0;
    pid_t parent = 0;
    pid_t group = 0;
    pid_t session = 0;
    bool zombie = false;
    bool first_thread_ended = false;
    bool in_container = false;  // it has a process namespace below ours
    bool has_threads = false;   // more than one
    std::string name;           // of its program, as ps shows it
    std::string mark;           // value of MAINSTAY_PROCESS, or empty
    std::string call;           // the plugin call that started it (call_mark), or empty
    std::uint64_t brand = 0;    // read only if there is no mark; 0 = none
    bool below_user = false;    // in a user's own systemd, where that user can give it any mark
    bool in_package_group = false;
    uid_t user = 0;  // the real one
};

[[nodiscard]] bool is_su(const process_info& process);  // or runuser

// The mark of a process is GUARD/PACKAGE/REQUEST, so all marks of a package begin alike. A process that a plugin starts
// for a part of a package has GUARD/PACKAGE/PART/REQUEST, with the request of the plugin host.
[[nodiscard]] std::string process_mark(std::string_view guard, std::string_view package, std::uint64_t request);
[[nodiscard]] std::string package_mark(std::string_view guard, std::string_view package);
[[nodiscard]] std::string part_mark(std::string_view guard, std::string_view package, std::string_view part);
// True for the mark of any package. These processes end with the lease.
[[nodiscard]] bool is_package_mark(std::string_view guard, std::string_view mark);
// True if the mark or the brand of the process is that of a package.
[[nodiscard]] bool is_of_a_package(std::string_view guard, const process_info& process);

// Makes a mark from MAINSTAY_CALL, which a plugin host sets for the processes of a call. Each guard's marks differ.
[[nodiscard]] std::string call_mark(std::string_view guard, std::string_view call);

void add_descendants(const std::vector<process_info>& all, std::set<pid_t>& members);

// Returns the living (not zombie) members of the tree of `root`, which led its own session. `root` may be gone. Pass 0
// if its pid may have been reused; then only the mark counts.
[[nodiscard]] std::vector<process_info> members_of(const std::vector<process_info>& all, pid_t root,
                                                   std::string_view mark);

// Returns the living processes whose mark begins with `mark_begin` (package_mark, part_mark) or that are in `group`,
// and their descendants without a mark.
[[nodiscard]] std::vector<process_info> marked_members_of(const std::vector<process_info>& all,
                                                          std::string_view mark_begin, const std::set<pid_t>& group);

// Returns the processes of a plugin call that has not ended: the descendants of the plugin host `root` (0 = it is
// gone), the processes with the mark of one of `calls`, and their groups and descendants. A server that an earlier call
// has left running is not included.
[[nodiscard]] std::vector<process_info> call_members_of(const std::vector<process_info>& all, pid_t root,
                                                        const std::set<std::string>& calls);

// Workers that replace themselves are gone before a signal reaches them. But a signal to their process group hits all
// of them at once. A group is killed only if it holds members alone, and if a child of ours keeps its number in use.
void kill_groups(const std::vector<process_info>& all, const std::vector<process_info>& members);

// True if `pid` was given out after `then` and not after `now`. Both are values of newest_pid(), which wraps around.
[[nodiscard]] bool is_newer(pid_t pid, pid_t then, pid_t now);

// A tree of processes that is being ended. The guard looks at it repeatedly until no member is left.
class ending_tree {
public:
    // Sends `signal` (0 = none) to `now`, the members in the snapshot `all`. Returns true if all are gone.
    bool is_gone(const std::vector<process_info>& all, std::vector<process_info> now, int signal);
    // The last signal has not reached all members.
    [[nodiscard]] bool missed_some() const { return missed_some_; }
    // The next look may show a member that has to get SIGTERM too.
    [[nodiscard]] bool wants_another_look() const { return missed_some_ || looks_left_ > 0; }
    [[nodiscard]] const std::vector<process_info>& members() const { return members_; }
    // A child that is forked around its parent's SIGTERM may be saving data, or may be a worker for which the parent
    // would wait for ever. It is spared until this call; then the next look tells it.
    void stop_sparing();

private:
    // What was known of a member when it got its SIGTERM.
    struct when_told {
        pid_t newest = 0;  // the newest process of the machine; 0 = not known
        std::string name;
        bool has_workers = false;  // it had children with its own name
    };

    void sort_new_children();
    [[nodiscard]] std::set<pid_t> helpers_of_told() const;
    void send(int signal);

    std::vector<process_info> members_;  // as of the last look
    std::set<pid_t> told_;               // members that got a signal
    std::set<pid_t> missed_;             // members that a signal did not reach, or that were overlooked
    std::map<pid_t, when_told> just_told_;
    int looks_left_ = 0;                                    // for children of `just_told_`
    pid_t newest_at_first_ = 0;                             // before the first signal
    std::set<pid_t> forked_meanwhile_;                      // between that and the signal to their parent
    std::set<std::pair<pid_t, std::string>> late_workers_;  // with their names, which an exec changes
    bool spares_doubtful_ = true;
    bool missed_some_ = true;  // also before the first look
    int kills_ = 0;            // looks with SIGKILL
    int looks_ = 0;            // looks that found the tree empty, but unidentified orphans elsewhere
};

}  // namespace mainstay::guard
