#include "guard/process.hpp"
#include "guard/times.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>

#include "base/unseen_end.hpp"

namespace mainstay::guard {

namespace {
constexpr std::int64_t kill_again_us = 100'000;
constexpr std::string_view by_former_guard = "it was started by a former guard";
constexpr std::string_view by_tracer = "a debugger keeps its exit code";

bool is_readable(int fd) {
    pollfd one{fd, POLLIN, 0};
    return fd >= 0 && ::poll(&one, 1, 0) > 0;
}

}  // namespace

process::process(start_process what, launched child, std::string mark, std::shared_ptr<log_file> log, lookout& looks,
                 std::int64_t now_us)
    : looks_(looks),
      since_(looks.advance()),
      what_(std::move(what)),
      child_(std::move(child)),
      mark_(std::move(mark)),
      log_(std::move(log)) {
    due_us_ = what_.timeout ? now_us + what_.timeout->count() : never_us;
    // Only the first message needs them, and a guard with many processes must stay small.
    what_.argv.resize(1);
    what_.environment.clear();
}

process::process(const kept_process& known, kept_output output, lookout& looks)
    : looks_(looks),
      since_(looks.advance()),
      mark_(known.mark),
      log_(std::move(output.log)),
      phase_(phase::running),
      adopted_(true),
      start_(known.start) {
    what_.request = known.request;
    what_.label = known.label;
    what_.package = known.package;
    what_.argv = {known.command};
    what_.ends_whole = known.ends_whole;
    child_.pid = known.pid;
    child_.output = std::move(output.pipe);
    child_.handle.reset(static_cast<int>(::syscall(SYS_pidfd_open, known.pid, 0)));
    due_us_ = never_us;
    if (child_.output) ::fcntl(child_.output.get(), F_SETFL, O_NONBLOCK);
    // Looked at once it is held: what has this number now is the same, or it is gone.
    if (auto start = start_of(known.pid); start != 0 && known.start != 0 && start != known.start) child_.handle.reset();
    if (!child_.handle) ended_unseen(by_former_guard);
}

kept_process process::keep() const {
    return {what_.request,
            what_.label,
            what_.package,
            what_.argv.front(),
            log_->path(),
            what_.ends_whole,
            static_cast<std::int32_t>(child_.pid),
            adopted_ ? start_ : start_of(child_.pid),
            mark_};
}

void process::ended_unseen(std::string_view why) {
    ended_ = true;
    exit_code_ = unseen_exit_code;
    tail_.append(nobody_saw_the_end + std::string(why) + '\n');
    // Its number may be free at any moment, and is not to be taken for its own any more.
    child_.pid = 0;
    due_us_ = 0;
}

void process::signal(int number) const {
    if (child_.handle) (void)::syscall(SYS_pidfd_send_signal, child_.handle.get(), number, nullptr, 0);
}

void process::add_polls(std::vector<pollfd>& polls) const {
    if (child_.exec_error) polls.push_back({child_.exec_error.get(), POLLIN, 0});
    if (child_.output) polls.push_back({reader_.awaited(child_.output.get()), POLLIN, 0});
    if (!ended_) polls.push_back({child_.handle.get(), POLLIN, 0});
}

bool process::is_quiet(std::int64_t now_us, const std::set<int>& ready) const {
    return phase_ == phase::running && !ended_ && now_us < next_due_us() && !ready.contains(child_.handle.get()) &&
           !ready.contains(reader_.awaited(child_.output.get()));
}

void process::read_output() {
    if (!child_.output) return;
    int pipe = child_.output.get();
    const bool is_own_program = what_.package.empty() && !is_validation(what_);
    if (!(is_own_program ? drain(pipe, *log_, &tail_) : reader_.read(pipe, *log_, &tail_))) child_.output.reset();
}

void process::read_all_output() {
    reader_.finish(*log_, &tail_);
    read_output();
    reader_.finish(*log_, &tail_);
}

// The guard does not stand still for this: a user may end many processes at once, and hold the locks of their pipes.
bool process::has_last_output(std::int64_t now_us) {
    constexpr std::int64_t patience_us = 200'000;
    read_output();
    due_us_ = output_until_us_ = std::min(output_until_us_, now_us + patience_us);
    return !reader_.is_reading() || now_us >= output_until_us_;
}

bool process::read_exec_result() {
    int code = 0;
    auto got = ::read(child_.exec_error.get(), &code, sizeof code);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return false;
    child_.exec_error.reset();
    if (got == static_cast<ssize_t>(sizeof code)) exec_errno_ = code;
    return true;
}

void process::look_at_end() {
    if (ended_ || !is_readable(child_.handle.get())) return;
    if (adopted_) return ended_unseen(by_former_guard);
    siginfo_t info{};
    // Left uncollected on purpose: while the zombie is there, nobody else gets its number.
    if (::waitid(P_PID, static_cast<id_t>(child_.pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0) return;
    if (info.si_pid == 0) return has_ended(child_.pid) ? ended_unseen(by_tracer) : void();
    ended_ = true;
    bool by_exit = info.si_code == CLD_EXITED;
    exit_code_ = by_exit ? info.si_status : 0;
    signal_ = by_exit ? 0 : info.si_status;
}

// su and runuser stop themselves when their child is paused, and stay stopped when it goes on. They would never tell
// of its end.
void process::wake_su(std::int64_t now_us) {
    siginfo_t info{};
    bool stopped = may_be_su_ && !ended_ && !adopted_ && !what_.package.empty() &&
                   ::waitid(P_PID, static_cast<id_t>(child_.pid), &info, WSTOPPED | WNOHANG | WNOWAIT) == 0 &&
                   info.si_pid != 0;
    if (stopped && wake_us_ != never_us && now_us < wake_us_ && !looks_.came_late()) return;
    wake_us_ = stopped ? now_us + second_us : never_us;
    auto all = stopped ? looks_.look(since_).all : nullptr;
    if (!all) return;
    auto is_own_su = [this](const process_info& other) { return other.pid == child_.pid && is_su(other); };
    auto is_server = [this](const process_info& other) { return other.parent == child_.pid && !other.zombie; };
    may_be_su_ = std::any_of(all->begin(), all->end(), is_own_su);
    if (may_be_su_ && std::none_of(all->begin(), all->end(), is_server)) signal(SIGCONT);
}

// A check whose result comes late counts as failed. So it never waits for a slow look.
bool process::does_without_look() {
    unswept_ = unswept_ || (is_check(what_.label) && (looks_.is_slow() || looks_.look(since_).is_awaited));
    return unswept_;
}

bool process::tree_is_gone(int signal) {
    if (does_without_look()) {
        // Our child is not reaped yet, so the number of its group is still its own.
        if (!adopted_ && child_.pid != 0) ::kill(-child_.pid, ended_ ? SIGKILL : signal);
        return true;
    }
    auto seen = looks_.look(since_).all;
    if (!seen) return false;
    if (whole_tree_ || !ends_call_) return tree_.is_gone(*seen, members_of(*seen, child_.pid, mark_), signal);
    auto all = *seen;
    // A script's user can give a process any call number. So only calls of this plugin host count.
    for (auto& other : all)
        if (other.mark != mark_) other.call.clear();
    auto members = call_members_of(all, ended_ ? 0 : child_.pid, calls_);
    for (const auto& member : members) {
        if (!member.call.empty()) calls_.insert(member.call);
    }
    return tree_.is_gone(all, std::move(members), signal);
}

void process::end(std::int64_t now_us, duration grace, bool whole_tree) {
    if (phase_ == phase::killing) return;
    bool first = phase_ != phase::ending;
    auto kill_at = now_us + std::max<std::int64_t>(grace.count(), 0);
    // Asked twice: the earlier end counts.
    kill_at_us_ = first ? kill_at : std::min(kill_at, kill_at_us_);
    whole_tree_ = whole_tree_ || whole_tree;
    phase_ = phase::ending;
    if (!untold_since_us_) due_us_ = std::min(kill_at_us_, now_us + look_again_us);
    if (!first) return;
    ends_call_ = !whole_tree_ && !ended_;
    since_ = looks_.now();
    untold_since_us_ = now_us;
    // A plugin host must not go on with its call, nor exit, before we know its children.
    if (ends_call_) signal(SIGSTOP);
    if (!tell_to_end(now_us) && ends_call_) since_ = looks_.advance();
}

// Returns false while the look is awaited. The time to end begins only with the signal.
bool process::tell_to_end(std::int64_t now_us) {
    if (!untold_since_us_) return true;
    due_us_ = now_us + look_again_us;
    if ((whole_tree_ || ends_call_) && !does_without_look() && looks_.look(since_).is_awaited) return false;
    kill_at_us_ += now_us - *untold_since_us_;
    half_time_us_ = now_us + (kill_at_us_ - now_us) / 2;
    untold_since_us_.reset();
    due_us_ = std::min(kill_at_us_, due_us_);
    if (ends_call_) {
        // A plugin host: what it is at ends with it, and without a word of it. The first step is for who
        // its children are, the second signals them.
        (void)tree_is_gone(0);
        signal(SIGKILL);
        (void)tree_is_gone(SIGKILL);
    } else if (whole_tree_) {
        (void)tree_is_gone(SIGTERM);
    }
    return true;
}

void process::kill_now(std::int64_t now_us) {
    untold_since_us_.reset();
    phase_ = phase::killing;
    due_us_ = now_us + look_again_us;
    whole_tree_ = true;
    // The tree first: once its head is gone, nobody knows whose children those without our mark were.
    (void)tree_is_gone(SIGKILL);
    if (!ended_) signal(SIGKILL);
}

// After its first process has ended: is everything gone that has to go with it?
bool process::is_over(std::int64_t now_us) {
    if (!ended_) return false;
    bool wait_for_tree = phase_ == phase::running || phase_ == phase::starting ? what_.ends_whole : whole_tree_;
    if (!wait_for_tree && !ends_call_) return true;
    // A service that died by itself takes what it left along at once.
    bool kill = phase_ != phase::ending || ends_call_ || now_us >= kill_at_us_;
    // A shell may have begun its command just after everybody was told to end.
    if (tree_is_gone(kill ? SIGKILL : whole_tree_ ? SIGTERM : 0)) return true;
    // A shell ends at once, but its server may need SIGKILL. We report that kill, because data may be lost.
    if (kill && phase_ == phase::ending && what_.ends_whole) was_too_slow_ = true;
    if (kill) {
        phase_ = phase::killing;
        whole_tree_ = whole_tree_ || !ends_call_;
    }
    // The result of a check waits only a second, because another user may hold a process that has its mark.
    if (is_check(what_.label) && !timed_out_) {
        sweep_later_us_ = std::min(sweep_later_us_, now_us + second_us);
        unswept_ = now_us >= sweep_later_us_;
    }
    due_us_ = now_us + look_again_us;
    return false;
}

// What a tracer or a broken device holds survives SIGKILL. A service is then told as ended and timed out, so that its
// package fails and does not wait for ever. The time is long, because a server with much memory is slow to die.
bool process::gives_up(std::int64_t now_us) {
    constexpr std::int64_t patience_us = 60 * second_us;
    if ((!what_.ends_whole && give_up_us_ == never_us) || phase_ != phase::killing) return false;
    give_up_us_ = std::min(give_up_us_, now_us + patience_us);
    // Slow looks may have used the time up. Then the first one kills, and the next may see processes still dying.
    constexpr int looks_max = 2;
    if (now_us < give_up_us_ || looks_.look(since_).is_awaited || ++looks_overdue_ <= looks_max) return false;
    timed_out_ = true;
    return true;
}

void process::step_killing(std::int64_t now_us) {
    due_us_ = now_us + kill_again_us;
    if (whole_tree_) (void)tree_is_gone(SIGKILL);
    if (gives_up(now_us)) ended_unseen("it survives SIGKILL");
    if (ended_ || adopted_ || is_readable(child_.handle.get())) return;
    collect_threads(child_.pid);
    if (has_ended(child_.pid) && !is_readable(child_.handle.get())) ended_unseen(by_tracer);
}

process::news process::step(std::int64_t now_us) {
    read_output();
    look_at_end();
    wake_su(now_us);
    if (child_.exec_error && read_exec_result()) {
        if (exec_errno_ != 0) {
            read_all_output();
            return news::start_failed;
        }
        if (phase_ == phase::starting) phase_ = phase::running;
        return news::started;
    }
    if (!tell_to_end(now_us)) return news::none;
    if (now_us >= half_time_us_) {
        half_time_us_ = never_us;
        tree_.stop_sparing();
    }
    if (ended_) {
        if (!is_over(now_us) && !gives_up(now_us)) return news::none;
        return has_last_output(now_us) ? news::exited : news::none;
    }
    const bool needs_look = phase_ == phase::ending || phase_ == phase::killing;
    if (now_us < due_us_ && !(needs_look && looks_.came_late())) return news::none;
    switch (phase_) {
        case phase::starting:
        case phase::running:
            timed_out_ = true;
            end(now_us, what_.grace, true);
            break;
        case phase::ending:
            due_us_ = std::min(kill_at_us_, now_us + look_again_us);
            if (now_us >= kill_at_us_) {
                bool whole = whole_tree_;
                was_too_slow_ = what_.ends_whole;
                phase_ = phase::killing;
                due_us_ = now_us + kill_again_us;
                if (whole) (void)tree_is_gone(SIGKILL);
                signal(SIGKILL);
            } else if (whole_tree_ && tree_.wants_another_look()) {
                (void)tree_is_gone(SIGTERM);
            }
            break;
        case phase::killing:
            step_killing(now_us);
            break;
    }
    return news::none;
}

std::string process::failure() const { return what_.argv.front() + ": " + exec_error_text(exec_errno_); }

exited process::result() const {
    return {what_.request, was_too_slow_ ? 0 : exit_code_, was_too_slow_ ? SIGKILL : signal_, timed_out_, tail_.text()};
}

}  // namespace mainstay::guard
