// Machines with different versions of the software in one cluster. They are upgraded one by one while other faults
// happen.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sim/dice.hpp"
#include "sim/world.hpp"

namespace mainstay::sim {

class mixed_versions {
public:
    static constexpr std::uint32_t older = own_feature_level;
    static constexpr std::uint32_t newer = own_feature_level + 1;  // a version to come

    // `where` must outlive this object and every event that it queues, and must not have run yet. The nodes in
    // `without` (counted from 1) have the new version from the start.
    mixed_versions(world& where, dice random, const std::set<std::uint64_t>& without);
    // Schedules the upgrades within `time`, and sometimes a downgrade.
    void schedule(duration time);
    // Upgrades all remaining old nodes now.
    void finish();

private:
    void change(const std::string& name, std::uint32_t level, std::uint64_t how, duration away);

    world& world_;
    dice random_;
    std::vector<std::string> old_;
    bool finished_ = false;
};

}  // namespace mainstay::sim
