// The cluster's alarms about this node's store and watchdog, and about a fence that has missed it.
// A store may have less than it once had: its disk has lost writes, or somebody has put an old copy back. What it had
// acknowledged may count in a majority, so it is not that voter any more (R7). It gets another name, and is fed as a
// learner from what it has.
#pragma once

#include <optional>

#include "node/turn.hpp"

namespace mainstay::node {

class machine_alarms {
public:
    machine_alarms() = default;
    explicit machine_alarms(const start_info& info) : store_trouble_(info.trouble), store_cramped_(info.cramped) {}
    // What has happened to the store, until that is in the log.
    [[nodiscard]] const std::string& store_trouble() const { return store_trouble_; }
    void tell_of_store(turn& now);
    // The daemon's event `self_reset` says when the former life of this machine has ended.
    void note_reset(const plugin_event& event);
    void tell_of_false_proof(turn& now);
    void tell_of_watchdog(turn& now, const watchdog_armed& item);

    MAINSTAY_FIELDS(store_trouble_, store_cramped_, room_told_, store_well_told_, store_distrusted_, watchdog_said_,
                    proof_checked_, reset_at_)

private:
    std::string store_trouble_;
    std::string store_cramped_;
    bool room_told_ = false;
    bool store_well_told_ = false;
    bool store_distrusted_ = false;
    std::optional<bool> watchdog_said_;  // the newest word of this life: it works, or has failed
    bool proof_checked_ = false;
    std::optional<wall_time> reset_at_;
};

}  // namespace mainstay::node
