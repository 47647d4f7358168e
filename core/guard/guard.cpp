#include "guard/guard.hpp"

#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <time.h>

#include <algorithm>
#include <bitset>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <limits>
#include <set>

#include "base/safe_log.hpp"
#include "guard/brand.hpp"
#include "guard/directories.hpp"
#include "guard/record.hpp"
#include "guard/reserved_port.hpp"
#include "guard/times.hpp"

namespace mainstay::guard {

namespace {
constexpr std::int64_t room_patience_us = 15 * second_us;
constexpr std::int64_t room_again_us = second_us / 10;
constexpr std::int64_t strays_per_turn_us = second_us / 10;
constexpr std::size_t processes_max = 4096;
constexpr std::size_t unacknowledged_max = 4096;
constexpr std::ptrdiff_t strays_per_log_max = 128;
constexpr std::uint64_t files_spared = 32;  // to look at processes, to end them, to reset the node

std::string marked_identity() { return std::to_string(::getpid()) + '.' + std::to_string(start_of(::getpid())); }

// Labels become file names: nothing in them may climb out of the log directory.
std::string file_name(std::string label) {
    for (char& c : label) {
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
        if (!plain) c = '_';
    }
    return label.empty() ? "process" : label;
}

std::string dated(const std::string& text) {
    timespec now{};
    ::clock_gettime(CLOCK_REALTIME, &now);
    tm parts{};
    ::localtime_r(&now.tv_sec, &parts);
    char stamp[40];
    auto size = std::strftime(stamp, sizeof stamp, "%Y-%m-%d %H:%M:%S", &parts);
    return std::string(stamp, size) + "  " + text + '\n';
}

}  // namespace

std::string served_package(const start_process& what) { return what.serves.substr(0, what.serves.find('/')); }

guard::guard(guard_options options) : options_(std::move(options)), resetter_(options_.reset), collect_us_(never_us) {}

int guard::run() {
    now_us_ = boot_time_us();
    if (!prepare()) return 1;
    log("guard started on " + options_.node);
    while (exit_code_ < 0) {
        turn();
        tell_status();
        if (exit_code_ < 0) wait_for_something();
    }
    let_go_of_watchdog();
    // With a keeper it stands for the case that the keeper is killed.
    if (exit_code_ == 0 && !detached_) forget_record(options_.run_dir);
    groups_.tidy();
    log("guard ends");
    close_strays();
    return start_failed_ ? 1 : exit_code_;
}

bool guard::prepare() {
    identity_ = marked_identity();
    // A keeper lets go of the port when we take over from it, so this comes first.
    if (options_.reserved_port != 0) reserved_port_ = reserve_port(options_.reserved_port);
    // The guard needs several open files for each process that it watches. Its children get the former limit back: some
    // programs close every number up to it.
    open_files_ = limit_open_files(std::numeric_limits<std::uint64_t>::max());
    bool directories = make_directories(options_.log_dir, log_directory_mode) &&
                       make_directories(options_.run_dir, run_directory_mode);
    if (!directories) {
        std::fprintf(stderr, "mainstay-guard: can't make %s and %s: %s\n", options_.log_dir.c_str(),
                     options_.run_dir.c_str(), std::strerror(errno));
        return false;
    }
    if (!options_.foreground) {
        own_log_ = std::make_unique<log_file>(options_.log_dir + "/guard.log", options_.log_bytes_max);
    }
    sigset_t wanted;
    // A service may send its parent any signal. A real crash still ends us: the kernel unblocks that signal.
    sigfillset(&wanted);
    sigdelset(&wanted, SIGPIPE);
    ::sigprocmask(SIG_BLOCK, &wanted, nullptr);
    ::signal(SIGPIPE, SIG_IGN);
    signals_.reset(::signalfd(-1, &wanted, SFD_NONBLOCK | SFD_CLOEXEC));
    // Deadlines are in CLOCK_BOOTTIME: after a suspend they have passed, and the timer says so.
    timer_.reset(::timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC));
    // What double-forks away from us comes back to us.
    bool reaper = ::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0;
    bool is_set_up = signals_ && timer_ && reaper && looks_.start();
    if (!is_set_up) log(std::string("can't set up: ") + std::strerror(errno));
    if (!is_set_up || !take_over_former()) return false;
    groups_.open(identity_);
    return true;
}

std::int64_t guard::next_due_us() const {
    auto due = daemon_.backlog.empty() ? collect_us_ : now_us_;
    if (!daemon_.running && !shutting_down_ && ending_.empty()) due = std::min(due, daemon_.start_again_us);
    if (daemon_.running) due = std::min({due, daemon_.running->next_due_us(), daemon_.kill_us});
    for (const auto& [request, process] : processes_) due = std::min(due, process->next_due_us());
    if (!calls_ending_.empty()) due = std::min(due, calls_due_us_);
    if (!unswept_.empty()) due = std::min(due, sweep_us_);
    if (!starts_waiting_.empty()) due = std::min(due, starts_due_us_);
    for (const auto& [request, item] : clearings_) due = std::min(due, item.next_due_us());
    if (lease_packages_ && ending_.empty()) due = std::min(due, to_us(lease_end_));
    // While the reset command runs its end wakes us; looking all the time would take the processor from it.
    if (!ending_.empty()) due = std::min(due, resetter_.pid() != 0 ? resetter_.give_up_us() : reset_again_us_);
    if (!ending_.empty()) due = std::min(due, kill_again_us_);
    due = std::min(due, watchdog_.next_due_us(may_live()));
    if (shutting_down_) due = std::min(due, shutdown_kill_us_);
    return due;
}

void guard::wait_for_something() {
    std::vector<pollfd> polls{{signals_.get(), POLLIN, 0}, {timer_.get(), POLLIN, 0}, {looks_.fd(), POLLIN, 0}};
    if (daemon_.channel && !daemon_.channel->closed()) {
        short wanted = daemon_.channel->wants_write() ? POLLIN | POLLOUT : POLLIN;
        polls.push_back({daemon_.channel->fd(), wanted, 0});
    }
    if (daemon_.running) daemon_.running->add_polls(polls);
    for (const auto& [request, process] : processes_) process->add_polls(polls);
    for (const auto& stray : strays_) polls.push_back({stray.reader.awaited(stray.pipe.get()), POLLIN, 0});
    resetter_.add_polls(polls);

    auto due = next_due_us();
    itimerspec when{};
    // Zero would switch the timer off.
    auto at = std::max<std::int64_t>(due, 1);
    if (due != never_us) when.it_value = {at / second_us, at % second_us * 1000};
    ::timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &when, nullptr);
    // The daemon has the same real-time priority, and may be waiting for this processor.
    ::sched_yield();
    (void)::poll(polls.data(), polls.size(), -1);
    ready_.clear();
    for (const auto& item : polls)
        if (item.revents != 0) ready_.insert(item.fd);
    std::uint64_t expirations = 0;
    (void)!::read(timer_.get(), &expirations, sizeof expirations);
}

void guard::turn() {
    now_us_ = boot_time_us();
    log_patience_ = {};
    looks_.begin_turn();
    if (looks_.came_late()) use_late_look();
    read_signals();
    if (daemon_.running) watch_daemon();
    step_processes();
    begin_waiting();
    end_calls();
    end_servers();
    clear_packages();
    sweep();
    read_strays();
    if (now_us_ >= collect_us_) collect_orphans();
    // After the messages: a renewal that is already here counts.
    if (ending_.empty() && lease_has_ended()) {
        // The daemon first. It may reach the others, and would tell them that packages fail, while they are killed
        // here.
        if (daemon_.running) daemon_.running->kill_now(now_us_);
        end_node("the lease ended and nobody renewed it");
    }
    step_watchdog();
    if (!ending_.empty()) {
        try_reset();
    } else if (shutting_down_) {
        step_shutdown();
    } else if (!daemon_.running && now_us_ >= daemon_.start_again_us) {
        start_daemon();
    }
}

// ---- requests of the daemon ---------------------------------------------------------------------

std::string guard::mark_of(const start_process& message) const {
    const auto& serves = message.serves;
    auto slash = serves.find('/');
    auto request = message.request.value;
    if (slash != std::string::npos)
        return part_mark(identity_, serves.substr(0, slash), serves.substr(slash + 1)) + std::to_string(request);
    // A halt of its package must not end it.
    if (is_validation(message)) return process_mark(identity_, {}, request);
    // An external script can be taken out of a running package. What it has left behind is ended then.
    if (message.label.starts_with("external_"))
        return part_mark(identity_, message.package, message.label) + std::to_string(request);
    auto mark = process_mark(identity_, message.package, request);
    if (!message.ends_whole) return mark;
    static_assert(processes_max + unswept_max < brand_slots);
    std::bitset<brand_slots> taken;
    for (const auto& item : processes_)
        if (auto slot = slot_of(item.second->mark())) taken.set(*slot);
    for (const auto& item : unswept_)
        if (auto slot = slot_of(item.first)) taken.set(*slot);
    while (taken.test(request % brand_slots)) ++request;
    return with_slot(mark, request % brand_slots);
}

void guard::handle(const start_process& message) { begin(message, now_us_ + room_patience_us); }

// A halt script that was never begun has halted nothing, and would leave the package failed for good.
void guard::begin_waiting() {
    if (starts_waiting_.empty() || now_us_ < starts_due_us_) return;
    for (const auto& [request, item] : std::exchange(starts_waiting_, {})) begin(item.first, item.second);
}

void guard::begin(const start_process& message, std::int64_t give_up_us) {
    auto refuse = [&](std::string reason) { tell(start_failed{message.request, std::move(reason)}); };
    if (!ending_.empty()) return refuse("this node is being reset: " + ending_);
    if (processes_.size() >= processes_max)
        return refuse("the guard keeps " + std::to_string(processes_max) + " processes already");
    if (processes_.count(message.request) != 0) return refuse("request number used twice");
    if (!has_files_left(files_spared))
        return refuse("the guard has as many files open as it may, with " + std::to_string(processes_.size()) +
                      " processes: raise its limit (LimitNOFILE in its unit, or ulimit -Hn)");
    auto mark = mark_of(message);
    launch_request request{message.argv, message.environment, message.directory, message.wants_socket};
    request.brand = brand_of(mark);
    request.open_files = open_files_;
    request.is_service = message.label.starts_with("service:");
    request.environment.emplace_back("MAINSTAY_PROCESS", mark);
    if (message.label.starts_with("plugin:")) request.environment.emplace_back("MAINSTAY_RUN_DIR", options_.run_dir);
    if (!is_validation(message)) request.group = groups_.join(message.package);
    // A plugin host outlives a halt, so it stays outside. The programs that it runs join the group.
    if (auto group = groups_.join(served_package(message)); !group.empty())
        request.environment.emplace_back("MAINSTAY_GROUP", std::move(group));
    auto path =
        message.log_file.empty() ? options_.log_dir + '/' + file_name(message.label) + ".log" : message.log_file;
    auto file = log_of(path);
    // A user could keep the output of each check open, and use up the guard's files.
    request.discard_output = strays_of(*file) >= strays_per_log_max;
    if (request.discard_output)
        file->write(
            dated("the output of " + message.label + " is dropped: too many former processes still hold theirs"));
    auto child = launch(request);
    if (!child && is_full(child.error().message) && now_us_ < give_up_us) {
        starts_waiting_[message.request] = {message, give_up_us};
        starts_due_us_ = now_us_ + room_again_us;
        return;
    }
    if (!child) return refuse(child.error().message);
    processes_[message.request] =
        std::make_unique<process>(message, std::move(*child), std::move(mark), std::move(file), looks_, now_us_);
    if (detached_ && !message.package.empty()) keep_record();
}

void guard::handle(const kill_process& message) {
    if (starts_waiting_.erase(message.request) > 0) tell(start_failed{message.request, "ended before it could begin"});
    auto found = processes_.find(message.request);
    if (found != processes_.end()) found->second->end(now_us_, message.grace, message.whole_tree);
}

void guard::handle(const set_lease& message) {
    servers_ending_.clear();  // the packages have halted, or may run again
    lease_end_ = message.end;
    lease_packages_ = message.packages;
    if (std::exchange(detached_, message.detached) != message.detached) keep_record();
}

void guard::handle(const arm_watchdog& message) {
    watchdog_.want(message.path, message.timeout);
    // Else step_watchdog() tries it first, and tells the result.
    if (watchdog_.is_open() || message.path.empty()) tell(watchdog_is{watchdog_.timeout(), watchdog_.trouble()});
}

void guard::handle(const reset_node& message) { end_node("mainstayd asked: " + message.reason); }

void guard::handle(const shut_down& message) {
    (void)message;
    if (daemon_.is_replaced) return;
    shutting_down_ = left_in_order_ = true;
    shutdown_kill_us_ = never_us;
}

// ---- processes ---------------------------------------------------------------------------------

void guard::step_processes() {
    bool look_at_all = std::exchange(child_changed_, false);
    bool any_over = false;
    bool record_is_old = false;
    for (auto entry = processes_.begin(); entry != processes_.end();) {
        auto& process = *entry->second;
        auto news = look_at_all || !process.is_quiet(now_us_, ready_) ? process.step(now_us_) : process::news::none;
        if (news == process::news::started) {
            tell(started{entry->first, process.pid()}, process.take_socket());
            news = process.step(now_us_);
        }
        if (news == process::news::start_failed) tell(start_failed{entry->first, process.failure()});
        if (news == process::news::exited) finish(process);
        bool over = news == process::news::start_failed || news == process::news::exited;
        any_over = any_over || over;
        record_is_old = record_is_old || (over && detached_ && !process.what().package.empty());
        entry = over ? processes_.erase(entry) : std::next(entry);
    }
    if (any_over) collect_orphans();
    if (record_is_old) keep_record();
}

void guard::finish(process& ended) {
    const auto& what = ended.what();
    auto result = ended.result();
    // A server that is started again takes a zombie of its own for alive: PostgreSQL does not start beside one.
    if (what.package.empty() || is_check(what.label) || is_validation(what))
        tell(result);
    else
        told_after_reaping_.push_back(result.request);
    unacknowledged_[result.request] = std::move(result);
    // Requests are numbered upwards, so the first one is the oldest.
    if (unacknowledged_.size() > unacknowledged_max) unacknowledged_.erase(unacknowledged_.begin());
    if (ended.is_unswept()) sweep_later(ended);
    if (auto trouble = ended.log()->new_trouble(); !trouble.empty())
        log("output of " + ended.what().label + " is lost: " + trouble);
    // A server that a script left behind keeps its log. We never close a pipe that still has a writer: a new child of
    // ours has a copy for a moment, and its close would wait for the pipe's lock, which that writer can hold.
    if (auto output = ended.take_kept(); output.pipe) strays_.push_back(std::move(output));
}

std::ptrdiff_t guard::strays_of(const log_file& file) const {
    return std::count_if(strays_.begin(), strays_.end(), [&file](const auto& each) { return each.log.get() == &file; });
}

// The guard reads these pipes only for a limited time in each turn, because many writes to a slow disk would keep it
// from its other work. It begins the next turn with the pipes that it has not reached.
void guard::read_strays() {
    const auto end_us = boot_time_us() + strays_per_turn_us;
    auto next = strays_.begin();
    while (next != strays_.end() && boot_time_us() < end_us)
        next = next->reader.read(next->pipe.get(), *next->log, nullptr) ? std::next(next) : strays_.erase(next);
    std::rotate(strays_.begin(), next, strays_.end());
}

// The last close of a pipe waits for its lock, and a writer can hold that for ever. So a child closes them last.
void guard::close_strays() {
    std::vector<int> pipes;
    for (const auto& stray : strays_)
        if (stray.pipe) pipes.push_back(stray.pipe.get());
    auto until_closed = hold_in_a_child(std::move(pipes));
    strays_.clear();
}

const process* guard::sent_by(pid_t sender) const {
    for (const auto& [request, item] : processes_)
        if (item->pid() == sender) return item.get();
    return nullptr;
}

void guard::read_signals() {
    signalfd_siginfo info{};
    while (::read(signals_.get(), &info, sizeof info) == static_cast<ssize_t>(sizeof info)) {
        if (info.ssi_signo == SIGCHLD) {
            collect_soon();
            child_changed_ = true;
            continue_daemon();
            continue_plugins();
        } else if (const auto* sender = sent_by(static_cast<pid_t>(info.ssi_pid)); sender != nullptr) {
            // To end one's supervisor is a habit of scripts; here that is the node.
            log("a process of package " + sender->what().package + " (" + sender->what().label + ") has sent signal " +
                std::to_string(info.ssi_signo) + ": ignored");
        } else if (const auto pid = static_cast<pid_t>(info.ssi_pid);
                   (!daemon_.running || pid != daemon_.running->pid()) && is_our_descendant(pid)) {
            // A worker whose master has ended takes us for its parent.
            log("process " + std::to_string(pid) + " of a package or plugin has sent signal " +
                std::to_string(info.ssi_signo) + ": ignored");
        } else if (systemd_.is_there() && pid > 1 && ::kill(pid, 0) != 0) {
            // It may have been a script's /bin/kill. Without systemd, an administrator has no other way to stop us.
            log("process " + std::to_string(pid) + " has sent signal " + std::to_string(info.ssi_signo) +
                " and has ended, so it may have been part of a package: ignored. Use systemctl stop mainstay");
        } else if (static_cast<int>(info.ssi_signo) == SIGRTMIN) {
            replace_daemon();
        } else if (info.ssi_signo == SIGTERM || info.ssi_signo == SIGINT || info.ssi_signo == SIGQUIT) {
            log("told to end by signal " + std::to_string(info.ssi_signo) + " from process " + std::to_string(pid));
            // A halt script that is killed loses data: who asks twice for an end does not ask for that.
            if (info.ssi_signo == SIGQUIT)
                shutdown_kill_us_ = now_us_;
            else if (!shutting_down_)
                shutdown_kill_us_ = never_us;
            shutting_down_ = true;
            if (daemon_.running) ::kill(daemon_.running->pid(), SIGTERM);
        }
    }
}

// ---- logs --------------------------------------------------------------------------------------

std::shared_ptr<log_file> guard::new_log(const std::string& path) {
    log_rules rules{"# This is a log of Mainstay.\n", {}};
    const auto own = options_.log_dir + '/';
    if (!path.starts_with(own) || path.find('/', own.size()) != std::string::npos)
        rules.safe_path = own + safe_log_name(path);
    return std::make_shared<log_file>(path, options_.log_bytes_max, &log_patience_, std::move(rules));
}

std::shared_ptr<log_file> guard::log_of(const std::string& path) {
    std::erase_if(logs_, [](const auto& entry) { return entry.second.expired(); });
    auto& known = logs_[path];
    auto log = known.lock();
    if (!log) {
        // Who empties /var/log because a disk is full must not lose all that comes afterwards.
        (void)make_directories(options_.log_dir, log_directory_mode);
        log = new_log(path);
        known = log;
    }
    return log;
}

void guard::handle(const write_log& message) { log_of(message.path)->write(dated(message.text)); }

void guard::log(const std::string& text) {
    if (own_log_) return own_log_->write(dated(text));
    // The journal has a date of its own.
    auto line = ::getenv("JOURNAL_STREAM") != nullptr ? text + '\n' : dated(text);
    if (lines_lost_ > 0) line.insert(0, std::to_string(lines_lost_) + " lines were lost, because nobody read them\n");
    // Any user can stall the journal, so we never wait for its socket.
    auto sent = ::send(STDERR_FILENO, line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno == ENOTSOCK) sent = ::write(STDERR_FILENO, line.data(), line.size());
    lines_lost_ = sent < 0 ? lines_lost_ + 1 : 0;
}

}  // namespace mainstay::guard
