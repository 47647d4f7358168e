// A line such as PrivateTmp=yes gives mainstay.service its own mount namespace. A unit that systemd starts would not
// see the file systems of its package then, and would write into the bare mount point.
#pragma once

#include <fstream>
#include <string>

namespace mainstay::machine {

inline constexpr const char* private_mounts_text =
    "mainstay.service has its own mounts, so no unit would see a file system of a package. Remove PrivateTmp=, "
    "ProtectSystem= and the like (systemctl cat mainstay shows them), and restart the service";

[[nodiscard]] inline bool has_private_mounts() {
    bool is_the_service = false;
    std::ifstream groups("/proc/self/cgroup");
    for (std::string line; std::getline(groups, line);) is_the_service |= (line + '/').contains("/mainstay.service/");
    // Each table begins with the number of a mount, and no two namespaces share such a number.
    std::string own;
    std::string of_systemd;
    return is_the_service && std::ifstream("/proc/self/mountinfo") >> own &&
           std::ifstream("/proc/1/mountinfo") >> of_systemd && own != of_systemd;
}

}  // namespace mainstay::machine
