// SG 7.4: this guard ends and its packages go on, or it begins and takes over those of a former one.
#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include <cerrno>
#include <cstring>
#include <set>

#include "guard/guard.hpp"
#include "guard/record.hpp"

namespace mainstay::guard {

namespace {

// The lock that says that a guard runs, the sockets of the daemon, the watchdog: all of it would live on in the keeper.
void close_all_but(const std::set<int>& keep) {
    std::vector<int> open;
    std::unique_ptr<DIR, int (*)(DIR*)> list(::opendir("/proc/self/fd"), ::closedir);
    if (!list) return;
    while (const auto* entry = ::readdir(list.get())) {
        int fd = static_cast<int>(::strtol(entry->d_name, nullptr, 10));
        bool own = fd == ::dirfd(list.get());
        if (entry->d_name[0] != '.' && fd > 2 && !own && keep.count(fd) == 0) open.push_back(fd);
    }
    list.reset();
    for (int fd : open) ::close(fd);
}

}  // namespace

// Whoever starts what runs already would run it twice: with a keeper that can't be understood there is no guard.
bool guard::take_over_former() {
    auto found = take_over(options_.run_dir, [this](const std::string& path) { return log_of(path); });
    if (!found) {
        log(found.error().message);
        return false;
    }
    auto record = read_record(options_.run_dir);
    if (*found) {
        take_over_kept(**found);
    } else if (record && record->detached) {
        // Its keeper, or itself, was killed. What prints loses its reader with it; what lives on is taken over.
        kept all{record->identity, std::move(record->processes), {}};
        for (const auto& item : all.processes) all.outputs.push_back({{}, log_of(item.log_path)});
        log("the guard before this one ended without a keeper");
        take_over_kept(all);
    } else if (auto left = record ? end_leftovers(record->identity) : leftovers::gone; left == leftovers::unknown) {
        log("can't see whether the processes of the guard before this one have ended");
        return false;
    } else if (left == leftovers::alive) {
        // Their packages can start nowhere until this machine has booted.
        identity_ = record->identity;
        now_us_ = boot_time_us();
        end_node("processes of packages from before the last stop survive SIGKILL");
        return true;
    }
    if (record && record->identity != identity_) {
        groups_.open(record->identity);
        groups_.tidy();
    }
    keep_record();
    return true;
}

void guard::take_over_kept(kept& all) {
    identity_ = all.identity;
    detached_ = true;
    looks_.take_over();
    for (std::size_t i = 0; i < all.outputs.size(); ++i) {
        if (i >= all.processes.size()) {
            strays_.push_back(std::move(all.outputs[i]));
            continue;
        }
        const auto& item = all.processes[i];
        processes_[item.request] = std::make_unique<process>(item, std::move(all.outputs[i]), looks_);
    }
    log("took over " + std::to_string(processes_.size()) + " processes of detached packages");
}

// A change that was under way goes on after a detach, so processes still begin and end.
void guard::keep_record() {
    guard_record record{identity_, detached_, {}};
    for (const auto& [request, process] : processes_)
        if (detached_ && !process->what().package.empty()) record.processes.push_back(process->keep());
    if (auto done = write_record(options_.run_dir, record); !done) log(done.error().message);
}

void guard::leave_to_keeper() {
    if (now_us_ < keeper_again_us_) return;
    keeper_again_us_ = now_us_ + 5 * 1'000'000;
    shutdown_kill_us_ = keeper_again_us_;
    for (auto& [request, process] : processes_) process->read_all_output();
    for (auto& item : strays_) item.reader.finish(*item.log, nullptr);
    auto door = keeper::open(options_.run_dir);
    int ends[2] = {-1, -1};
    bool piped = ::pipe2(ends, O_CLOEXEC) == 0;
    unique_fd lets_go(ends[0]);
    unique_fd holds(ends[1]);
    auto child = door && piped ? ::fork() : -1;
    if (child == 0) be_keeper(*door);
    if (child < 0) {
        // Without one they would lose what they write to, and end by it one after the other.
        log("can't leave detached packages to a keeper, this guard stays: " +
            (door ? std::string(std::strerror(errno)) : door.error().message));
        return;
    }
    // It has closed all that is this guard's: the next one finds the lock free as soon as this one has ended.
    holds.reset();
    char nothing = 0;
    (void)!::read(lets_go.get(), &nothing, 1);
    log("leaves " + std::to_string(processes_.size()) + " processes of detached packages to process " +
        std::to_string(child));
    exit_code_ = 0;
}

void guard::be_keeper(keeper& door) {
    ::prctl(PR_SET_NAME, "mainstay-keeper");
    kept all;
    all.identity = identity_;
    for (const auto& [request, process] : processes_) {
        all.processes.push_back(process->keep());
        all.outputs.push_back(process->take_kept());
    }
    for (auto& item : strays_) all.outputs.push_back(std::move(item));
    std::set<int> open{door.fd()};
    for (const auto& socket : reserved_port_) open.insert(socket.get());
    std::map<std::string, std::shared_ptr<log_file>> logs;
    for (auto& item : all.outputs) {
        open.insert(item.pipe.get());
        item.reader = {};  // its thread has stayed with the guard
        // Anew: what the guard has open is closed below.
        auto& log = logs[item.log->path()];
        if (!log) log = new_log(item.log->path());
        item.log = log;
    }
    close_all_but(open);
    // Whoever reads what this guard wrote sees its end.
    if (int null = ::open("/dev/null", O_RDWR); null >= 0)
        for (int fd : {0, 1, 2}) ::dup2(null, fd);
    // It ends as any process does when the machine is shut down.
    sigset_t none;
    sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    door.run(all, log_patience_);
    ::_exit(0);
}

}  // namespace mainstay::guard
