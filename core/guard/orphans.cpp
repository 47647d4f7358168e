// Reaps the guard's children: the processes that it has started, and the orphans of those. Ends what checks have
// left behind.
#include <signal.h>
#include <sys/wait.h>

#include <algorithm>
#include <set>
#include <utility>

#include "guard/guard.hpp"
#include "guard/times.hpp"

namespace mainstay::guard {

namespace {

// Needs no look at the processes. Returns false if some may be left: the kernel names only the first ended child, so
// one that has to stay hides the others. Each call passes all living children, so many ended ones would take too long.
bool collect_unseen(const std::set<pid_t>& staying) {
    constexpr int children_max = 64;
    for (int i = 0; i < children_max; ++i) {
        siginfo_t info{};
        if (::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0 || info.si_pid == 0) return true;
        if (staying.contains(info.si_pid) || ::waitpid(info.si_pid, nullptr, WNOHANG | __WALL) <= 0) return false;
    }
    return false;
}

}  // namespace

void guard::collect_soon() { collect_us_ = std::min(collect_us_, now_us_ + second_us / 2); }

void guard::collect_orphans() {
    collect_us_ = never_us;
    if (!reap()) return;
    for (auto request : std::exchange(told_after_reaping_, {}))
        if (auto found = unacknowledged_.find(request); found != unacknowledged_.end()) tell(found->second);
}

// Returns false if it has to wait for a look. collect_orphans() is then called again.
bool guard::reap() {
    if (looks_.is_under_way()) return false;
    // While their zombies are there, nobody else gets their numbers.
    std::set<pid_t> staying{resetter_.pid()};
    if (daemon_.running) staying.insert(daemon_.running->pid());
    for (const auto& [request, process] : processes_) staying.insert(process->pid());
    if (collect_unseen(staying)) return true;
    auto [all, is_awaited] = looks_.look(0);
    if (!all || looks_.came_late()) collect_soon();
    if (!all) return !is_awaited;
    for (const auto& process : *all) {
        if (process.parent != ::getpid()) continue;
        if (process.has_threads) collect_threads(process.pid);
        if (!staying.contains(process.pid)) ::waitpid(process.pid, nullptr, WNOHANG);
    }
    return true;
}

// The list has a limit. If a mark is dropped, the halt of its package ends those processes.
void guard::sweep_later(const process& check) {
    unswept_.emplace_back(check.mark(), looks_.now());
    if (unswept_.size() > unswept_max) unswept_.pop_front();
}

// Checks come every second. Slow looks for them must not keep a processor busy.
void guard::sweep() {
    constexpr int pause_factor = 20;
    if (!looks_.came_late() && (unswept_.empty() || now_us_ < sweep_us_)) return;
    const auto all = looks_.look(0).all;
    sweep_us_ =
        now_us_ + second_us + (looks_.came_late() ? std::min(looks_.took_us() * pause_factor, 120 * second_us) : 0);
    if (!all) return;
    std::erase_if(unswept_, [&](const auto& item) {
        const auto left = members_of(*all, 0, item.first);
        for (const auto& process : left) signal_process(process, SIGKILL);
        return left.empty() && !looks_.look(item.second).is_awaited;
    });
}

}  // namespace mainstay::guard
