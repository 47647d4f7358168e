// One process that the guard was told to start, from fork to its last output. The guard's loop calls it when a
// descriptor is readable or a deadline is due, and asks what has become of the process.
#pragma once

#include <poll.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "guard/keeper.hpp"
#include "guard/launch.hpp"
#include "guard/log_file.hpp"
#include "guard/lookout.hpp"
#include "guard/protocol.hpp"
#include "guard/times.hpp"

namespace mainstay::guard {

// True for an external script that only checks a configuration. It belongs to no running package.
[[nodiscard]] inline bool is_validation(const start_process& what) { return what.label.rfind("validate:", 0) == 0; }
// True for the process that holds users.sock. It starts nothing, and a user can keep it from ending: nobody waits for
// it.
[[nodiscard]] inline bool is_user_door(const std::string& label) { return label == "plugin:users.sock"; }

class process {
public:
    // The news that the guard must report after a step.
    enum class news { none, started, start_failed, exited };

    process(start_process what, launched child, std::string mark, std::shared_ptr<log_file> log, lookout& looks,
            std::int64_t now_us);

    // Adopts a process that a former guard has started. It is not our child, so we learn that it ends but not how.
    process(const kept_process& known, kept_output output, lookout& looks);
    // Returns the description and the output pipe of the process, for the next guard.
    [[nodiscard]] kept_process keep() const;
    [[nodiscard]] kept_output take_kept() { return {std::move(child_.output), log_, std::move(reader_)}; }

    void add_polls(std::vector<pollfd>& polls) const;
    // True if the process just runs, and poll() has found nothing of it in `ready`. It needs no step() then.
    [[nodiscard]] bool is_quiet(std::int64_t now_us, const std::set<int>& ready) const;
    // After poll(): reads what is there. `now_us` is CLOCK_BOOTTIME.
    [[nodiscard]] news step(std::int64_t now_us);
    // Returns when step() is due even if nothing is readable; INT64_MAX = never.
    [[nodiscard]] std::int64_t next_due_us() const { return std::min(due_us_, wake_us_); }

    // SIGTERM now, SIGKILL after `grace`.
    void end(std::int64_t now_us, duration grace, bool whole_tree);
    // SIGKILL to every member at once.
    void kill_now(std::int64_t now_us);
    // If it is being killed and still there at that time, it is told as ended.
    void give_up_at(std::int64_t at_us) { give_up_us_ = at_us; }

    [[nodiscard]] const start_process& what() const { return what_; }
    [[nodiscard]] const std::string& mark() const { return mark_; }
    // After exited: nobody has looked whether this check has left processes behind.
    [[nodiscard]] bool is_unswept() const { return unswept_; }
    [[nodiscard]] pid_t pid() const { return child_.pid; }
    [[nodiscard]] std::string failure() const;  // after start_failed
    [[nodiscard]] exited result() const;        // after exited
    [[nodiscard]] unique_fd take_socket() { return std::move(child_.socket); }
    // Reads all that the process has written until now.
    void read_all_output();
    [[nodiscard]] const std::shared_ptr<log_file>& log() const { return log_; }

private:
    enum class phase { starting, running, ending, killing };

    void signal(int number) const;
    void ended_unseen(std::string_view why);
    void read_output();
    [[nodiscard]] bool has_last_output(std::int64_t now_us);
    [[nodiscard]] bool read_exec_result();
    void look_at_end();
    void wake_su(std::int64_t now_us);
    [[nodiscard]] bool does_without_look();
    [[nodiscard]] bool tell_to_end(std::int64_t now_us);
    void step_killing(std::int64_t now_us);
    // False while members of the tree live.
    [[nodiscard]] bool tree_is_gone(int signal);
    [[nodiscard]] bool is_over(std::int64_t now_us);
    [[nodiscard]] bool gives_up(std::int64_t now_us);

    lookout& looks_;
    lookout::moment since_;  // earlier looks tell nothing of what is asked now
    start_process what_;
    launched child_;
    std::string mark_;
    std::shared_ptr<log_file> log_;
    pipe_reader reader_;
    tail_buffer tail_{tail_bytes_max};
    phase phase_ = phase::starting;
    ending_tree tree_;
    bool whole_tree_ = false;
    bool ends_call_ = false;       // for a plugin host: end only the processes of its running call
    std::set<std::string> calls_;  // the marks of such calls
    bool ended_ = false;
    bool adopted_ = false;
    bool unswept_ = false;
    bool may_be_su_ = true;
    std::uint64_t start_ = 0;  // start time of an adopted process, whose pid may have been reused
    bool timed_out_ = false;
    bool was_too_slow_ = false;  // a service was still there when its time to end was over
    int looks_overdue_ = 0;
    int exit_code_ = 0;
    int signal_ = 0;
    int exec_errno_ = 0;
    std::int64_t due_us_;
    std::int64_t wake_us_ = never_us;  // the process is stopped; look at it again at this time
    std::int64_t kill_at_us_ = 0;
    std::int64_t half_time_us_ = never_us;         // between SIGTERM and SIGKILL
    std::optional<std::int64_t> untold_since_us_;  // it is to end, but the look at its tree has not come
    std::int64_t output_until_us_ = never_us;
    std::int64_t give_up_us_ = never_us;
    std::int64_t sweep_later_us_ = never_us;
};

}  // namespace mainstay::guard
