// Inside of apply(): one command being applied to one state. apply.cpp has what is about
// nodes and events, apply_configuration.cpp what is about the configuration, apply_package.cpp what is about packages,
// apply_partly.cpp partial starts and restart counts, apply_conditions.cpp what they rely on, apply_detach.cpp detached
// nodes, apply_pin.cpp pins, apply_parts.cpp what is said of parts of a package. Not for other folders.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/apply.hpp"

namespace mainstay::cluster {

// By the wall clocks of two nodes, which may differ: nothing when the end lies before the beginning.
[[nodiscard]] std::optional<duration> between(wall_time begin, wall_time end);
// Empty when there is none of that name.
[[nodiscard]] std::string detail_of(const cluster_event& body, std::string_view name);
[[nodiscard]] std::string lived_on_text(const cluster_event& body);
// What came of switching a node on again.
[[nodiscard]] std::string link_text(const cluster_event& body);
[[nodiscard]] std::string power_text(const cluster_event& body);
[[nodiscard]] std::string stray_text(const cluster_event& body);
[[nodiscard]] std::string clock_text(const cluster_event& body);
[[nodiscard]] std::string package_down_text(const cluster_event& body);
[[nodiscard]] inline std::string notifier_alarm(const std::string& notifier) { return "notifier " + notifier; }
// What alarms about parts of the package begin with.
[[nodiscard]] inline std::string part_alarm(const std::string& package) { return "part " + package + "/"; }

// The machine's life `boot` of a node has surely ended: its packages are over, with this proof.
void proven_dead(state& current, applied& outcome, node_id target, boot_id boot, proof_kind proof,
                 const provenance& why);

// Maintenance of the package is over; so is what was said about it.
void end_maintenance(state& current, const std::string& name, package_state& item);
// ... of all packages that are in maintenance on the node: it halted, or its life is over.
void end_maintenance_on(state& current, node_id node);

// What an administrator writes stands in tables and histories, on one line; empty = it does.
[[nodiscard]] std::string against_reason(const std::string& reason);

// Forgets partial starts that will not come any more, and those that are over.
void prune_partial_starts(state& current);

// Nothing is left of a start or a move that was asked for.
void drop_wish(package_state& item);
// ... if its newest generation was started for just that, which is over now one way or the other.
void end_wish(package_state& item);

// An administrator has seen to it: what has failed before is not counted any more.
void forgive(state& current, const std::string& name, package_state& item);

// Former heartbeat links are given up once every node that is up can do without them.
void end_replaced_links(state& current, applied& outcome);

class fold {
public:
    fold(state& current, log_index index, const command& item) : state_(current), index_(index), item_(item) {}

    applied run();

private:
    void refuse(std::string reason);
    [[nodiscard]] provenance by(std::string reason) const;
    // An alarm that stands already keeps its time: what is told again has been so since then.
    void raise(const std::string& subject, std::string text);
    // Refused when there is no such package.
    package_state* package(const std::string& name);
    // The package if the generation is its newest one and not over yet; else refused.
    package_state* generation(const std::string& name, mainstay::generation number);
    void over(package_state& item, proof_kind proof, std::string reason);

    void on(const found_cluster& body);
    void on(const configure& body);
    void take_configuration(const configure& body, configuration parsed);
    // False, and refused, when a node that is to go still has a package.
    bool nodes_may_go(const cluster_config& cluster);
    void take_nodes(const configure& body);
    void forget_devices();
    void add_instances(const package_config& package, const std::vector<std::string>& names);
    void forget_sources(const configuration& former);
    void forget_services(const configuration& former);
    // False, and refused, when something active or in maintenance can't be changed like that.
    bool packages_may_change(const configuration& wanted);

    // The node if that is its newest life; else refused.
    node_state* life(node_id node, boot_id boot);
    void on(const node_lost& body);
    void on(const node_back& body);
    void on(const node_admin& body);
    void on(const cluster_admin& body);
    void touch_packages_of(node_id node);
    // SG 4.8: what failed to halt there (0 = anywhere) and can be seen to; empty = nothing.
    [[nodiscard]] std::string against_halting(node_id node, const std::string& command) const;

    void on(const fence_request& body);
    void on(const fence_result& body);
    void on(const proof_broken& body);
    bool forget_unread_battery(node_id node);
    void note_reader(const cluster_event& body);
    void distrust_device(node_id lives);
    void distrust_device(const std::string& device, const std::string& lives);
    [[nodiscard]] std::string fenced_by(node_id node) const;
    void on(const fence_node& body);

    // apply_detach.cpp: nodes whose packages run on without their cluster
    void on(const node_detach& body);
    void on(const node_attach& body);
    void on(const detachment_report& body);
    void on(const certify_detached& body);
    [[nodiscard]] std::string against_detaching(node_id id) const;
    [[nodiscard]] bool has_nothing_to_detach(node_id id) const;
    // Refused when there is no such node.
    std::vector<node_id> named_or_all(const std::string& name);

    void on(const package_start& body);
    void on(const package_halt& body);
    void on(const package_report& body);
    void switched_off(package_state& item, const std::string& reason);
    void failed_or_halted(package_state& item, const package_report& body, const std::string& reason);
    void on(const service_restarted& body);

    void on(const package_wish_over& body);

    // All instances of the package; refused when there is no such package.
    std::vector<std::string> instances(const std::string& name);
    // The node by name if the package may be sent there now; else refused with the reason.
    node_id destination(const std::string& name, const package_state& item, const std::string& node);
    // True when a node of the list could take the package; else refused.
    bool somewhere(const std::string& name, const package_state& item, node_id except);
    void on(const package_run& body);
    // apply_partly.cpp: what an administrator has done by halves
    void on(const package_run_partly& body);
    void on(const package_stop_partly& body);
    void on(const restarts_reset& body);
    // False, and refused, when the failover package can't be started there by command; `where` empty = by policy.
    bool run_failover(const std::string& name, std::string where);
    void on(const package_stop& body);
    void on(const package_stop_on& body);
    void stop(const std::string& instance);
    bool may_halt_there(const std::string& instance);
    void on(const package_move& body);
    void run_everywhere(const package_run& body);
    // Refused when something active needs the package and would not come along.
    bool nothing_needs(const std::string& instance, const package_config& package, bool moves);
    void on(const package_switching& body);

    // apply_links.cpp: heartbeat links that are being replaced
    void on(const links_reached& body);
    void on(const links_back& body);
    [[nodiscard]] std::string against_links(const cluster_config& wanted) const;
    void keep_links_of(const cluster_config& former);

    // apply_pin.cpp: where an administrator wants a package and nowhere else
    void on(const package_pin& body);
    void unpin(const package_pin& body);
    // After a new configuration: pins of what is gone, or to a node that is not in the package's list any more.
    void prune_pins();

    // apply_conditions.cpp: what packages rely on, and maintenance
    void on(const resource_set& body);
    void on(const subnet_seen& body);
    void on(const package_maintenance& body);
    void on(const parts_look& body);
    void on(const service_down& body);
    // Where the package would be in maintenance; 0, and refused, when that can't be.
    node_id maintenance_node(const std::string& name, const package_state& item, const std::string& node);
    // After a new configuration: values of what is gone, or means something else now, are forgotten.
    void prune_conditions(const configuration& former);

    void on(const cluster_event& body);
    // apply_parts.cpp. False: it is about something else.
    bool on_part(const cluster_event& body);
    void make_room_for_alarm(const std::string& source);
    void forget_parts(const std::string& package);
    void forget_absent_parts(const std::string& package, const package_config& now);
    void on(const power_action& body);
    void on(const feature_level& body);
    void on(const notified& body);
    // Accepted and refused as what is asked for, when the plan still holds.
    void on(const planned& body);

    state& state_;
    log_index index_;
    const command& item_;
    applied outcome_;
    bool founding_ = false;
};

}  // namespace mainstay::cluster
