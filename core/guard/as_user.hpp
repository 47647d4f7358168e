// Runs a command as another user (service_user). Root's rights end before anything reads the command.
//
// The guard's child starts the guard's own program once more for this. It can't look the user up itself, because it
// was forked from a process with threads.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace mainstay::guard {

inline constexpr std::string_view as_user_option = "--as-user";
inline constexpr std::string_view service_as_user_option = "--service-as-user";  // only the guard itself gives it

struct account {
    uid_t uid = 0;
    gid_t gid = 0;
    std::string home;
    std::vector<gid_t> groups;
};

// An account with root's user id, or in root's group, is an error. The call may wait for a name service.
[[nodiscard]] result<account> unprivileged_account(const std::string& name);

// True if the mode of `program`, or of a directory above it, is seen to keep the user from running it.
[[nodiscard]] bool is_closed_to(const account& user, const std::string& program);

// Returns what the guard has to start, so that `argv` runs as `user`.
[[nodiscard]] std::vector<std::string> command_as_user(const std::string& user, std::vector<std::string> argv);

// Replaces this process. If that fails, it prints the reason and returns an exit code.
[[nodiscard]] int exec_as_user(const char* user, std::vector<std::string> argv, bool is_service);

}  // namespace mainstay::guard
