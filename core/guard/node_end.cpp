// Resets the node when its lease has ended, and ends the guard when its service is stopped.
#include <algorithm>

#include "guard/guard.hpp"
#include "guard/reset_note.hpp"
#include "guard/times.hpp"

namespace mainstay::guard {

bool guard::lease_has_ended() const { return lease_packages_ && now_us_ >= to_us(lease_end_); }

// Not once this node ends, and not past the lease: should killing and resetting fail, the watchdog does not.
bool guard::may_live() const { return ending_.empty() && (!lease_packages_ || boot_time_us() < to_us(lease_end_)); }

void guard::step_watchdog() {
    auto may_feed = [](void* who) { return static_cast<const guard*>(who)->may_live(); };
    if (!watchdog_.step(now_us_, may_feed, this)) return;
    const auto& trouble = watchdog_.trouble();
    log(trouble.empty() ? "watchdog armed, it fires after " + std::to_string(watchdog_.timeout().count() / 1000) + " ms"
                        : "watchdog: " + trouble);
    tell(watchdog_is{watchdog_.timeout(), trouble});
}

// Where something of a package may be left, the node has to end as its lease has.
void guard::let_go_of_watchdog() {
    if (!watchdog_.is_open()) return;
    if (lease_packages_ || !ending_.empty()) return log("the watchdog stays armed: packages may be left here");
    auto trouble = watchdog_.disarm();
    log(trouble.empty() ? "watchdog disarmed" : "watchdog: " + trouble);
}

void guard::end_node(const std::string& reason) {
    if (!ending_.empty()) return;
    ending_ = reason;
    log("this node ends: " + reason);
    looks_.stop_resting();
    (void)kill_packages();
    leave_reset_note(options_.state_dir, reason);
    reset_again_us_ = now_us_;
}

void guard::try_reset() {
    if (shutting_down_ && now_us_ >= shutdown_kill_us_) {
        // An administrator insists. The packages are dead already, the daemon must not look alive.
        if (daemon_.running) daemon_.running->kill_now(now_us_);
        exit_code_ = 1;
        return;
    }
    // A late look is there for this turn only. If it shows nothing alive, we don't wait for the next tick: that would
    // need a new look.
    if ((looks_.came_late() || now_us_ >= kill_again_us_) && !kill_packages()) reset_again_us_ -= look_again_us;
    if (!resetter_.is_over(now_us_) || now_us_ < reset_again_us_) return;
    if (!resetter_.outcome().empty()) log(resetter_.outcome());
    reset_again_us_ = now_us_ + second_us;
    bool alive = kill_packages();
    auto tried = resetter_.reset(ending_, now_us_);
    if (tried) {
        log(*tried);
        return;
    }
    // Nothing of this node may pass for alive, and the guard stays until the packages are dead.
    if (daemon_.running) daemon_.running->kill_now(now_us_);
    reset_again_us_ = now_us_ + look_again_us;
    if (alive) return;
    log(tried.error().message);
    exit_code_ = 1;
}

void guard::step_shutdown() {
    bool impatient = now_us_ >= shutdown_kill_us_;
    if (impatient) shutdown_kill_us_ = now_us_ + look_again_us;  // what hangs in the kernel is not gone at once
    if (daemon_.running) {
        if (impatient) daemon_.running->kill_now(now_us_);
        return;
    }
    // We can kill processes, but units, addresses and mounts would stay, and nobody would end them with the lease.
    if (lease_packages_ && !left_in_order_) {
        shutdown_kill_us_ = never_us;
        return end_node("the service ends, and its packages were not halted");
    }
    std::erase_if(processes_, [this](const auto& item) {
        if (!is_user_door(item.second->what().label)) return false;
        item.second->kill_now(now_us_);
        return true;
    });
    bool only_detached = detached_ && std::all_of(processes_.begin(), processes_.end(), [](const auto& item) {
                             return !item.second->what().package.empty();
                         });
    if (only_detached) return leave_to_keeper();
    // A tracer or a broken device can hold a killed process for ever. That must not hold up the machine's shutdown.
    if (impatient && !detached_) shutdown_ends_us_ = std::min(shutdown_ends_us_, now_us_ + shutdown_grace_us);
    if (now_us_ >= shutdown_ends_us_) {
        log("processes of packages were not seen to end after SIGKILL, and the service stops without waiting for them");
        exit_code_ = 1;
        return;
    }
    if (processes_.empty()) {
        // The next look is due at once; nothing else goes on any more.
        if (!kill_packages()) exit_code_ = 0;
        shutdown_kill_us_ = now_us_ + look_again_us;
        return;
    }
    if (shutdown_kill_us_ == never_us) shutdown_kill_us_ = now_us_ + shutdown_grace_us;
    for (auto& [request, process] : processes_) {
        if (detached_ && !process->what().package.empty()) continue;
        // With a plugin host what it has started for a detached package would go.
        if (impatient && detached_) process->end(now_us_, duration{0}, false);
        if (impatient && !detached_) process->kill_now(now_us_);
        // Again and again is the same as once: the earliest end counts.
        if (!impatient) process->end(now_us_, duration{shutdown_kill_us_ - now_us_}, !process->what().package.empty());
    }
}

}  // namespace mainstay::guard
