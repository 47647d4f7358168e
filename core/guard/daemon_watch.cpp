// Starts mainstayd, reads its messages, and starts it again when it has died.
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "guard/directories.hpp"
#include "guard/guard.hpp"
#include "guard/reserved_port.hpp"
#include "guard/times.hpp"

namespace mainstay::guard {

namespace {

constexpr std::int64_t back_off_first_us = 100'000;
constexpr std::int64_t back_off_max_us = 5 * second_us;
constexpr std::int64_t healthy_after_us = 60 * second_us;
constexpr std::int64_t deaf_grace_us = 2 * second_us;
constexpr std::size_t messages_per_turn = 65536;
constexpr std::int64_t backlog_per_turn_us = 10'000;

// Returns the signal that had stopped this child, or 0.
int continue_if_stopped(pid_t child) {
    siginfo_t info{};
    if (child <= 0 || ::waitid(P_PID, static_cast<id_t>(child), &info, WSTOPPED | WNOHANG) != 0 || info.si_pid == 0)
        return 0;
    ::kill(child, SIGCONT);
    return info.si_status;
}

// Hundreds of starts take seconds. If these messages waited behind them, a healthy node would reset itself.
bool is_urgent(const to_guard& message) {
    return std::holds_alternative<daemon_hello>(message) || std::holds_alternative<set_lease>(message) ||
           std::holds_alternative<are_you_there>(message) || std::holds_alternative<reset_node>(message);
}

}  // namespace

void guard::start_daemon() {
    daemon_.back_off_us = std::clamp(daemon_.back_off_us * 3 / 2, back_off_first_us, back_off_max_us);
    daemon_.start_again_us = now_us_ + daemon_.back_off_us;
    // Somebody may have held the port at the last try. It can be reserved only while no daemon has it.
    if (options_.reserved_port != 0)
        if (auto again = reserve_port(options_.reserved_port); again.size() > reserved_port_.size())
            reserved_port_ = std::move(again);
    // Whoever tidied /run up took its socket's place away.
    if (!make_directories(options_.run_dir, run_directory_mode))
        log("can't make " + options_.run_dir + ": " + std::strerror(errno));
    int ends[2] = {-1, -1};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        log(std::string("no socket for the daemon: ") + std::strerror(errno));
        return;
    }
    unique_fd ours(ends[0]);
    unique_fd theirs(ends[1]);
    start_process what{.label = "mainstayd"};
    what.argv = {options_.daemon,
                 "--config-dir",
                 options_.config_dir,
                 "--state-dir",
                 options_.state_dir,
                 "--run-dir",
                 options_.run_dir,
                 "--log-dir",
                 options_.log_dir,
                 "--node",
                 options_.node,
                 "--guard-fd",
                 "3"};
    if (!options_.plugin_dir.empty()) what.argv.insert(what.argv.end(), {"--plugin-dir", options_.plugin_dir});
    // Should we die, it has to fail the node itself (D9).
    if (!options_.reset.command.empty()) what.argv.insert(what.argv.end(), {"--reset-command", options_.reset.command});
    if (options_.reset.allow_reboot) what.argv.emplace_back("--allow-reboot");
    auto child = launch({.argv = what.argv,
                         .environment = {{"MAINSTAY_PROCESS", process_mark(identity_, {}, 0)},
                                         {"MAINSTAY_FORMER_FAILURE", daemon_.trouble},
                                         {"MAINSTAY_NAMED_AFTER_HOST", options_.named_after_host ? "yes" : "no"}},
                         .give = theirs.get()});
    if (!child) {
        log("mainstayd: " + child.error().message);
        return;
    }
    ++daemon_.starts;
    daemon_.started_us = now_us_;
    daemon_.said_hello = false;
    daemon_.kill_us = never_us;
    daemon_.channel = std::make_unique<daemon_channel>(std::move(ours));
    log("mainstayd started, process " + std::to_string(child->pid));
    daemon_.running = std::make_unique<process>(std::move(what), std::move(*child), std::string(),
                                                log_of(options_.log_dir + "/mainstayd.log"), looks_, now_us_);
}

void guard::watch_daemon() {
    auto news = daemon_.running->step(now_us_);
    if (news == process::news::started) news = daemon_.running->step(now_us_);
    // What it said before it died still counts, all of it: nothing comes after that.
    bool over = news == process::news::exited;
    read_messages();
    work_off_backlog(over ? never_us : now_us_ + backlog_per_turn_us);
    if (news == process::news::start_failed) {
        daemon_failed("mainstayd can't be started: " + daemon_.running->failure());
        daemon_died();
    } else if (news == process::news::exited) {
        auto result = daemon_.running->result();
        log("mainstayd ended " +
            (result.signal != 0 ? "by signal " + std::to_string(result.signal)
                                : "with exit code " + std::to_string(result.exit_code)) +
            (shutting_down_ ? "" : ", " + std::to_string(processes_.size()) + " processes go on"));
        if (result.signal != 0)
            daemon_failed("mainstayd failed: signal " + std::to_string(result.signal));
        else if (result.exit_code != 0)
            daemon_failed("mainstayd failed: " + last_words(result.tail));
        daemon_died();
    } else if (daemon_.channel && daemon_.channel->closed()) {
        // Dying, which takes its time with a core dump, or alive but deaf: then it has to go.
        daemon_.kill_us = now_us_ + deaf_grace_us;
        daemon_.channel.reset();
        daemon_.said_hello = false;
    } else if (now_us_ >= daemon_.kill_us) {
        log("mainstayd closed its socket or spoke nonsense; it is ended");
        daemon_.kill_us = never_us;
        daemon_.running->kill_now(now_us_);
    }
}

void guard::daemon_died() {
    daemon_.running.reset();
    collect_orphans();
    daemon_.channel.reset();
    starts_waiting_.clear();
    // In a reload or an upgrade no package is watched until the plugin hosts have ended, and a user can hold one.
    if (detached_ && (daemon_.is_replaced || shutting_down_))
        for (auto& [request, process] : processes_)
            if (process->what().package.empty()) process->give_up_at(now_us_ + 2 * shutdown_grace_us);
    daemon_.said_hello = daemon_.ready = daemon_.is_replaced = false;
    if (now_us_ - daemon_.started_us >= healthy_after_us) daemon_.back_off_us = 0;
    auto wait = daemon_.back_off_us == 0 ? 0 : daemon_.back_off_us;
    daemon_.start_again_us = std::max(now_us_, daemon_.started_us + wait);
    if (shutting_down_) shutdown_kill_us_ = std::min(shutdown_kill_us_, now_us_ + shutdown_grace_us);
}

void guard::read_messages() {
    if (!daemon_.channel) return;
    daemon_.channel->flush();
    for (std::size_t i = 0; i < messages_per_turn && daemon_.channel; ++i) {
        daemon_channel::arrived arrived;
        if (!daemon_.channel->receive(arrived)) return;
        if (is_urgent(arrived.message))
            std::visit([this](const auto& message) { handle(message); }, arrived.message);
        else
            daemon_.backlog.push_back(std::move(arrived.message));
    }
}

void guard::work_off_backlog(std::int64_t until_us) {
    while (!daemon_.backlog.empty()) {
        auto next = std::move(daemon_.backlog.front());
        daemon_.backlog.pop_front();
        std::visit([this](const auto& message) { handle(message); }, next);
        // Only starts are spread over turns. Services that end in one turn share a look at the processes.
        if (std::holds_alternative<start_process>(next) && boot_time_us() >= until_us) return;
    }
}

void guard::tell(const from_guard& message, unique_fd attached) {
    if (daemon_.channel && daemon_.said_hello) daemon_.channel->send(message, std::move(attached));
}

void guard::handle(const daemon_hello& message) {
    if (message.version != protocol_version) {
        log("mainstayd speaks protocol " + std::to_string(message.version) + ", this guard " +
            std::to_string(protocol_version) + ": install both from one package");
        daemon_.running->kill_now(now_us_);
        return;
    }
    guard_hello answer{.lease_end = lease_end_, .daemon_starts = daemon_.starts, .detached = detached_};
    for (const auto& [request, process] : processes_) {
        const auto& what = process->what();
        answer.living.push_back({request, what.label, what.package, process->pid()});
    }
    daemon_.said_hello = true;
    tell(answer);
    for (const auto& [request, result] : unacknowledged_) tell(result);
    told_after_reaping_.clear();
    if (watchdog_.timeout().count() > 0) tell(watchdog_is{watchdog_.timeout(), watchdog_.trouble()});
}

void guard::handle(const got_exit& message) { unacknowledged_.erase(message.request); }

// Nobody stops a daemon by a signal on purpose and wants the machine to be fenced for it.
void guard::continue_daemon() {
    if (!daemon_.running || !ending_.empty()) return;
    if (const int signal = continue_if_stopped(daemon_.running->pid()); signal != 0)
        log("mainstayd was stopped by signal " + std::to_string(signal) + "; it goes on");
}

// A stopped plugin host would make the next halt or fence wait for its whole time limit, and then fail.
void guard::continue_plugins() {
    for (const auto& [request, process] : processes_)
        if (process->what().label.starts_with("plugin:") && continue_if_stopped(process->pid()) != 0)
            log(process->what().label + " was stopped by a signal; it goes on");
}

}  // namespace mainstay::guard
