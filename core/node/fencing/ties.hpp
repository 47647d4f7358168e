// A tie: exactly half of the voters are with this candidate (R3, R4). The half without the preferred node waits. Then
// the arbitrator is asked, or the silent half is switched off.
#pragma once

#include <set>

#include "node/fencing/device_probes.hpp"
#include "node/fencing/fencer.hpp"
#include "node/packages/conditions.hpp"

namespace mainstay::node {

// The attempt of a tied candidate to break one tie (R3, R4).
struct tie_attempt {
    consensus::tie_wanted wanted;
    time_point since;
    time_point again = time_point::min();  // the earliest next try, after a refusal or no answer
    std::set<request_id> open;             // grants asked for
    bool fencing = false;
    bool fence_failed = false;  // one of its fences ended without a proof
    std::string said;           // the device's own words about that
    MAINSTAY_FIELDS(wanted, since, again, open, fencing, fence_failed, said)
};

class ties {
public:
    [[nodiscard]] const std::vector<tie_attempt>& all() const { return ties_; }
    // Our own links are back. The silence until now says nothing of the others.
    void links_are_back(time_point now);
    [[nodiscard]] time_point deadline(const view& now) const;
    // Asks the arbitrators when it is our turn. Returns the nodes that are to be fenced now.
    std::vector<cluster::fence_request> pursue(turn& now, const device_probes& devices, const conditions& seen);
    // True if the arbitrator says that the others have gone on without this node.
    bool answered(turn& now, const plugin_answer& item);
    void fence_ended(turn& now, const fence_news& news);
    // The fence that was begun to break a tie is still wanted.
    [[nodiscard]] bool still_wants(const view& now, node_id target) const;

    MAINSTAY_FIELDS(ties_, links_back_, silence_asked_about_)

private:
    void look_ahead(turn& now);
    void tell_failed_tie(turn& now, const fence_news& news);

    std::vector<tie_attempt> ties_;
    time_point links_back_ = time_point::min();
    time_point silence_asked_about_ = time_point::min();  // its beginning
};

// How long the half without the preferred node waits before it breaks a tie.
[[nodiscard]] duration tie_delay(const view& now, const device_probes& devices, consensus::tie_break kind);

}  // namespace mainstay::node
