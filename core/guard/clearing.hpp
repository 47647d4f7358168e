// Ends the processes that the scripts of a halted package have left behind, before another node runs the package. The
// class only sends signals; the caller gives it snapshots of /proc and the members of the package's cgroup.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "guard/lookout.hpp"
#include "guard/process_tree.hpp"
#include "guard/protocol.hpp"

namespace mainstay::guard {

class clearing {
public:
    // `guard` is the first part of all marks.
    clearing(const std::string& guard, clear_package asked, std::int64_t now_us, lookout::moment since = 0);

    // Returns true when the work is over: no process is left, or the remaining ones do not end.
    bool step(std::int64_t now_us, const std::vector<process_info>& all, const std::set<pid_t>& group,
              bool group_is_populated = false);
    [[nodiscard]] bool kills() const { return phase_ == phase::killing; }
    [[nodiscard]] std::int64_t next_due_us() const { return due_us_; }
    void look_later(std::int64_t at_us) { due_us_ = at_us; }
    [[nodiscard]] const clear_package& asked() const { return asked_; }
    [[nodiscard]] lookout::moment since() const { return since_; }  // earlier looks do not count
    [[nodiscard]] package_cleared result() const;                   // once it is over

private:
    // First the processes get time to obey the halt script. Then they get SIGTERM, then SIGKILL.
    enum class phase { leaving, ending, killing };

    std::string mark_;
    clear_package asked_;
    phase phase_ = phase::leaving;
    ending_tree tree_;
    std::map<pid_t, std::string> told_;    // the processes that were told to end, described in words
    std::map<pid_t, std::string> living_;  // the processes that were alive at the last look
    lookout::moment since_;
    std::int64_t due_us_;
    std::optional<std::int64_t> next_phase_us_;
    bool overdue_ = false;
};

}  // namespace mainstay::guard
