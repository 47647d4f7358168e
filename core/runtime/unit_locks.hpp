// Keeps systemd from starting the unit of a package on a node where that package does not run: at boot, in an upgrade,
// on demand or by hand. The lock is a drop-in with a condition. The condition asks for a permit, which is a file in
// /run.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "base/unit_name.hpp"
#include "model/config.hpp"

namespace mainstay::runtime {

// systemd reads it last, because an empty condition in a later drop-in would take ours away.
inline constexpr const char* lock_name = "zz-mainstay-lock.conf";

struct lock_places {
    std::string units = "/etc/systemd/system";
    std::string permits = unit_permits;
};

// Returns the units of the failover packages that may run on `node`, each with the packages that name it.
[[nodiscard]] std::map<std::string, std::set<std::string>> units_to_lock(const configuration& config,
                                                                         const std::string& node);

// For each unit: its real name and its parts.
using unit_families = std::map<std::string, std::set<std::string>>;
// Returns for each member of these families the unit whose permit opens it.
[[nodiscard]] std::map<std::string, std::string> locks_for(const unit_families& families);

// Writes these locks and removes all others. Returns true if something has changed. `troubles` gets the errors, by the
// unit whose permit opens the lock; the other locks are written all the same.
[[nodiscard]] bool write_locks(const lock_places& places, const std::map<std::string, std::string>& locks,
                               std::map<std::string, std::string>& troubles);

// Writes these locks, and leaves all others as they are.
[[nodiscard]] bool add_locks(const lock_places& places, const std::map<std::string, std::string>& locks,
                             std::map<std::string, std::string>& troubles);

// The units of multi-node packages.
[[nodiscard]] std::set<std::string> units_never_locked(const configuration& config, const std::string& node);

// The units of failover packages, if no package may run them on `node`.
[[nodiscard]] std::set<std::string> units_of_other_nodes(const configuration& config, const std::string& node);

// The units whose present lock opens with the permit of `opener`.
[[nodiscard]] std::vector<std::string> locked_with(const lock_places& places, const std::string& opener);
[[nodiscard]] bool has_lock(const lock_places& places, const std::string& unit);
[[nodiscard]] bool has_any_lock(const lock_places& places);

[[nodiscard]] result<void> set_permit(const lock_places& places, const std::string& unit, bool given);

[[nodiscard]] bool is_booted_by_systemd();
// Like `systemctl daemon-reload`, but it does not wait.
void reload_systemd();

}  // namespace mainstay::runtime
