// A node handles one input at a time; that is a turn. Each member of a node belongs to one owner, and only that owner
// changes it. An owner keeps no pointer to another. It is handed a `view` to read, or a `turn` to leave wishes in as
// well. Both live for one input and are never saved.
#pragma once

#include "cluster/state.hpp"
#include "node/effects.hpp"
#include "node/identity.hpp"
#include "node/node_clock.hpp"
#include "node/peers/peers.hpp"

namespace mainstay::node {

class journal;
class node_lease;
class own_links;
class replica;
class requests;
class transport;

struct view {
    time_point at;
    wall_time wall;
    const identity& self;
    const node_clock& clock;
    const timings& times;
    const cluster::state& state;  // as far as the log is applied
    const consensus::raft& raft;
    const replica& replicated;
    const peers& heard;
    const own_links& links;
    const node_lease& lease;

    // The log has recorded the current start of this daemon.
    [[nodiscard]] bool settled() const;
    // This node has not heard that life of the other, or a newer one, for member_timeout.
    [[nodiscard]] bool is_silent(node_id other, boot_id life = {}) const {
        return heard.silent(other, life, at, times.member_timeout);
    }
    // A leader has acknowledged this node just now, and all that it had decided by then is applied here.
    [[nodiscard]] bool may_start() const;
    // 0 = this node is in no cluster.
    [[nodiscard]] cluster_id cluster_name() const;
};

struct turn : view {
    consensus::raft& log;  // the same as `raft`, to propose entries and to hand in votes and proofs
    journal& disk;
    requests& ask;
    transport& wire;
    effects& out;

    // Asks the leader to write this down, in the name of this node.
    void submit(cluster::command_body body);
};

}  // namespace mainstay::node
