// The daemon is told to end for good. That is written down first, as with `hactl node halt`. Then its packages move,
// others take its vote, and it goes. When nobody leads, its packages are halted here, as at the end of the lease.
#pragma once

#include "node/packages/packages.hpp"

namespace mainstay::node {

class leaving {
public:
    leaving() = default;
    leaving(time_point at, duration patience, bool idle) : since_(at), patience_(patience), idle_(idle) {}
    // The shutdown of the machine may begin later than the stop of the service.
    void machine_stops_too() { with_machine_ = true; }

    // Asks the cluster to move the packages. True, once, if that is in vain and they have to be halted here.
    [[nodiscard]] bool gives_up(turn& now, const packages& here);
    // Says `left` when the daemon may end.
    void finish(turn& now, const packages& here);
    [[nodiscard]] time_point deadline(const view& now) const;

    MAINSTAY_FIELDS(since_, patience_, with_machine_, idle_, leaderless_since_, quiet_since_, alone_, told_)

private:
    void finish_detached(turn& now, const packages& here);
    [[nodiscard]] bool has_waited_enough(const turn& now, bool all_halted) const;
    [[nodiscard]] bool has_to_say_machine_stops(const view& now) const;
    [[nodiscard]] bool nobody_leads(const view& now) const;

    time_point since_;
    duration patience_{0};
    bool with_machine_ = false;
    bool idle_ = false;  // nothing was active here when it was told
    time_point leaderless_since_ = never;
    time_point quiet_since_ = never;  // nothing is active here since then
    bool alone_ = false;              // nobody takes the packages, so they are halted here
    bool told_ = false;
};

}  // namespace mainstay::node
