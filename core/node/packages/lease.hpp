// Whether this node may run packages, and what follows when it may not any more (invariant 2, D6). The guard is told
// the end of the lease, so that it holds without a daemon too. A detached node has no lease (SG 7.4).
#pragma once

#include <optional>

#include "node/packages/lease_dates.hpp"
#include "node/turn.hpp"

namespace mainstay::node {

// What the packages have to do about the lease.
enum class lease_news : std::uint8_t {
    none,
    lapsed,  // all generations that were given to this node so far are over
    halt,    // the same, and they are to be halted
    late,    // that halt has used up its time, so they are to be hurried. This comes again and again
};

class node_lease {
public:
    [[nodiscard]] const lease_dates& dates() const { return dates_; }
    [[nodiscard]] lease_dates& dates() { return dates_; }
    // Takes over the lease that the guard knows from the former daemon.
    void guard_says(const view& now, const guard_hello& hello);
    [[nodiscard]] bool guard_known() const { return guard_known_; }
    // Looks whether the lease has ended, and tells the guard its end. It may reset the node.
    [[nodiscard]] lease_news check(turn& now, bool has_packages);
    [[nodiscard]] time_point deadline(const view& now, bool has_packages) const;
    // When the node is reset, if its packages are still halting for want of a lease.
    [[nodiscard]] time_point halts_end(const view& now) const;
    [[nodiscard]] bool has_lapsed() const { return lapsed_; }
    [[nodiscard]] bool is_lost() const { return lost_; }
    // The log says that this machine is off, and it runs packages.
    [[nodiscard]] bool is_called_dead() const { return dead_since_.has_value(); }
    // The daemon before this one was detached, and this one does not know yet whether it still is.
    [[nodiscard]] bool was_detached() const { return guard_detached_; }
    [[nodiscard]] bool is_unbound(const view& now) const {
        return is_detached(now) || (guard_detached_ && !now.settled());
    }
    void have_let_go(turn& now);
    [[nodiscard]] bool holds(const view& now) const;
    // SG 7.4: no lease binds this node, and it watches nothing of what runs here.
    [[nodiscard]] bool is_detached(const view& now) const;
    void give_way(turn& now);
    [[nodiscard]] bool has_just_given_way(const view& now) const;
    void end_if_proven_dead(turn& now, bool has_packages);
    // True if the caller must stop watching the packages. It calls have_let_go() afterwards.
    bool tend_detachment(turn& now);

    MAINSTAY_FIELDS(dates_, lapsed_, lost_, dead_since_, gave_way_, guard_known_, told_end_, told_packages_,
                    told_detached_, guard_detached_, holds_for_, attach_asked_at_, holds_told_, said_of_detachment_,
                    killed_at_)

private:
    [[nodiscard]] lease_news watch_halt(turn& now, bool has_packages);
    [[nodiscard]] time_point next_kill(const view& now) const;
    void tell_guard(turn& now, bool has_packages);
    [[nodiscard]] bool quorum_stays(const view& now) const;
    void say_of_detachment(turn& now, log_index which, bool attached);

    lease_dates dates_;
    bool lapsed_ = false;                  // it has ended since it was last valid
    bool lost_ = false;                    // the same, with packages here
    std::optional<time_point> killed_at_;  // when the servers were last killed, since the lease was lost
    std::optional<time_point> dead_since_;
    time_point gave_way_ = time_point::min();
    bool guard_known_ = false;
    time_point told_end_ = time_point::min();  // to the guard
    bool told_packages_ = false;
    bool told_detached_ = false;
    bool guard_detached_ = false;
    log_index holds_for_;  // an attach was asked for this detachment, so the lease binds again
    time_point attach_asked_at_ = never;
    bool holds_told_ = false;  // the guard knows that
    std::pair<log_index, bool> said_of_detachment_;
};

// D6, "Two voters": the lease has no end while this node is one of two voters at most, and the tie-break is `proof`.
[[nodiscard]] bool lease_is_endless(const view& now);

// The lease holds only because it is endless, as it is in a new daemon. The message has a voter set that would end it
// at once, and an acknowledgement may soon come. A node with packages drops such a message.
[[nodiscard]] bool comes_before_first_lease(const view& now, node_id from, const consensus::message& said);

// The service stops, and this node halts its packages by itself although its lease holds. That is no failure.
[[nodiscard]] bool halts_for_its_stop(const view& now);

}  // namespace mainstay::node
