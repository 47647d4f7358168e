// The guard as a service of systemd: its status line, a start that fails, and a reload.
#include <signal.h>

#include "guard/guard.hpp"
#include "guard/times.hpp"

namespace mainstay::guard {

// cmake/service-steps reads this line.
void guard::tell_status() {
    auto line = options_.node + (detached_ ? " (detached): " : ": ");
    if (!ending_.empty()) {
        line += "this node ends: " + ending_;
    } else if (!daemon_.trouble.empty()) {
        line += daemon_.trouble;
    } else if (shutting_down_) {
        line += exit_code_ < 0 ? "leaving the cluster" : "stopped";
    } else if (daemon_.ready) {
        line += "mainstayd is ready, process " + std::to_string(daemon_.running->pid());
    } else {
        line += "mainstayd is starting";
    }
    systemd_.tell(daemon_.ready && !shutting_down_, line);
}

// The daemon asks for the first time when its socket for hactl is open.
void guard::handle(const are_you_there& /*message*/) {
    daemon_.ready = true;
    daemon_.trouble.clear();
    tell(here{});
}

// If no daemon has ever been ready, the guard ends, so that `systemctl start` fails. systemd tries again later.
void guard::daemon_failed(const std::string& why) {
    constexpr std::uint32_t tries = 5;
    if (std::exchange(daemon_.trouble, why) != why) log(why);
    if (!systemd_.waits() || daemon_.starts < tries || shutting_down_ || lease_packages_) return;
    start_failed_ = shutting_down_ = true;
    shutdown_kill_us_ = never_us;
}

// The daemon leaves in good order, so nobody fences the node, however long the next daemon takes.
void guard::replace_daemon() {
    if (!daemon_.running || shutting_down_) return;
    log("told to replace mainstayd");
    daemon_.is_replaced = true;
    daemon_.back_off_us = 0;
    ::kill(daemon_.running->pid(), SIGTERM);
}

}  // namespace mainstay::guard
