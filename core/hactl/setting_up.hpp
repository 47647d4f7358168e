// The steps that `cluster init` and `cluster join` share: both make a bare machine a node.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "hactl/command.hpp"

namespace mainstay::hactl {

// Returns why this machine can't become a node (its name, its disks), with the remedy; or empty.
[[nodiscard]] std::string against_this_machine(const context& c);

// Takes the result of cluster.check, and returns why a fencing device does not work, with the remedy; or empty. A
// mistyped address or password is easiest to correct before it is in force.
[[nodiscard]] std::string against_fencing(const nlohmann::json& checked);

// For a node that is in the cluster already: returns the remedy if `bmc` differs from its known BMC; else empty.
[[nodiscard]] std::string against_other_bmc(const cluster_config& cluster, const std::string& node,
                                            const std::string& bmc);

// Returns what a cluster of one node lacks for a second node, as words that follow "it has"; or empty.
[[nodiscard]] std::string against_second_node(const cluster_config& cluster);
// Says how a machine leaves the cluster that it is in.
[[nodiscard]] std::string how_to_leave(const context& c);

// Returns the option's value if given, else the administrator's answer, else `found`. Pressing Enter also gives
// `found`.
[[nodiscard]] std::string option_or_answer(const context& c, const std::string& option, const std::string& question,
                                           const std::string& found);
[[nodiscard]] bool may_ask(const context& c);

// Starts the service, also for the next boot, and waits until the daemon answers.
[[nodiscard]] result<void> start_daemon(const context& c);

// Files that are removed again unless the command gets as far as keep(). A file that is there already stays as it is.
class new_files {
public:
    new_files() = default;
    new_files(const new_files&) = delete;
    new_files& operator=(const new_files&) = delete;
    ~new_files();

    [[nodiscard]] result<void> add(const std::string& path, std::string_view text);
    void keep() { paths_.clear(); }

private:
    std::vector<std::string> paths_;
};

}  // namespace mainstay::hactl
