// Addresses and disks of packages that this machine has by itself: from its own network settings, from /etc/fstab, by
// somebody's hand. While the package runs on another node two machines answer, or two write to one disk.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/config.hpp"
#include "runtime/host_addresses.hpp"

namespace mainstay::runtime {

// By package, in words: "10.77.0.100, on eth0". Not of `begun`, the packages that run or start or halt here, and of
// those that run everywhere.
[[nodiscard]] std::map<std::string, std::string> stray_parts(const configuration& config,
                                                             const std::set<std::string>& begun,
                                                             const std::vector<host_address>& addresses);

// By package, in words: why this node could not run it, as far as its scripts and programs tell. Looks at files, and
// may have to wait for them.
[[nodiscard]] std::map<std::string, std::string> missing_programs(const configuration& config, const std::string& node);

// The plugin instances of those addresses of the `running` packages that this machine does not have.
[[nodiscard]] std::vector<std::string> lost_addresses(const configuration& config, const std::set<std::string>& running,
                                                      const std::vector<host_address>& addresses);

}  // namespace mainstay::runtime
