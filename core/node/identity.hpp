// Who this node is, and what its daemon has found when it started.
#pragma once

#include "base/feature_level.hpp"
#include "consensus/raft.hpp"
#include "node/packages/record.hpp"

namespace mainstay::node {

struct start_info {
    std::string name;  // own, as in the configuration
    boot_id boot;      // stored before this; unique for ever
    store_id store;
    std::uint64_t seed = 1;  // for back-off times and the name of a new cluster
    consensus::durable_state log;
    bytes local;                           // stored_form of a local_record, or empty
    duration watchdog{0};                  // W, read back; 0 = none armed
    std::uint64_t kernel = 0;              // random name of the machine's life
    std::uint64_t snapshot_every = 2'000;  // entries; the same on all nodes, so that snapshots can be compared
    std::uint32_t feature_level = own_feature_level;  // another one only in a simulation
    bool probes_devices = true;                       // false in simulations that are not about device probes
    bool looks_at_programs = false;                   // a strays_seen with `first_look_over` will come
    // The store has lost data, so it has a new name and no longer counts as the same voter (R7).
    bool went_back = false;
    bool record_lost = false;  // the record of the packages that may be active here is incomplete
    std::string trouble;       // what happened to the store, in words
    std::string cramped;       // its disk has too little room for it, in words
    MAINSTAY_FIELDS(name, boot, store, seed, log, local, watchdog, kernel, snapshot_every, feature_level,
                    probes_devices, looks_at_programs, went_back, record_lost, trouble, cramped)
};

struct identity {
    std::string name;
    node_id id;  // 0 until it is in a cluster
    boot_id boot;
    store_id store;
    std::uint64_t seed = 1;
    std::uint64_t kernel = 0;
    duration watchdog{0};
    std::uint32_t feature_level = own_feature_level;
    std::optional<cluster_membership> joined = {};  // a leader has taken this empty store in
    time_point founded_at = time_point::min();      // this daemon has founded the cluster then
    bool leaves = false;                            // the daemon was told to end for good
    bool is_looking = false;  // the log does not have the result of this daemon's first look at the programs yet
    MAINSTAY_FIELDS(name, id, boot, store, seed, kernel, watchdog, feature_level, joined, founded_at, leaves,
                    is_looking)
};

}  // namespace mainstay::node
