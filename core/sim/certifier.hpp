// A simulated administrator who certifies nodes down (R5). The cluster needs that when it can't elect a leader, because
// a voter's disk was lost while the voter set that needs it was being replaced. It also needs that when a node
// that nobody fences comes back with an empty store.
#pragma once

#include <set>
#include <string>

#include "sim/world.hpp"

namespace mainstay::sim {

class certifier {
public:
    explicit certifier(world& where) : world_(where) {}

    // Call this once per second while the cluster heals.
    void look();
    // True for a node that was certified down. It must stay off until the cluster has a leader.
    [[nodiscard]] bool keeps_off(const std::string& name) const { return off_.contains(name); }

private:
    void let_empty_stores_in();
    [[nodiscard]] std::set<std::string> without_store() const;
    [[nodiscard]] std::string newest_log() const;

    world& world_;
    int without_leader_ = 0;
    int with_somebody_kept_out_ = 0;
    std::set<std::string> off_;
};

}  // namespace mainstay::sim
