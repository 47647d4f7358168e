// Gives each package a cgroup (v2) below the guard's. A process stays in it, whatever it does to its environment,
// parent or session. If the kernel has no cgroups or does not let us use them, the guard relies on the marks alone.
#pragma once

#include <sys/types.h>

#include <set>
#include <string>

namespace mainstay::guard {

class package_groups {
public:
    // Finds out where groups can be made, and which there are; `guard` is the first part of all marks.
    void open(const std::string& guard);
    // Creates the group if needed. Returns the file through which a process joins it; empty = there is no group.
    [[nodiscard]] std::string join(const std::string& package);
    // Returns the pids as this process sees them.
    [[nodiscard]] std::set<pid_t> members(const std::string& package) const;
    [[nodiscard]] std::set<pid_t> members() const;
    // A process that keeps forking and exiting can escape a list of members. These two functions do not miss it.
    [[nodiscard]] bool is_populated(const std::string& package) const;
    void kill(const std::string& package) const;  // from Linux 5.14 on
    // Returns false if all groups were empty already.
    [[nodiscard]] bool kill_all() const;
    // Removes the empty groups, except those of the packages in `kept`.
    void tidy(const std::set<std::string>& kept = {});

private:
    [[nodiscard]] std::string path_of(const std::string& package) const;

    std::string prefix_;  // empty = no groups
    std::set<std::string> packages_;
};

// Takes the texts of /proc/self/cgroup and /proc/self/mounts. Returns our directory in the cgroup v2 tree, or empty.
[[nodiscard]] std::string own_group(const std::string& cgroup, const std::string& mounts);
// Returns the package whose group has this name, or empty.
[[nodiscard]] std::string package_of_group(const std::string& name);

}  // namespace mainstay::guard
