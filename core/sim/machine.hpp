// One simulated machine. Its members are grouped by what they survive: a power cut, the daemon's end, or neither.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "model/links_in_use.hpp"
#include "sim/world.hpp"

namespace mainstay::sim {

struct world::machine {
    static constexpr duration never_woken = duration::max();

    std::string name;

    // ---- the disk: survives everything ----
    consensus::durable_state log;
    bytes local;
    bytes former_local;        // the previous value, for a disk that loses writes
    bool went_back = false;    // the disk lost writes (R7); set until the next daemon is told
    bool record_lost = false;  // the lost writes held records of packages from this boot
    std::uint32_t machine_counter = 0;
    std::uint32_t incarnation = 0;
    store_id store;
    duration disk_bad_until{0};
    duration wall_offset{0};                      // of its battery-backed clock
    std::uint32_t installed = own_feature_level;  // level of the installed software; the next daemon has it

    cluster_config file;  // its cluster.conf

    // ---- the cables: no power needed ----
    std::set<std::string> lacks;   // configured addresses that no interface of the machine has
    std::size_t datagram_max = 0;  // larger datagrams do not arrive; 0 = no limit
    std::set<std::string> subnets_down;
    bool links_down = false;  // set down on this machine; a boot brings them up

    // ---- the machine's life: ends with the power ----
    bool power = false;
    bool left_well = false;    // the daemon left in good order, the cluster knew, and it was no voter
    bool stopped = false;      // the daemon has left; only an administrator starts it again
    std::uint64_t life = 0;    // changes with the power; events of an older life are ignored
    duration clock_offset{0};  // the machine's clock starts at a random value
    double drift = 0;          // the clock runs a little fast or slow
    std::uint64_t kernel = 0;  // names this life
    duration clock_zero{0};
    std::optional<duration> stands_since;  // set while the host pauses this guest; its clock stands still
    struct process {
        std::string package;
        std::string label;
        bool service = false;
        bool ending = false;
        int calls = 0;                           // of a script: unanswered calls of cmrunserv and the like
        bool refused = false;                    // one of these calls was refused
        std::optional<std::int32_t> at_its_end;  // its exit code, if it only waits for these calls
    };
    std::map<request_id, process> processes;
    std::set<std::string> leavings;                          // packages of which a script has left a process behind
    std::map<std::string, std::set<std::string>> resources;  // package -> instances started or in doubt
    struct server {
        std::uint64_t starts = 0;
        bool broken = false;        // it runs and does not work
        bool phantom = false;       // it is dead, and its status says that it runs
        bool out_of_reach = false;  // the guard does not know it by any mark
    };
    std::map<std::string, server> servers;  // the servers that plugins started last, by instance
    struct slow_stop {
        std::string package;
        std::string part;  // empty for a script
        std::function<void()> end;
    };
    std::map<std::uint64_t, slow_stop> slow_stops;
    time_point lease_end = time_point::min();
    bool lease_packages = false;
    bool detached = false;  // as the guard was told

    struct hearing {
        duration since{0};
        duration last{0};
        duration last_beat{0};
        duration beats_back{0};  // when a beat ended a time of more than member_timeout without one
    };
    std::map<std::string, hearing> hears;  // by sender: how long it has been heard without a gap of member_timeout

    // ---- the daemon's life ----
    std::optional<node::node> daemon;
    std::uint64_t daemon_life = 0;
    // Calls that can be broken off, with their instances: fences that have not reached their device, checks and mounts.
    std::map<request_id, std::string> breakable_calls;
    std::uint32_t feature_level = 0;  // of the software that runs
    bool links_told = false;          // the daemon knows that its own links are down
    cluster_config own_file;          // as it was when the daemon began
    std::vector<link_in_use> links;   // as the heartbeat thread has them
    log_index links_since;            // the log entry that brought the new links
    std::set<std::string> reached;    // nodes that have answered over the new links
    duration paused_until{0};
    duration woke_at{0};               // the end of the last pause that the guest has noticed
    duration core_stalls_until{0};     // a pause in which the heartbeat thread goes on
    std::deque<node::input> inbox;     // came in while it was paused
    std::deque<node::store> unsynced;  // told to the disk, not yet durable
    std::uint64_t stores_done = 0;
    bool disk_busy = false;
    duration disk_time{0};
    bytes beat;
    std::optional<std::vector<std::string>> audience;  // of that beat; nothing = all
    duration published{0};                             // when the core made it
    duration beat_period{0};
    duration beat_stale{0};
    duration last_turn{0};
    duration last_datagram{0};
    bool beating = false;
    std::uint64_t beats = 0;  // counts restarts of the beat timer; an older timer has ended
    std::uint64_t turns = 0;  // since turns_since
    duration turns_since{0};
    void next_daemon_life() {  // events that wait for the former daemon are dropped
        ++daemon_life;
        wake_at = never_woken;
    }
    // When the daemon wants a tick, and that event's order. An earlier event in the queue may be armed for it already.
    duration wake_at = never_woken;
    std::uint64_t wake_order = 0;
    duration armed_at = never_woken;
    std::uint64_t armed_order = 0;
    std::uint64_t checked_commit = 0;  // entries compared with the ghost log
    std::uint64_t checked_snapshot = 0;
    log_index checked_beat;       // the end of its log when a beat was last checked
    log_index checked_proposals;  // the end of its log after its last step
    log_index checked_decisions;  // the applied index when its decisions were last checked
    policy::planner planner;      // has seen the states of its earlier decisions
};

}  // namespace mainstay::sim
