// Calls the notifiers. Each notice has one sender in the whole cluster. This outlives a leadership: else the next
// leader would send again what is under way.
#pragma once

#include <map>
#include <set>

#include "node/turn.hpp"

namespace mainstay::node {

class notices {
public:
    void answered(turn& now, const plugin_answer& answer);
    // A new leader sends whatever the log does not show as delivered.
    void forget_sent() { notices_sent_.clear(); }
    // True, once, when this node has heard no leader for long. Nothing can be written down then, so each node tells for
    // itself, with tell_no_leader().
    [[nodiscard]] bool misses_leader(const view& now);
    void send(turn& now);

    MAINSTAY_FIELDS(notices_sent_, notices_open_, led_at_, told_no_leader_)

private:
    std::set<std::pair<log_index, std::string>> notices_sent_;
    std::map<request_id, std::pair<log_index, std::string>> notices_open_;
    time_point led_at_ = time_point::min();  // a leader was heard last
    bool told_no_leader_ = false;
};

void tell_no_leader(turn& now, const std::string& waits_for);

}  // namespace mainstay::node
