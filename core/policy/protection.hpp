// Finds which single faults the cluster survives now. It survives a fault if its packages keep running or start
// elsewhere with a proof, and a leader with a quorum is left. The code is pure and uses what one node knows. The answer
// is for people; no decision depends on it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/state.hpp"

namespace mainstay::policy {

// What the answering node knows besides the log.
struct standing {
    node_id self;
    wall_time at;
    std::set<node_id> present;        // this node, and the nodes that it hears now
    std::set<node_id> voters;         // of the newest set
    std::set<node_id> former_voters;  // of the set before it, until the newest one is committed (R2)
    std::set<node_id> without_store;  // voters that no longer have the store that votes (R7)
    cluster_config::tie tie = cluster_config::tie::none;  // never automatic
    std::string arbitrator;  // the arbitrator whose store the newest set names (R4a); empty = not known here
    // The newest set names no arbitrator, because none has answered since it was made.
    bool no_arbitrator_named = false;
    std::set<std::string> arbitrators_unseen;  // this daemon has asked them, and has had no answer yet
    // The fencing devices that this node has never seen working, and the times when it saw the others working.
    std::set<std::string> devices_unseen;
    std::map<std::string, wall_time> devices_seen;
    // These were changed, and have not answered this node since. So the silence of the other nodes is no good news.
    std::set<std::string> devices_changed;
    // For each link of this node: the nodes that it hears there, and itself unless its own end is faulty.
    std::map<std::string, std::set<node_id>> heard_on;
    // Pairs of present nodes, the lower id first. One of them says that no link brings it the other's datagrams.
    std::set<std::pair<node_id, node_id>> apart;
    // No link works in both directions between this node and these. One brings their datagrams, and another takes ours.
    std::set<node_id> crossed;
};

struct fault {
    enum class kind { node, link, subnet, network_switch, stonith, arbitrator, power };
    kind what = kind::node;
    std::string name;
    std::string why;  // why the cluster does not survive the fault; empty = it survives
};
[[nodiscard]] const char* to_string(fault::kind what);

// Lists the faults that can happen now; a node that is off already is left out. If a device is needed at the next fault
// and nothing can replace it, its own failure counts as not survived.
[[nodiscard]] std::vector<fault> single_faults(const cluster::state& state, const standing& now);

// Returns sentences for administrators: which faults the cluster would no longer survive with `wanted`, and why.
[[nodiscard]] std::vector<std::string> protection_lost(const cluster::state& state, const standing& now,
                                                       const configuration& wanted);

}  // namespace mainstay::policy
