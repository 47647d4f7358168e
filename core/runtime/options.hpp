// The paths of this node's files, and its name.
#pragma once

#include <string>

namespace mainstay::runtime {

struct options {
    std::string config_dir = "/etc/mainstay";
    std::string state_dir = "/var/lib/mainstay";
    std::string run_dir = "/run/mainstay";
    std::string log_dir = "/var/log/mainstay";
    std::string plugin_dir;
    std::string plugin_host;        // program; empty = beside the daemon
    std::string node;               // own name
    bool named_after_host = false;  // the next guard will take the host name again
    std::string former_failure;     // how the daemon before this one has failed, or empty
    int guard_fd = -1;              // socket to mainstay-guard
    // The same settings as the guard's. If the guard dies, the daemon resets the node itself (D9).
    std::string reset_command;
    bool allow_reboot = false;

    [[nodiscard]] std::string admin_socket() const { return run_dir + "/admin.sock"; }
};

}  // namespace mainstay::runtime
