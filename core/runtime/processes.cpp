#include "runtime/processes.hpp"

#include <poll.h>

#include <csignal>
#include <utility>

#include "guard/as_user.hpp"
#include "guard/process.hpp"

namespace mainstay::runtime {

processes::processes(int guard_fd, events calls) : client_(guard::unique_fd(guard_fd)), events_(std::move(calls)) {
    client_.send(guard::daemon_hello{});
}

void processes::readable() {
    guard::client::arrived item;
    while (client_.receive(item)) {
        if (const auto* hello = std::get_if<guard::guard_hello>(&item.message)) {
            hello_ = *hello;
            for (const auto& living : hello->living) {
                if (!living.label.starts_with("plugin:")) continue;
                if (!guard::is_user_door(living.label)) former_hosts_.insert(living.request);
                kill_host(living.request);
            }
            pass_hello_on();
        } else if (const auto* started = std::get_if<guard::started>(&item.message)) {
            if (hosts_.contains(started->request)) events_.host_started(started->request, std::move(item.attached));
        } else if (const auto* failed = std::get_if<guard::start_failed>(&item.message)) {
            if (hosts_.erase(failed->request) > 0) {
                events_.host_ended(failed->request, failed->reason);
            } else {
                tell_exit({.request = failed->request, .code = 127, .tail = failed->reason, .not_started = true});
            }
        } else if (const auto* gone = std::get_if<guard::exited>(&item.message)) {
            if (former_hosts_.erase(gone->request) > 0) {
                pass_hello_on();
            } else if (hosts_.erase(gone->request) > 0) {
                auto how = gone->signal != 0 ? "by signal " + std::to_string(gone->signal)
                                             : "with exit code " + std::to_string(gone->exit_code);
                auto why = gone->tail.empty() ? "its process ended " + how : gone->tail;
                // The last words of a plugin may have nothing to do with its crash.
                if (!gone->tail.empty() && gone->signal != 0 && gone->signal != SIGKILL)
                    why += "; then its process ended " + how;
                events_.host_ended(gone->request, why);
            } else {
                auto code = gone->signal != 0 ? -gone->signal : gone->exit_code;
                tell_exit({gone->request, code, gone->timed_out, gone->tail});
            }
            // Until then the guard tells it again to every daemon that says hello.
            client_.send(guard::got_exit{gone->request});
        } else if (const auto* over = std::get_if<guard::call_ended>(&item.message)) {
            events_.call_ended(over->call);
        } else if (const auto* cleared = std::get_if<guard::package_cleared>(&item.message)) {
            events_.cleared({cleared->request, cleared->ended, cleared->living});
        } else if (const auto* armed = std::get_if<guard::watchdog_is>(&item.message)) {
            events_.watchdog(*armed);
        } else if (std::holds_alternative<guard::here>(item.message)) {
            ++answered_;
        }
    }
    if (client_.closed()) events_.lost();
}

void processes::pass_hello_on() {
    if (!hello_ || !former_hosts_.empty()) return;
    events_.hello(*hello_);
    hello_.reset();
    for (auto& item : std::exchange(after_hello_, {})) events_.exited(std::move(item));
}

// Who dies while the hello is held back is listed in it as living: the end has to come behind it.
void processes::tell_exit(node::process_exited item) {
    if (hello_) {
        after_hello_.push_back(std::move(item));
    } else {
        events_.exited(std::move(item));
    }
}

void processes::run(const node::run_process& item) {
    guard::start_process out;
    out.request = item.request;
    out.label = item.label;
    out.package = item.package;
    out.argv = item.user.empty() ? item.argv : guard::command_as_user(item.user, item.argv);
    out.environment = item.environment;
    out.log_file = item.log_file;
    out.timeout = item.timeout;
    out.ends_whole = item.service || guard::is_check(item.label);
    if (!client_.send(out))
        tell_exit({item.request, 127, false, "its command and environment are too large for a process"});
}

void processes::kill(const node::kill_process& item) {
    client_.send(guard::kill_process{item.request, item.grace, true});
}

void processes::clear(const node::clear_package& item) {
    client_.send(guard::clear_package{item.request, item.package, item.part});
}

void processes::kill(const node::kill_servers& item) { client_.send(guard::kill_servers{item.package, item.part}); }

void processes::write_log(const node::write_log& item) { client_.send(guard::write_log{item.log_file, item.text}); }

void processes::run_host(request_id request, const std::string& instance, std::vector<std::string> argv,
                         std::string log_file) {
    hosts_[request] = true;
    guard::start_process out;
    out.request = request;
    out.label = "plugin:" + instance;
    out.argv = std::move(argv);
    out.log_file = std::move(log_file);
    out.wants_socket = true;
    // PACKAGE/RESOURCE; addresses and storage have two words there, and leave no servers.
    bool resource = instance.contains('/') && !instance.contains(' ');
    if (resource) out.serves = instance;
    client_.send(out);
}

// A server that a plugin started (by its init script) is the package's, not the host's.
void processes::kill_host(request_id request) { client_.send(guard::kill_process{request, duration{0}, false}); }
void processes::end_call(request_id call) { client_.send(guard::end_call{call}); }

void processes::lease(const node::set_lease& item) {
    client_.send(guard::set_lease{item.end, item.packages, item.detached});
}
void processes::arm_watchdog(const std::string& path, duration timeout) {
    // The guard is told of a removal too, so that it does not arm that watchdog later.
    if (std::exchange(wants_watchdog_, !path.empty()) || wants_watchdog_)
        client_.send(guard::arm_watchdog{path, timeout});
}
void processes::reset(const std::string& reason) { client_.send(guard::reset_node{reason}); }

// The daemon exits after this. A guard that misses the message resets the machine.
void processes::shut_down() {
    constexpr int patience_ms = 10'000;
    client_.send(guard::shut_down{});
    pollfd room{fd(), POLLOUT, 0};
    while (client_.wants_write() && ::poll(&room, 1, patience_ms) != 0) client_.flush();
}

void processes::ask() {
    ++asked_;
    client_.send(guard::are_you_there{});
}

}  // namespace mainstay::runtime
