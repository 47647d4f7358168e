// Which processes are certainly not of a package? Their control group tells.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace mainstay::guard {

// The line of version 2 in the text of /proc/PID/cgroup.
[[nodiscard]] std::string_view unified_group(std::string_view cgroups);

// Anybody can copy a brand, but only root can move a process out of a login session or out of another service. A
// package's own processes may be elsewhere too: `su -` puts them into a session that is no login ("session-c1"). A user
// can make such a session as well, but he takes the login uid of his login or cron job along. The same holds for
// `systemd-run --scope`. Any other group, and one that can't be read, is somebody else's.
[[nodiscard]] bool is_of_somebody_else(std::string_view group, std::string_view own, bool other_login);

// True for a scope that root has named (`systemd-run --scope --unit`), for the groups below it, and for a group
// outside of all units.
[[nodiscard]] bool is_filled_by_root(std::string_view group);

// True for a scope in a user's own systemd (`systemd-run --user --scope`).
[[nodiscard]] bool is_scope_of_a_user(std::string_view group);

// "c1" for the group ".../session-c1.scope". Empty if it is not the group of a session.
[[nodiscard]] std::string session_of(std::string_view group);

// The kernel needs milliseconds to show the status of a process with thousands of groups. A user with many such
// processes could keep the guard busy until the node is reset. So after a few of them, a look leaves out the other
// strangers of that user or unit. Several threads may use one object. A process is given as its directory in /proc.
class slow_strangers {
public:
    explicit slow_strangers(std::string guard) : guard_(std::move(guard)) {}

    void count(const std::string& process);
    [[nodiscard]] bool leaves_out(const std::string& process);

private:
    [[nodiscard]] std::string home_of(const std::string& process) const;

    const std::string guard_;
    std::mutex mutex_;
    std::map<std::string, int> counts_;  // by the slice of a user, or by unit
};

}  // namespace mainstay::guard
