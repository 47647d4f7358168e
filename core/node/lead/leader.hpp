// The work of a leader besides replicating: it writes down the requests of nodes, notes new lives, and decides. This
// object exists only while this node leads, and is made anew for each term.
#pragma once

#include <map>
#include <optional>

#include "node/fencing/fencing.hpp"
#include "node/lead/arbitrators.hpp"
#include "node/peers/stall_watch.hpp"
#include "policy/decide.hpp"

namespace mainstay::node {

// The last situation in which the leader found nothing to decide. It is derived, so it is not saved.
struct nothing_to_decide {
    log_index applied;
    mainstay::term term;
    time_point look_again = never;
    policy::view seen;
};

class leader {
public:
    leader() = default;
    explicit leader(turn& now) { take_over(now); }
    [[nodiscard]] mainstay::term term() const { return term_; }

    void lead(turn& now, arbitrators& arbiters, fencing& fences, stall_watch& stalls);
    // The newest life of that node, and its newest serial, that this leader has written down.
    [[nodiscard]] std::pair<boot_id, std::uint64_t> accepted_of(node_id origin) const;
    // Our beat has just acknowledged the beats that it names.
    void note_acknowledged(const peers& heard, time_point at);
    void note_unacknowledged() { acknowledges_since_ = never; }
    [[nodiscard]] time_point deadline() const { return look_again_; }
    void accept(turn& now, const std::vector<cluster::command>& commands, wall_time sent);
    void fence_ended(const view& now, const cluster::fence_result& result);
    // A device was repaired, so the fences that have failed need not wait for their next try.
    void end_fence_pauses() { fence_again_.clear(); }

    MAINSTAY_FIELDS(term_, accepted_, boots_proposed_, fence_tries_, fence_again_, fence_asked_at_, on_again_,
                    acknowledged_at_, acknowledges_since_, look_again_, next_chances_, vote_lenders_)

private:
    void take_over(turn& now);
    void note_boots(turn& now);
    [[nodiscard]] policy::view look(const view& now, time_point& look_again) const;
    void note_asked_fences(const view& now, policy::view& seen);
    void decide(turn& now, const stall_watch& stalls);
    void switch_on_again(turn& now, fencing& fences);

    mainstay::term term_;
    std::map<node_id, std::pair<boot_id, std::uint64_t>> accepted_;
    std::map<node_id, boot_id> boots_proposed_;
    std::map<node_id, std::uint32_t> fence_tries_;
    std::map<node_id, time_point> fence_again_;
    std::map<node_id, time_point> fence_asked_at_;  // of nodes that are up
    std::map<node_id, time_point> on_again_;  // when a fenced node is switched on from here; never = that was done
    std::map<node_id, time_point> acknowledged_at_;
    time_point acknowledges_since_ = never;  // without a break
    time_point look_again_ = never;
    time_point next_chances_ = time_point::min();
    std::set<node_id> vote_lenders_;
    std::optional<nothing_to_decide> decided_;  // derived
    policy::planner planner_;                   // derived
};

void report_clocks(turn& now);

}  // namespace mainstay::node
