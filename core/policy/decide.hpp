// Decides where each package should run, and why. The code is pure: it takes the replicated state and the leader's
// view, and returns decisions for the log with their reasons. A leader may act on the result only after it has
// committed an entry of its own term and has applied its whole log ("Packages").
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "cluster/log/commands.hpp"
#include "cluster/state.hpp"
#include "policy/plan.hpp"

namespace mainstay::policy {

// What the leader knows besides the log. All of it is volatile.
struct view {
    time_point now;
    wall_time wall;
    node_id self;
    std::map<node_id, bool> silent;  // up in the log, but neither we nor a majority have heard the node for T
    // These nodes are heard but hear nobody, so decisions never reach them. They are not fenced: their packages end
    // with their lease.
    std::set<node_id> deaf;
    // These nodes have not confirmed the newest decisions. A start can't be taken back, so it waits until they have, or
    // until the alarm log_stalled says that they don't.
    std::set<node_id> unconfirmed;
    // These nodes are not heard, or have not shown that they hear us. It may be too early to call them lost, as after a
    // loss of all power. No start or move counts on them: a package that was sent there would have to wait for a fence.
    // The same holds for a node that has not reported yet which packages have ended with its lease.
    std::set<node_id> unheard;
    std::set<node_id> standing_still;  // only their machines are heard, so they can't fence (D9)
    // These nodes have just joined or got a subnet back, and one of their links has not worked since. A failback waits
    // for that link or its alarm. It also waits for the first look of a node at its programs.
    std::set<node_id> untried;
    // The maintenance of these packages is due to end, and the last look at their parts is from before that time.
    std::set<std::string> looked_too_early;
    std::map<node_id, bool> heard_again;  // lost in the log, but the same life is heard again and hears others
    // When the node's lease, and its watchdog if one is armed, have certainly run out: proof (3) in quorum.md.
    std::map<node_id, time_point> lost_for_sure;
    std::map<node_id, bool> heard_dead;  // fenced in the log, but the life that was proven dead is heard
    // For a node that is fenced in the log but was heard until just now: it counts as dead only after this time.
    // For a node that is up in the log but silent since a device switched it off: nothing starts there before this
    // time.
    std::map<node_id, time_point> dead_after;
    std::map<node_id, time_point> fence_again;  // no fence before then: a try has failed, or a port may be late
    std::map<node_id, std::uint32_t> fence_tries;
    // An administrator has asked to fence these nodes, and they were not heard since. The fence waits for a beat until
    // this time, because only the silence of a node that was heard tests the device.
    std::map<node_id, time_point> unheard_since_asked;
    std::map<node_id, bool> heard_by_majority;  // these nodes are never fenced (invariant 5)
    bool cut_off = false;                       // all our links are down for a local reason, so we fence no node (D5)
    bool is_forecast = false;                   // a service that does not answer yet is expected to do so

    // No package starts before this time. The other founders of the cluster are about to join, and an earlier start
    // would find only this node.
    time_point founders_come_until = time_point::min();
    time_point links_changed = never;  // when the leader began to use new links that are still replacing old ones
    std::set<node_id> unreached;       // nodes that the leader does not reach over the new heartbeat links

    // True if the two views differ only in the time.
    [[nodiscard]] bool same_but_later(const view& other) const;
};

struct decision {
    cluster::command_body body;
};
using cluster::decided_by;

struct outcome {
    std::vector<decision> decisions;
    time_point look_again = never;  // decide again at this time, even if nothing else changes
};

[[nodiscard]] outcome decide(const cluster::state& state, const view& seen);
// Gives the same answer, but faster if the planner has seen an earlier state of the cluster.
[[nodiscard]] outcome decide(planner& with, const cluster::state& state, const view& seen);

// ---- reasons ---------------------------------------------------------------------------------

// `alice@n1 (package disable)`
[[nodiscard]] std::string flag_text(const cluster::provenance& by);

// `pinned to n2 by alice@n1 (new disks)`
[[nodiscard]] std::string pin_text(const cluster::state& state, const cluster::pin& item);

// The reason why a node can't take a package. `others`: the place or the needs of other packages.
enum class obstacle {
    none,
    unconfigured,
    unseen,
    lost,
    halted,
    battery,
    detached,
    too_old,
    switching,
    pinned,
    site,
    maintenance,
    lacks,
    others
};

struct verdict {
    bool eligible = false;
    std::string reason;  // "first of its node list that can run it", "switching disabled by alice (...)"
    obstacle what = obstacle::unconfigured;
    // The package may not start on the node, but may stay there. If it lacks something there, the node reports that.
    bool flag_only = false;
    // The node has not reported the state of its subnets yet, but will do so in a moment.
    bool untold = false;
};
// Says whether the package may start on the node now, and why. Only the node is considered, not other packages.
[[nodiscard]] verdict judge(const cluster::state& state, const std::string& package, node_id node);
[[nodiscard]] verdict judge(const cluster::state& state, const package_config& config,
                            const cluster::package_state& item, node_id node);

struct choice {
    node_id node;  // 0 = none
    std::string reason;
};
// Returns the node where the package would start now, if all other packages were where they should be.
[[nodiscard]] choice choose(const cluster::state& state, const std::string& package);

// Returns the node where the package would go if its present node were lost; 0 = nowhere.
[[nodiscard]] node_id next_node(const cluster::state& state, const std::string& package);

}  // namespace mainstay::policy
