// Finds addresses and disks of packages that this machine has without Mainstay: from its network settings, from
// /etc/fstab, or added by hand. If the package runs on another node, two machines then answer or write to one disk.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/config.hpp"
#include "runtime/host_addresses.hpp"

namespace mainstay::runtime {

// The mount points by the numbers of their devices, "8:17"; of several places the last.
using mounted_devices = std::map<std::string, std::string>;
// Not for the loop's thread: a user who owns a directory above a mount can make its line hundreds of megabytes long.
// Only the beginning of each line is kept.
[[nodiscard]] mounted_devices read_mounted_devices(const std::string& mountinfo = "/proc/self/mountinfo");
// For an fs_name. Returns the answer to mounted_prefix.
[[nodiscard]] std::string mount_point_of(const std::string& device);
// Returns a sentence for each disk of a package that this machine has in /etc/fstab.
[[nodiscard]] std::vector<std::string> disks_in_fstab(const configuration& config, const std::string& node);

// Returns a description for each package: "10.77.0.100, on eth0". It leaves out multi-node packages, and the packages
// in `begun`, which run, start or halt here.
[[nodiscard]] std::map<std::string, std::string> stray_parts(const configuration& config,
                                                             const std::set<std::string>& begun,
                                                             const std::vector<host_address>& addresses,
                                                             const mounted_devices& mounted);

// Returns for each package why this node could not run it, judged by its scripts and programs. It looks at files, and
// may have to wait for them.
// While systemd does not answer, the `former` findings about units stay. If `only` has names, it looks at those
// packages alone.
[[nodiscard]] std::map<std::string, std::string> missing_programs(const configuration& config, const std::string& node,
                                                                  const std::map<std::string, std::string>& former = {},
                                                                  const std::set<std::string>& only = {});

// What went wrong when a new process was to load the plugins.
struct load_troubles {
    std::string of_host;
    std::map<std::string, std::string> of_files;
    bool operator==(const load_troubles&) const = default;
};

// Like missing_programs(), for the plugins of the packages.
[[nodiscard]] std::map<std::string, std::string> missing_plugins(const configuration& config, const std::string& node,
                                                                 const std::string& plugin_dir,
                                                                 const load_troubles& tried);

// The same for an address that would find no interface among `here`. A monitored subnet has its own report.
[[nodiscard]] std::map<std::string, std::string> addresses_bound_to_fail(const configuration& config,
                                                                         const std::string& node,
                                                                         const std::vector<host_address>& here);

// The same for a mount point that has another file system, and for a directory or image that is missing.
[[nodiscard]] std::map<std::string, std::string> mounts_bound_to_fail(const configuration& config,
                                                                      const std::string& node,
                                                                      const std::set<std::string>& begun);

// A look takes time. A package that has begun meanwhile may have made the mount that was found. Returns true if such a
// finding was taken out.
bool forget_own_mounts(std::map<std::string, std::string>& found, const std::set<std::string>& begun);

// The plugin instances of those addresses of the `running` packages that this machine does not have.
[[nodiscard]] std::vector<std::string> lost_addresses(const configuration& config, const std::set<std::string>& running,
                                                      const std::vector<host_address>& addresses);

}  // namespace mainstay::runtime
