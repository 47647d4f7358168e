// Keeps the locks and permits of systemd's units (unit_locks.hpp) in step with this node's packages. Use it only from
// the loop; it writes the locks in a separate thread. It does nothing on a machine without systemd.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/time.hpp"
#include "node/node.hpp"
#include "runtime/beside.hpp"
#include "runtime/options.hpp"
#include "runtime/unit_locks.hpp"

namespace mainstay::runtime {

class unit_keeper {
public:
    unit_keeper(boost::asio::io_context& loop, const options& places);

    void configuration_changed(const node::node& core);
    // Call it before each call of a plugin. The permits of a package are given when its start reaches its first unit.
    void plugin_is_called(const node::node& core, const node::call_plugin& call);
    // Call it before the outputs of each turn. So a permit is gone before the first step of a halt.
    void follow_packages(const node::node& core);
    // Call it every few seconds. It mends what somebody has removed, and finds parts that were installed since.
    void look(const node::node& core);
    // Call it when the daemon ends for good. The next boot must not find a unit without its lock.
    void restore_locks();
    // The servers of units are out of the guard's reach. This tells their plugin to kill them.
    void kill_servers(time_point until);
    // Why a lock or a permit could not be written; or empty.
    [[nodiscard]] std::string trouble() const {
        return lock_troubles_.empty() ? permit_trouble_ : lock_troubles_.begin()->second;
    }
    // For each package whose unit has no lock: why not.
    [[nodiscard]] std::map<std::string, std::string> unlocked() const;

private:
    struct locked_unit {
        std::set<std::string> packages;
        std::optional<bool> permit;  // what this daemon has set last
    };
    void set(const std::string& name, locked_unit& unit, bool permit);
    void write(const node::node& core);

    beside beside_;
    bool active_;
    lock_places places_;
    std::map<std::string, locked_unit> units_;
    std::set<std::string> reached_;   // the packages whose start has reached a unit
    unit_families families_;          // as they were read last
    bool unwritten_ = false;          // the configuration has changed, and the locks have not followed yet
    std::int64_t units_changed_ = 0;  // last_change_of_units() before the last reading
    time_point kills_until_;
    time_point due_ = time_point::min();
    std::map<std::string, std::string> lock_troubles_;  // by unit
    std::string permit_trouble_;
};

}  // namespace mainstay::runtime
