// Conclusions from all beats together: who hears a node, who is deaf, who leads. These questions are asked before a
// node is declared lost or fenced (D5, invariant 5). Nothing is decided here.
#pragma once

#include <set>

#include "node/turn.hpp"

namespace mainstay::node {

// When a switch has restarted, its ports come back within this time of each other.
inline constexpr duration ports_differ{10'000'000};

// Which voters report that they hear this boot of the node.
[[nodiscard]] hearing who_hears(const view& now, node_id target, boot_id boot,
                                const consensus::tie_wanted* tie = nullptr);
// We hear `other`, but it has not heard this node for two member_timeouts plus `more`.
[[nodiscard]] bool is_deaf(const view& now, node_id other, duration more = {});
// The beats of `other` show that it has heard this node within two member_timeouts. A node that has only just come may
// be neither this nor deaf.
[[nodiscard]] bool hears_us(const view& now, node_id other);
// Invariant 5: such a node is not switched off.
[[nodiscard]] bool is_spared(const view& now, node_id other, const hearing& heard);
// This node and the leader hear `other`, and it hears this node. So the leader is about to write down that it is back.
[[nodiscard]] bool is_about_to_return(const view& now, node_id other);
// Since when this node has heard a majority of the voters without a break; min() if it does not now.
[[nodiscard]] time_point together_since(const view& now);
// Until then `other` may only be waiting for its switch port: a majority has found each other again after an outage of
// the network, and that node was not heard since. min() if there is no sign of that.
[[nodiscard]] time_point port_is_awaited_until(const view& now, node_id other);
// No daemon that runs has heard that node, as after a power failure of all. It may only be slower to boot, so its fence
// waits until this time. min() if somebody has heard it.
[[nodiscard]] time_point boot_is_awaited_until(const view& now, node_id other);
// Until then `other` does not count as lost, because its machine says that only the daemon stands still (D9). min() if
// it has not said so since it was last heard.
[[nodiscard]] time_point daemon_is_awaited_until(const view& now, node_id other);
// No beats of `other` come, and it is waited for.
[[nodiscard]] bool daemon_stands_still(const view& now, node_id other);
// The node has started again, and the log does not have that start yet.
[[nodiscard]] bool is_joining(const view& now, node_id id);
// The cluster was certified to go on without that node, and the node still has its own log (R5).
[[nodiscard]] bool has_other_history(const view& now, node_id other);
// The other nodes are heard and have gone on, but none of them answers this node.
[[nodiscard]] bool is_ignored(const view& now);
// At least half of the nodes have formed another cluster while this node was away.
[[nodiscard]] bool is_outlived(const view& now);
// Another cluster is heard, or was, that has started packages.
[[nodiscard]] bool runs_packages_elsewhere(const view& now);
// The nodes that speak for another cluster.
[[nodiscard]] std::vector<std::string> heard_elsewhere(const view& now);
// This node leads with a quorum, or hears a leader that hears it. Then what it knows is up to date.
[[nodiscard]] bool is_led(const view& now);
// This node has heard that node within member_timeout, directly or not. Always true before there is a cluster.
[[nodiscard]] bool hears(const view& now, const std::string& name);
[[nodiscard]] std::set<std::string> heard_nodes(const view& now);
// Names two nodes that may hear each other only through `middle`, because their beats have not shown another way. That
// is also so for a moment after one of them has started. Empty if there are none.
[[nodiscard]] std::string against_ending_daemon(const view& now, node_id middle);
// The store of the node, as heard or logged; 0 = unknown.
[[nodiscard]] store_id store_of(const view& now, node_id id);
// How long after `acknowledged` the lease of a node with this watchdog is surely over.
[[nodiscard]] duration wait_for_lease(const view& now, time_point acknowledged, duration watchdog);

}  // namespace mainstay::node
