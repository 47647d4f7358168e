// Predicts what would happen after an event. It runs the real decide() and apply() on a copy of the state and on
// virtual time, until nothing is left to do. Nodes and devices are ideal: a start ends in running, a halt in halted
// (unless script_ends says otherwise), and a fence in power-off. The code is pure.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "base/time.hpp"
#include "cluster/log/commands.hpp"
#include "cluster/state.hpp"
#include "consensus/types.hpp"

namespace mainstay::policy {

// The node loses its power, its kernel crashes, or it resets itself.
struct node_fails {
    node_id node;
};
// The node boots, or is heard for the first time, and all its subnets work.
struct node_returns {
    node_id node;
};
// A service of the package fails and has no restarts left.
struct package_fails {
    std::string package;
};
// Sets how the package's next run or halt script ends (SG 4.9): start_exit_1, start_exit_2, start_timeout, halt_exit_1,
// halt_exit_2, halt_exit_3 or halt_timeout. This alone causes nothing. For a multi-node package it applies to each
// instance.
struct script_ends {
    std::string package;
    cluster::report how;
};
// One heartbeat link of the node fails, or all of them if `link` is empty. Nodes with no link left between them are cut
// off from each other.
struct link_fails {
    node_id node;
    std::string link;
};
// An administrator's command, or an entry that a node or an event source would write into the log.
struct asked {
    std::string actor;
    cluster::command_body body;
};
// Nothing new happens; the work under way goes on.
struct nothing_new {};
using happening = std::variant<node_fails, node_returns, package_fails, script_ends, link_fails, asked, nothing_new>;

// A length of time. An unknown part, such as the run time of a script that has never run here, is named, never guessed.
struct span {
    duration known{0};
    std::vector<std::string> unknown;  // such as "start web"; these add to `known`, in this order
    bool operator==(const span&) const = default;
};
// `1.20 s + start web`
[[nodiscard]] std::string to_text(const span& item);

// One line of the log as it would be written.
struct forecast_entry {
    std::size_t happening = 0;  // the happening that caused it; each one begins when the one before has come to rest
    span when;                  // time since that happening
    std::string event;          // as in history
    std::string severity;
    std::string text;
    std::string package;
    std::string node;
};

struct forecast_package {
    std::string name;
    node_id before;              // where the package ran; 0 = it did not run
    node_id after;               // where it runs in the end
    bool interrupted = false;    // the package was out of service for a while, or still is
    std::optional<span> outage;  // total time out of service; nothing = no outage, or one without an end
    std::string reason;          // why the package is where it is, as `hactl explain` says it
};

struct forecast {
    std::vector<std::string> happenings;  // as titles
    std::vector<forecast_entry> entries;
    std::vector<forecast_package> packages;  // in the order of the configuration
    std::string stopped;                     // why no leader decides any more; empty = a leader still decides
    cluster::state after;
};

// The facts that a forecast needs besides the log.
struct outset {
    time_point now;
    wall_time wall;
    node_id leader;
    consensus::voter_set voters;  // the newest voter set
    // How long the half without the preferred node waits in a tie, judged by the known state of the devices. If not
    // set, the configuration decides.
    std::optional<duration> tie_wait;
    std::map<node_id, std::set<std::string>> links_gone;  // heartbeat links that are down for a node already
    // Since when the present lease time is in force; if unset, an older, longer lease may still run.
    std::optional<time_point> times_since;
    // For each node that is the only way between two others: a sentence that says so.
    std::map<node_id, std::string> relays;
};

// Returns a sentence as the error if the request would be refused, makes no sense, or never comes to rest.
[[nodiscard]] result<forecast> foresee(const cluster::state& now, const outset& from,
                                       const std::vector<happening>& happenings);

// Makes a forecast for a cluster that is not formed yet, with all nodes up and no package running. It shows where the
// packages would start, and what would follow from the happenings in `then`.
[[nodiscard]] result<forecast> foresee_first(const std::string& canonical, const std::vector<happening>& then = {});

// A cluster as somebody describes it. It need not exist, and it need not be at rest.
struct described {
    struct instance {
        std::string node;  // where it runs; empty = nowhere
        bool switching = true;
        std::vector<std::string> disabled_on;
    };
    struct condition {
        std::string name;
        std::string node;
        bool up = false;
    };
    std::string canonical;
    std::set<std::string> nodes_down;          // nothing runs there, whatever `packages` says
    std::map<std::string, instance> packages;  // by the name of the instance
    std::vector<condition> subnets;            // the last word counts; a subnet that is not named is down
    std::vector<condition> resources;          // simple generic resources; one that is not named is unknown
};
// Shows what the leader of such a cluster would do.
[[nodiscard]] result<forecast> foresee_described(const described& told);

}  // namespace mainstay::policy
