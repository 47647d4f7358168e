// The replicated cluster state: what the log adds up to. Every node folds the same entries into
// the same value. Plain values with a byte form; the parsed configuration is derived from its text.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/feature_level.hpp"
#include "cluster/alarms.hpp"
#include "cluster/log/commands.hpp"
#include "model/config.hpp"
#include "model/partial_start.hpp"
#include "model/timing.hpp"

namespace mainstay::cluster {

// Who set a flag, and when.
struct provenance {
    std::string actor;
    wall_time when;
    std::string reason;
    MAINSTAY_FIELDS(actor, when, reason)
};

enum class node_status : std::uint8_t {
    unseen,  // configured, no boot accepted yet
    up,      // its present boot is in the log
    lost,    // not heard for T by a majority
    fenced,  // a device confirmed power-off of its newest boot
    count_
};
[[nodiscard]] constexpr const char* to_string(node_status value) {
    switch (value) {
        case node_status::unseen:
            return "unseen";
        case node_status::up:
            return "up";
        case node_status::lost:
            return "lost";
        default:
            return "fenced";
    }
}

struct node_state {
    std::string name;
    node_status status = node_status::unseen;
    boot_id boot;  // newest accepted life
    store_id store;
    std::uint32_t feature_level = 0;  // 0: it was added after the founding, and has not joined yet
    duration watchdog{0};
    bool halted = false;      // hactl node halt: runs no packages
    bool power_away = false;  // on battery for as long as its source allows
    provenance status_by;
    provenance halted_by;
    std::uint64_t kernel = 0;             // random name of the machine's newest life
    std::string fence_asked_by;           // hactl node fence, until it is done
    std::vector<wall_time> fenced_times;  // of the last fence_limit_time, newest last
    MAINSTAY_FIELDS(name, status, boot, store, feature_level, watchdog, halted, power_away, status_by, halted_by,
                    kernel, fence_asked_by, fenced_times)
};

// The packages of a detached node run on without the cluster (SG 7.4). The node has no lease, so only the end of its
// machine proves that they are over. This lasts until the node says that its lease binds it again.
struct detachment {
    provenance by;
    log_index since;              // the entry that detached the node; it names this detachment
    bool let_go = false;          // the node has said that it leaves its packages alone
    std::string attach_asked_by;  // hactl node attach, until the node has answered
    MAINSTAY_FIELDS(by, since, let_go, attach_asked_by)
};

enum class package_phase : std::uint8_t { down, starting, running, halting, halt_failed, count_ };
[[nodiscard]] constexpr const char* to_string(package_phase value) {
    switch (value) {
        case package_phase::down:
            return "down";
        case package_phase::starting:
            return "starting";
        case package_phase::running:
            return "running";
        case package_phase::halting:
            return "halting";
        default:
            return "halt_failed";
    }
}

// SG 7.2: failures are ignored, and nothing but a command starts, halts or moves the package.
struct maintenance {
    node_id node;   // the node that the package may run on
    provenance by;  // with the administrator's reason
    std::optional<wall_time> until;
    std::set<std::string> services_down;  // ended meanwhile
    log_index look;                       // the newest entry that asks for a look at its parts
    log_index looked;                     // the newest such entry that has been answered
    MAINSTAY_FIELDS(node, by, until, services_down, look, looked)
    [[nodiscard]] bool awaits_look() const { return looked < look; }
};

// hactl package pin: the one node on which the package may be started. It halts nothing.
struct pin {
    node_id node;
    provenance by;  // with the administrator's reason
    std::optional<wall_time> until;
    MAINSTAY_FIELDS(node, by, until)
};

// The wish of an administrator for a package. It lasts until it is fulfilled or impossible. Policy follows it.
struct admin_wish {
    node_id node;           // start or move it there
    bool anywhere = false;  // start or move it, to the node that policy chooses
    node_id avoid;          // a move without a node: not to this one
    std::string by;         // who has asked for one of these
    std::string halt_by;    // who has asked for its halt; a wish to run on another node may wait behind that
    MAINSTAY_FIELDS(node, anywhere, avoid, by, halt_by)

    [[nodiscard]] bool to_run() const { return node || anywhere; }
};

struct package_state {
    package_phase phase = package_phase::down;
    mainstay::generation generation;  // newest ever started
    node_id owner;                    // of that generation
    boot_id owner_boot;
    // Why the newest generation is certainly over. In phase down it always is; a package whose
    // owner is lost keeps its phase until there is a proof.
    proof_kind proof = proof_kind::never_started;
    bool switching = true;                   // AUTO_RUN at run time
    std::map<node_id, provenance> node_off;  // node switching disabled there, by whom
    provenance switching_by;
    admin_wish wish;
    provenance start_by;  // why the newest generation was started there
    provenance phase_by;
    std::map<std::string, std::uint32_t> restarts;  // of this generation: services by name; restarts_of_resource + name
    bool failing = false;  // failed, and halts as soon as what depends on it has halted (SG 5.9)
    std::optional<maintenance> maintained;
    bool failed = false;               // the newest generation has failed, so the next start is a failover
    std::vector<wall_time> failovers;  // of the last failover_limit_time, newest last
    // How long the last good start and the last good halt took. Only forecasts use these times.
    std::optional<duration> start_took;
    std::optional<duration> halt_took;
    MAINSTAY_FIELDS(phase, generation, owner, owner_boot, proof, switching, node_off, switching_by, wish, start_by,
                    phase_by, restarts, failing, maintained, failed, failovers, start_took, halt_took)
    [[nodiscard]] bool active() const { return phase != package_phase::down; }
};

// Services and addresses that a change took out of this generation, and the entry that did. See leaving_parts.hpp.
struct leaving_parts {
    mainstay::generation generation;
    std::map<std::string, log_index> parts;
    MAINSTAY_FIELDS(generation, parts)
};

// One generation of a package that takes only these steps (SG 7.2).
struct partial_start {
    mainstay::generation generation;  // the next one while it is asked for, then the newest
    std::vector<part_kind> steps;
    MAINSTAY_FIELDS(generation, steps)
};

struct fence_state {
    fence_request request;
    bool done = false;
    fence_result result;
    wall_time requested;
    wall_time confirmed;
    MAINSTAY_FIELDS(request, done, result, requested, confirmed)
};

// How long fencing devices need to switch off a running machine. Only fences of nodes that were up are measured: a
// machine that has no power any more is "off" at once, and the device seems faster than it is.
struct switching_off {
    std::uint64_t request = 0;  // the newest fence of such a machine
    duration longest{0};        // since the devices were changed
    MAINSTAY_FIELDS(request, longest)
};

// True if the result names this device, alone or among devices that had to act together.
[[nodiscard]] bool names_device(const fence_result& result, const std::string& device);
struct state;
// The node is off, and no device of an earlier level had failed before.
[[nodiscard]] bool is_off_at_once(const state& current, const fence_result& result);

// Newest submission of one node that has been counted.
struct submission_mark {
    boot_id boot;
    std::uint64_t serial = 0;
    MAINSTAY_FIELDS(boot, serial)
};

// Power as the newest event of a source says.
struct power_state {
    bool on_battery = false;
    bool low = false;
    wall_time since;
    log_index entry;
    MAINSTAY_FIELDS(on_battery, low, since, entry)
};

// A generic resource on one node, as it was last set in this life of its machine.
struct resource_value {
    std::int32_t value = 0;  // of a simple resource: 1 = up, 0 = down
    provenance by;
    MAINSTAY_FIELDS(value, by)
};

// A monitored subnet as one node sees it.
struct subnet_status {
    bool up = false;
    wall_time since;
    MAINSTAY_FIELDS(up, since)
};

// Something that a package relies on and that is not there.
struct lacking {
    report what = report::subnet_down;  // how the package fails if it runs
    std::string text;                   // "generic resource lun is down"
    // Nothing was reported about it in this life of the node. The package can't start, but a running one does not fail.
    bool unknown = false;
};

struct alarm {
    std::string text;
    wall_time since;
    MAINSTAY_FIELDS(text, since)
};

// True if somebody has to act on this alarm now. Other alarms are only good to know.
[[nodiscard]] bool is_critical(const std::string& subject, const alarm& item);

// A notification that waits for its delivery to be logged.
struct pending_notice {
    log_index entry;
    std::string event;
    std::string text;
    std::vector<std::pair<std::string, std::string>> details;
    std::vector<std::string> notifiers;  // that have not answered yet
    MAINSTAY_FIELDS(entry, event, text, details, notifiers)
};

inline constexpr const char* restarts_of_resource = "resource ";

// A fencing device that a node can't use: the event, and the alarm's subject.
inline constexpr const char* device_event = "fencing_device_fails";
inline constexpr const char* part_gone_event = "part_gone";
inline constexpr const char* power_on_event = "powered_on";
inline constexpr const char* power_on_failed_event = "power_on_failed";
inline constexpr const char* tie_fence_failed_event = "tie_fence_failed";
inline constexpr const char* stopping_event = "node_stopping";
inline constexpr const char* machine_stopping_event = "machine_stopping";
inline constexpr const char* lived_on_event = "lived_on";
// `about`: the device fails only for that target when `node` asks it.
[[nodiscard]] std::string device_alarm(const std::string& device, const std::string& node,
                                       const std::string& about = {});
[[nodiscard]] std::string asked_by(const std::string& node, const std::string& about);  // node1 for node3
// The alarm for a device that said "off" of a living machine. Swapped cables look like that. So the next fence by this
// device may hit another healthy machine, and proves nothing.
[[nodiscard]] std::string wrong_device_alarm(const std::string& device, const std::string& node);
[[nodiscard]] bool is_wrong_device_alarm(const std::string& subject, const std::string& device);
// The device was wrong about some node, and has not switched that node off since.
[[nodiscard]] bool is_distrusted(const state& current, const std::string& device);
// The node is detached and not heard, so nothing is known of its packages.
[[nodiscard]] bool is_silent_detached(const state& current, node_id node);
// The node is lost, and the last try to switch it off has failed. Its packages wait for a proof.
[[nodiscard]] bool is_unproven(const state& current, node_id node);
// The device is distrusted, or it fails again and again to switch off a node whose packages wait for that. Meanwhile
// its answers to status questions count for nothing.
[[nodiscard]] bool fences_in_vain(const state& current, const stonith_device& device);
[[nodiscard]] bool has_unproven_packages(const state& current, node_id node);
// The device failed when `from` asked it for a status, for all nodes or for `target`.
[[nodiscard]] bool device_fails(const state& current, const std::string& device, const std::string& from,
                                const std::string& target);
// A heartbeat link over which a node hears nobody, while it hears them over others.
inline constexpr const char* link_event = "link_down";
// In that alarm, before a reason that lies on the node itself.
inline constexpr const char* own_link_fault = ". When it went down, that node said: ";
[[nodiscard]] std::string link_alarm(const std::string& link, const std::string& node);
// The storage, scripts and addresses that an active package should have, and lacks.
[[nodiscard]] std::vector<std::string> parts_not_added(const state& current, const std::string& instance);
// Names a part that was added to the running package and did not start, or is empty. A start on another node would
// fail because of it.
[[nodiscard]] std::string failed_to_add(const state& current, const std::string& instance);
// Names the address that the start waits for because another machine has it, or is empty.
[[nodiscard]] std::string waits_for_address(const state& current, const std::string& instance);
// A node has an address or a disk of a package by itself, and the package does not run there.
inline constexpr const char* stray_event = "stray_part";
// A node lacks a script or program of a package, and could not run it.
inline constexpr const char* program_event = "program_missing";
// A node could not lock the unit of a package, so systemd could start it there.
inline constexpr const char* unlocked_event = "unit_unlocked";
// What a node reports about one package. Each is an alarm with the subject "PACKAGE EVENT NODE".
inline constexpr std::array package_findings{stray_event, program_event, unlocked_event};
[[nodiscard]] std::string stray_alarm(const std::string& package, const std::string& node);
// The clock of a node differs from the leader's.
inline constexpr const char* clock_event = "clock_off";
// An arbitrator does not answer a node.
inline constexpr const char* arbitrator_event = "arbitrator_lost";
[[nodiscard]] std::string arbitrator_alarm(const std::string& arbitrator, const std::string& node);

// D15: heartbeat links that a configuration has replaced. They stay in use until all nodes that are up have said that
// they reach all others by the new ones; or until the change is taken back.
struct replaced_links {
    log_index since;  // the entry that replaced them
    provenance by;
    std::string text;              // the former configuration of the cluster, without packages
    std::set<node_id> reached_by;  // the nodes that have said so
    std::set<node_id> there;       // nodes that were up; if one is lost later, maybe only its links are
    MAINSTAY_FIELDS(since, by, text, reached_by, there)
};

struct state {
    log_index applied;
    mainstay::cluster_id cluster;
    std::string configuration_text;
    std::map<std::string, node_id> ids;
    std::map<node_id, node_state> nodes;
    std::map<std::string, package_state> packages;
    std::map<node_id, fence_state> fences;  // the newest request for each node
    std::uint64_t fence_ids = 0;
    std::map<node_id, submission_mark> submissions;
    std::map<std::string, power_state> power;
    std::map<std::string, alarm> alarms;  // by subject
    std::vector<pending_notice> notices;
    std::uint32_t feature_level = first_feature_level;
    bool halted = false;   // hactl cluster halt
    provenance halted_by;  // of the last `cluster halt` or `cluster run`; empty before the first
    log_index newest_package_entry;
    duration lease_max{0};           // the largest L ever committed
    duration member_timeout_max{0};  // the same of T and lease_halt_timeout
    duration halt_timeout_max{0};
    node_id next_node{1};  // R1: ids are given once
    // Newest first: the certified histories this one contains (R5), and where each began.
    std::vector<std::pair<std::uint64_t, log_index>> lineages;
    std::vector<wall_time> fence_times;                                  // confirmed fences, for the storm brake
    std::map<std::string, std::map<node_id, resource_value>> resources;  // a node that is missing: unknown
    std::map<node_id, std::map<std::string, subnet_status>> subnets;     // a subnet that is missing: unknown
    // The newest generation of all removed packages. A package that is added again counts on from there, so that no
    // generation is used twice (invariant 4).
    generation generation_floor;
    std::map<node_id, detachment> detached;
    std::map<std::string, pin> pins;  // by package
    // By package, while such a start is asked for or its generation is active
    std::map<std::string, partial_start> partial_starts;
    std::optional<replaced_links> former_links;
    // Nodes that a device has switched off (`fence_action cycle`). No device has said yet that they have power again.
    std::set<node_id> to_power_on;
    switching_off off_times;
    std::map<node_id, log_index> machine_boots;    // entry of the newest one
    std::map<std::string, leaving_parts> leaving;  // by instance
    // By event source: the nodes that said that they can't read it.
    std::map<std::string, std::set<node_id>> blind;
    MAINSTAY_FIELDS(applied, cluster, configuration_text, ids, nodes, packages, fences, fence_ids, submissions, power,
                    alarms, notices, feature_level, halted, halted_by, newest_package_entry, lease_max, next_node,
                    lineages, fence_times, resources, subnets, generation_floor, member_timeout_max, halt_timeout_max,
                    detached, pins, partial_starts, former_links, to_power_on, off_times, machine_boots, leaving, blind)

    configuration config;  // parsed from configuration_text whenever that changes

    // The times in force. A node that was added and has not joined yet does not count: two nodes have to break a tie as
    // before while the third one is still to come.
    [[nodiscard]] timings times() const;
    void remember_times();  // notes the times in force, for longest()
    // The times that a lost node may still use: of each, the largest value that was ever committed. The halt
    // timeout counts since the last start of the halted cluster.
    [[nodiscard]] timings longest(timings now) const;
    [[nodiscard]] std::uint64_t lineage() const { return lineages.empty() ? 0 : lineages.front().first; }
    [[nodiscard]] bool formed() const { return static_cast<bool>(cluster); }
    // By the name of the package or of one of its instances.
    [[nodiscard]] const package_config* find_package(const std::string& name) const;
    // The keys in `packages`: the name of a failover package, NAME@NODE for each node of another.
    [[nodiscard]] std::vector<std::string> instances(const package_config& package) const;
    // Where that instance may run, first choice first.
    [[nodiscard]] std::vector<node_id> candidates(const std::string& instance, const package_config& package) const;
    // Packages that need this instance to be up and are active.
    [[nodiscard]] std::vector<std::string> active_dependents(const std::string& instance) const;
    // Why a command may not start the package there as things stand: dependencies, exclusions, room
    // (SG 5.2: a command never drags or halts another package). Empty = nothing.
    [[nodiscard]] std::string against_start(const std::string& instance, node_id node) const;
    // Says why the running package would fail because the configuration has changed since `before` (SG 3.11). Reasons
    // that existed before do not count. Empty = none.
    [[nodiscard]] std::string against_staying(const std::string& instance, const state& before) const;
    // Services and addresses may come and go while the package runs, but not while it starts or halts (SG 3.11).
    [[nodiscard]] bool parts_may_change(const package_state& item) const;
    // The steps that the active generation was started with; null = all of them.
    [[nodiscard]] const partial_start* runs_partly(const std::string& instance) const;
    // Says why the maintenance of the instance can't end; empty = it can.
    [[nodiscard]] std::string against_leaving_maintenance(const std::string& instance) const;
    // Subnets and generic resources of the package that are not up on the node.
    [[nodiscard]] std::vector<lacking> lacks(const package_config& package, node_id node) const;
    // The first of them that has to be up before the package starts; empty = none.
    [[nodiscard]] std::string lacks_to_start(const package_config& package, node_id node) const;
    // The node is in the cluster, but has not reported a monitored subnet of the package yet. It will do so at once.
    [[nodiscard]] bool subnets_untold(const package_config& package, node_id node) const;
    // When the package may start again by itself, if it has failed and its failover_limit is used up.
    [[nodiscard]] std::optional<wall_time> failover_waits_until(const package_config& package,
                                                                const package_state& item) const;
    // True if one more failure, of the package or of its node, keeps the package down for a while.
    [[nodiscard]] static bool has_spent_failovers(const package_config& package, const package_state& item,
                                                  wall_time now);
    // The configurations whose heartbeat links are in use: the present one, and the one whose links are being replaced.
    [[nodiscard]] std::vector<cluster_config> link_configurations() const;
    // Null when no package uses it. All uses agree on whether it is up or down, or has a value.
    [[nodiscard]] const generic_resource_config* find_resource(const std::string& name) const;
    // up, down, unknown or a number.
    [[nodiscard]] std::string resource_text(const std::string& name, node_id node) const;
    // The monitored subnets of all packages, sorted.
    [[nodiscard]] std::vector<std::string> monitored_subnets() const;
    [[nodiscard]] node_id find_node(const std::string& name) const;  // 0 = unknown
    [[nodiscard]] std::string node_name(node_id node) const;
    // The state of the node's power source, if that was reported on battery since the machine's last boot; else null.
    [[nodiscard]] const power_state* battery_of(node_id node) const;
    [[nodiscard]] log_index boot_of(node_id node) const;
    // Nothing may run on the node: it has been on battery for as long as its source allows, and the action is `halt` or
    // the battery is nearly empty. In other cases its packages only move if a node on mains can run them.
    [[nodiscard]] bool lacks_power(node_id node) const;
    [[nodiscard]] std::string node_names(const std::vector<node_id>& list) const;  // n1, n2
    // The pin of that package, or null.
    [[nodiscard]] const pin* find_pin(const std::string& package) const;
    // Why a command may not start the package there: it is pinned elsewhere. Empty = nothing.
    [[nodiscard]] std::string against_pin(const std::string& package, node_id node) const;
    // Name of the node's site; empty = it has none.
    [[nodiscard]] std::string site_of(node_id node) const;
    // SG: the site where the package was last started; empty = nowhere yet, or that node was removed.
    [[nodiscard]] std::string current_site(const std::string& package) const;
    // The node is at another site than the current one (SG site_preferred_manual). The package starts there only by a
    // pin, or by a command that names the node.
    [[nodiscard]] bool across_sites(const package_config& package, node_id node) const;
    // The node list of a package: "*" and an absent list mean all nodes, in cluster order.
    [[nodiscard]] std::vector<node_id> node_list(const package_config& package) const;
    // The node that reads the event source: the first of its list that is up and can read it; 0 = none.
    [[nodiscard]] node_id reader_of(const event_source& source) const;
    // The packages of a detached node stay where they are, whether the node is heard or not (SG 7.4).
    [[nodiscard]] bool is_detached(node_id node) const { return detached.contains(node); }
    // A device is being asked to switch the node off. A request does not count if its executor has begun a new life.
    [[nodiscard]] bool being_fenced(node_id node) const;
    // True if other nodes stay longer (staying.hpp). If all nodes are detached, or all stop, the votes do not move: the
    // node that comes back first must not be without a vote.
    [[nodiscard]] bool gives_vote_up(node_id node) const;
    // Refuses a command for an instance whose node is detached; empty = no objection.
    [[nodiscard]] std::string against_touching(const std::string& instance) const;
    // This node may start packages: it is up, and not halted, on battery, detached or too old.
    [[nodiscard]] bool may_host(node_id node) const;
    // D2: the lowest level that any node's newest life has announced; 0 while one has never been in the cluster.
    [[nodiscard]] std::uint32_t common_feature_level() const;
    // The node's software can't read what the others may write by now (D2). So the node votes and does nothing else.
    [[nodiscard]] bool too_old(node_id node) const;
};

// Returns `mail` for `mail@node1`. A name without a node is returned as it is.
[[nodiscard]] std::string package_of(const std::string& instance);
[[nodiscard]] std::string instance_name(const package_config& package, const std::string& node);

// True if everything that the state names exists. A state that was made by folding the log is always coherent.
[[nodiscard]] bool coherent(const state& value);

// Reads a state back from its byte form, configuration included; nothing when the bytes are bad or not coherent.
[[nodiscard]] std::optional<state> decode_state(std::string_view in);

}  // namespace mainstay::cluster
