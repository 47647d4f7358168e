// What the functions of a command are handed (see commands.hpp), and the helpers that the files of this folder share.
// Not for other folders.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/apply.hpp"
#include "cluster/log/waiting.hpp"

namespace mainstay::cluster {

// One command is applied to the state. It is accepted unless refuse() is called.
struct fold {
    cluster::state& state;
    log_index index;
    const command& entry;
    applied outcome = {};
    bool founding = false;

    void refuse(std::string reason);
    // The actor and the time of the entry, with this reason.
    [[nodiscard]] provenance by(std::string reason) const;
    // An alarm that stands already keeps its time.
    void raise(const std::string& subject, std::string text);
    // The package is down now.
    void over(package_state& item, proof_kind proof, std::string reason);

    // These refuse the command, and return nothing, if there is no such thing.
    package_state* package(const std::string& name);
    std::vector<std::string> instances(const std::string& name);
    // The package, if that generation is its newest one and not over.
    package_state* generation(const std::string& name, mainstay::generation number);
    // The node, if that is its newest life.
    node_state* life(node_id node, boot_id boot);
};

// How an entry reads in the history and for notifiers.
struct story {
    const cluster::state& state;  // after the entry
    const applied& outcome;
    description out = {};

    // With the severity that the event has in model/events.cpp, or with another one.
    void say(std::string event, std::string text);
    void say(std::string event, std::string level, std::string text);
    // These note what the entry is about. They return its name, or "web on n1".
    std::string node(node_id id);
    void generation(const std::string& package, mainstay::generation number);
    std::string package_on(const std::string& name, const std::string& where);
};

using instance_test = std::function<bool(const std::string& name, const package_state& item)>;

// ---- nodes.cpp
void forget_words_of(state& current, const std::string& node);
// The node has reported that it runs, although it is written down that it is off.
void correct_proof(state& current, node_id lives);
bool is_another_up(const state& current, node_id node);
bool takes_part(const state& current, node_id id);

// ---- fold.cpp
void touch_packages_of(fold& at, node_id node);
// The times come from two nodes, whose clocks may differ. Returns nothing if the end lies before the beginning.
[[nodiscard]] std::optional<duration> between(wall_time begin, wall_time end);
// The reason that an administrator gives must fit on one line of a table or a history; empty = it fits.
[[nodiscard]] std::string against_reason(const std::string& reason);

// ---- fences.cpp
// The detail of a fence ends so if its node has spoken afterwards.
inline constexpr const char* fence_was_wrong = ", which was wrong: the node ran on";
// A node that was cut off resets itself. It can tell that it ran on only when it `has_booted` again.
void distrust_device(fold& at, node_id lives, bool has_booted = false);
void distrust_device(fold& at, const std::string& device, const std::string& lives);
void died_with_node(state& current, const std::string& package, proof_kind proof, provenance why);
void proven_dead(state& current, applied& outcome, node_id target, boot_id boot, proof_kind proof,
                 const provenance& why);
[[nodiscard]] std::string why_unproven(const waiting& now, const std::string& package, const package_state& item);

// ---- configuration.cpp
void take_configuration(fold& at, const configure& body, configuration parsed);

// ---- lives.cpp
[[nodiscard]] bool runs_something(const state& current, node_id node);
void apply_voters(state& current, const consensus::voter_set& body, log_index index, applied& outcome);
void apply_boot(state& current, const consensus::boot_entry& body, log_index index, applied& outcome);
void describe_boot(story& told, const consensus::boot_entry& life);
void describe_voters(story& told, const consensus::voter_set& set);

// ---- wishes.cpp
// Why a command is refused for a package whose halt has failed, and what helps.
[[nodiscard]] std::string after_failed_halt(const state& current, const std::string& name, const package_state& item);
// An administrator has dealt with the package, so its earlier failures do not count any more.
void forgive(state& current, const std::string& name, package_state& item);
// Nothing is left of a start or a move that was asked for.
void drop_wish(package_state& item);
// Drops a wish for the owner's node, or for any node. It does not ask why the package was started.
void end_wish(package_state& item);
// Refuses and returns false if a command can't start the failover package there. Empty `where` = policy chooses.
bool run_failover(fold& at, const std::string& name, std::string where);
// Refused when something active needs the package and would not come along.
bool nothing_needs(fold& at, const std::string& instance, const package_config& package, bool moves);
bool may_halt_there(fold& at, const std::string& instance);
void stop(fold& at, const std::string& instance);
[[nodiscard]] verdict wait_for_halt(const waiting& now, const std::string& package, const std::string& node);
[[nodiscard]] verdict wait_for_run(const waiting& now, const std::string& name);
bool all_instances(const state& current, const std::string& package, const std::string& node,
                   const instance_test& test);

// ---- pins.cpp
// After a new configuration: drops a pin if its package or node is gone, or the node has left the package's list.
void prune_pins(fold& at);

// ---- partly.cpp
// Forgets partial starts that will not come any more, and those that are over.
void prune_partial_starts(state& current);

// ---- links.cpp
[[nodiscard]] std::string against_links(const fold& at, const cluster_config& wanted);
void keep_links_of(fold& at, const cluster_config& former);
// Former heartbeat links are given up once every node that is up can do without them.
void end_replaced_links(state& current, applied& outcome);

// ---- parts.cpp
// Empty when there is none of that name.
[[nodiscard]] std::string detail_of(const cluster_event& body, std::string_view name);
bool on_part(fold& at, const cluster_event& body);
void forget_parts(state& current, const std::string& package);
void forget_absent_parts(fold& at, const std::string& package, const package_config& package_now);

// ---- conditions.cpp
// After a new configuration: forgets the values of things that are gone, or that mean something else now.
void prune_conditions(fold& at, const configuration& former);

// ---- maintenance.cpp
// Ends the maintenance of the package, and forgets what was reported during it.
void end_maintenance(state& current, const std::string& name, package_state& item);
// The same for all packages that are in maintenance on the node: it halted, or its life is over.
void end_maintenance_on(state& current, node_id node);

}  // namespace mainstay::cluster
