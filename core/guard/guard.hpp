// mainstay-guard is the parent of mainstayd and of everything that the daemon starts (D9). When the daemon dies, the
// guard keeps the other processes and starts the daemon again. If the daemon does not renew the lease in time, the
// guard ends the packages and resets the node. One poll loop decides everything; other threads only read and write
// for it. It parses only our daemon's messages.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "guard/clearing.hpp"
#include "guard/client.hpp"
#include "guard/keeper.hpp"
#include "guard/package_groups.hpp"
#include "guard/process.hpp"
#include "guard/reset.hpp"
#include "guard/service_manager.hpp"
#include "guard/watchdog.hpp"

namespace mainstay::guard {

struct guard_options {
    std::string daemon;  // path of mainstayd
    std::string config_dir = "/etc/mainstay";
    std::string state_dir = "/var/lib/mainstay";
    std::string run_dir = "/run/mainstay";
    std::string log_dir = "/var/log/mainstay";
    std::string plugin_dir;  // empty = the daemon's default
    std::string node;
    bool named_after_host = false;
    reset_options reset;
    std::uint16_t reserved_port = 0;  // 0 = none
    bool foreground = false;          // log to stderr instead of LOG_DIR/guard.log
    std::uint64_t log_bytes_max = log_file::bytes_max_default;
};

// The package whose resource a plugin host runs. Empty for other processes.
[[nodiscard]] std::string served_package(const start_process& what);

class guard {
public:
    explicit guard(guard_options options);

    // Returns 0 when the guard was told to shut down, and 1 when the node can't be reset or started.
    [[nodiscard]] int run();

private:
    static constexpr std::size_t unswept_max = 256;

    // The state of the daemon. `running` is empty between its death and the next start.
    struct daemon_state {
        std::unique_ptr<process> running;
        std::unique_ptr<daemon_channel> channel;
        std::deque<to_guard> backlog;  // read, and not carried out yet
        bool said_hello = false;
        bool ready = false;        // it answers hactl
        bool is_replaced = false;  // the guard goes on when this daemon leaves
        std::string trouble;       // why the last daemon failed; kept until another is ready
        std::uint32_t starts = 0;
        std::int64_t started_us = 0;
        std::int64_t kill_us = 0;  // when to kill a daemon that has closed its socket but still lives
        std::int64_t start_again_us = 0;
        std::int64_t back_off_us = 0;
    };

    [[nodiscard]] bool prepare();
    void wait_for_something();
    [[nodiscard]] std::int64_t next_due_us() const;
    void turn();

    void start_daemon();
    void watch_daemon();
    void daemon_died();
    void read_messages();
    void work_off_backlog(std::int64_t until_us);
    void handle(const daemon_hello& message);
    void handle(const start_process& message);
    void begin(const start_process& message, std::int64_t give_up_us);
    void begin_waiting();
    [[nodiscard]] std::string mark_of(const start_process& message) const;
    void handle(const kill_process& message);
    void handle(const set_lease& message);
    void handle(const reset_node& message);
    void handle(const shut_down& message);
    void handle(const got_exit& message);
    void handle(const end_call& message);
    void handle(const arm_watchdog& message);
    void handle(const clear_package& message);
    void handle(const kill_servers& message);
    void handle(const write_log& message);
    void handle(const are_you_there& message);
    void tell(const from_guard& message, unique_fd attached = {});

    void step_processes();
    void finish(process& ended);
    void end_calls();
    void end_servers();
    void clear_packages();
    void use_late_look();
    // Null if no look can be had now.
    [[nodiscard]] std::shared_ptr<const std::vector<process_info>> look_at_processes(lookout::moment since);
    [[nodiscard]] std::ptrdiff_t strays_of(const log_file& file) const;
    void read_strays();
    void close_strays();
    void read_signals();
    [[nodiscard]] const process* sent_by(pid_t sender) const;  // null unless a package has started the sender
    void collect_orphans();
    [[nodiscard]] bool reap();
    void collect_soon();
    void sweep_later(const process& check);
    void sweep();
    void continue_daemon();
    void continue_plugins();

    [[nodiscard]] bool lease_has_ended() const;
    // Says whether the node may live at this very moment. Only then is the watchdog fed.
    [[nodiscard]] bool may_live() const;
    void step_watchdog();
    void let_go_of_watchdog();
    void end_node(const std::string& reason);
    void try_reset();
    // Returns true if a process was still alive.
    bool kill_packages();
    void step_shutdown();

    // service.cpp
    void tell_status();
    void daemon_failed(const std::string& why);
    void replace_daemon();

    // detached.cpp: packages that outlive this guard (SG 7.4)
    [[nodiscard]] bool take_over_former();
    void take_over_kept(kept& all);
    void keep_record();
    void leave_to_keeper();
    [[noreturn]] void be_keeper(keeper& door);

    void log(const std::string& text);
    std::shared_ptr<log_file> new_log(const std::string& path);
    std::shared_ptr<log_file> log_of(const std::string& path);

    guard_options options_;
    std::string identity_;  // first part of all marks
    std::int64_t now_us_ = 0;
    std::uint64_t open_files_ = 0;  // the soft limit that the guard was started with
    bool blind_ = false;            // the last attempt to read the process table failed
    unique_fd signals_;
    unique_fd timer_;
    std::vector<unique_fd> reserved_port_;
    std::set<int> ready_;        // the descriptors that have ended the last wait
    bool child_changed_ = true;  // a SIGCHLD has come since the processes were looked at
    log_patience log_patience_;
    std::unique_ptr<log_file> own_log_;
    std::uint64_t lines_lost_ = 0;  // on the way to the journal

    lookout looks_;
    lookout::moment all_end_since_ = 0;  // when the guard began to kill all packages; 0 = it has not
    std::set<std::pair<std::string, std::string>> servers_ending_;  // packages and parts; they wait for a look
    lookout::moment servers_end_since_ = 0;
    std::int64_t tell_slow_look_us_ = 0;
    daemon_state daemon_;
    std::map<request_id, std::unique_ptr<process>> processes_;
    std::map<request_id, exited> unacknowledged_;
    std::vector<request_id> told_after_reaping_;  // their ends are in unacknowledged_
    std::vector<kept_output> strays_;
    // The marks of checks that have ended while looks were slow.
    std::deque<std::pair<std::string, lookout::moment>> unswept_;
    std::int64_t sweep_us_ = 0;
    // These starts wait until the machine has room for another process. Each has a time at which it gives up.
    std::map<request_id, std::pair<start_process, std::int64_t>> starts_waiting_;
    std::int64_t starts_due_us_ = 0;
    std::map<request_id, std::pair<ending_tree, lookout::moment>> calls_ending_;
    std::int64_t calls_due_us_ = 0;
    std::map<request_id, clearing> clearings_;
    package_groups groups_;
    std::map<std::string, std::weak_ptr<log_file>> logs_;

    time_point lease_end_ = time_point::min();
    bool lease_packages_ = false;
    bool detached_ = false;  // packages run here and must outlive this guard
    std::int64_t keeper_again_us_ = 0;
    std::string ending_;  // why this node is being reset; empty = it is not
    node_resetter resetter_;
    watchdog_keeper watchdog_;
    std::int64_t reset_again_us_ = 0;
    std::int64_t kill_again_us_ = never_us;  // kill_packages() has had no look
    std::int64_t collect_us_;
    std::int64_t shutdown_kill_us_ = 0;
    std::int64_t shutdown_ends_us_ = never_us;  // the guard exits then, whatever has survived SIGKILL
    bool shutting_down_ = false;
    bool left_in_order_ = false;  // the daemon has halted what it could
    service_manager systemd_;
    bool start_failed_ = false;
    int exit_code_ = -1;
};

}  // namespace mainstay::guard
