// The commands of the log. Every configuration, decision, report and request of an administrator is one of these (D2).
// Each is declared here, and has its functions in the file of its subject in this folder:
//
//     apply(fold&, body)             changes the state, or refuses
//     describe(story&, body)         says how it reads in the history
//     done(const waiting&, body)     says whether the administrator's wait is over
//     already_so(const state&, body) is optional: a refusal that is no error, because it is so already
//
// A new command goes at the end of command_body, whose order is the byte form. For its feature level, see
// the recipes in docs/design/house.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec.hpp"
#include "base/feature_level.hpp"
#include "base/ids.hpp"

// A command that is done once it is applied. If a function is forgotten, the program does not link.
#define MAINSTAY_COMMAND(type, feature_level)    \
    MAINSTAY_COMMAND_BASICS(type, feature_level) \
    friend verdict done(const waiting&, const type&) { return verdict::done("done"); }

// A command whose work goes on after it is applied: it has its own done().
#define MAINSTAY_AWAITED_COMMAND(type, feature_level) \
    MAINSTAY_COMMAND_BASICS(type, feature_level)      \
    friend verdict done(const waiting& now, const type& asked);

#define MAINSTAY_COMMAND_BASICS(type, feature_level)              \
    static constexpr const char* name_ = #type;                   \
    static constexpr std::uint32_t since_level = (feature_level); \
    friend void apply(fold& at, const type& body);                \
    friend void describe(story& told, const type& body);

namespace mainstay::cluster {

struct fold;
struct state;
struct story;
struct waiting;

// The empty verdict means: not yet.
struct verdict {
    bool over = false;
    bool has_failed = false;
    std::string text = {};

    [[nodiscard]] static verdict done(std::string said) { return {true, false, std::move(said)}; }
    [[nodiscard]] static verdict failed(std::string said) { return {true, true, std::move(said)}; }
    [[nodiscard]] bool is_done() const { return over && !has_failed; }
};

// The founding or a later configuration, as canonical text (D12). Ids are given here once (R1).
struct configure {
    MAINSTAY_COMMAND(configure, first_feature_level)
    std::string text;
    std::vector<std::pair<std::string, node_id>> ids;
    MAINSTAY_FIELDS(text, ids)
};

// First entry of every cluster's log after its voter set.
struct found_cluster {
    MAINSTAY_COMMAND(found_cluster, first_feature_level)
    mainstay::cluster_id cluster;
    configure first;
    MAINSTAY_FIELDS(cluster, first)
};

// The leader has not heard this life of a node for T, nor has a majority.
struct node_lost {
    MAINSTAY_COMMAND(node_lost, first_feature_level)
    node_id node;
    boot_id boot;
    std::string reason;
    MAINSTAY_FIELDS(node, boot, reason)
};

// The same life of a lost node is heard again.
struct node_back {
    MAINSTAY_COMMAND(node_back, first_feature_level)
    node_id node;
    boot_id boot;
    MAINSTAY_FIELDS(node, boot)
};

// D5: `boot` is the newest boot of `node` known when the request is made; the executor asks the
// devices in order and reads the state back.
struct fence_request {
    MAINSTAY_COMMAND(fence_request, first_feature_level)
    std::uint64_t id = 0;  // grows; names the request
    node_id node;
    boot_id boot;
    node_id executor;
    boot_id executor_boot;
    std::string reason;
    MAINSTAY_FIELDS(id, node, boot, executor, executor_boot, reason)
};

// `unknown` counts as not fenced. `off_assumed`: the device was told to switch off, and can't tell whether it did
// (assume_off_after). That is enough to start packages, with an alarm, but never to break a tie.
enum class fence_outcome : std::uint8_t { off_confirmed, failed, unknown, cancelled, off_assumed, count_ };
[[nodiscard]] constexpr const char* to_string(fence_outcome value) {
    switch (value) {
        case fence_outcome::off_confirmed:
            return "off_confirmed";
        case fence_outcome::failed:
            return "failed";
        case fence_outcome::cancelled:
            return "cancelled";
        case fence_outcome::off_assumed:
            return "off_assumed";
        default:
            return "unknown";
    }
}

struct fence_result {
    MAINSTAY_COMMAND(fence_result, first_feature_level)
    std::uint64_t id = 0;
    fence_outcome outcome = fence_outcome::unknown;
    std::string device;
    std::string detail;
    MAINSTAY_FIELDS(id, outcome, device, detail)
};

// D5: why the former owner is certainly gone. Stored with every start.
enum class proof_kind : std::uint8_t {
    never_started,  // the package has never run
    halted,         // its node said that it halted it
    fenced,         // a device confirmed power-off of a boot not older than the start's
    rebooted,       // the node came back with a new machine boot
    start_failed,   // its node said that the start failed and everything was undone
    assumed,        // fencing none: nothing was proven, the lease has passed (weak, shown red)
    lease_expired,  // its lease and its armed watchdog have surely run out
    certified,      // an administrator certified it to be off
    count_
};
[[nodiscard]] constexpr const char* to_string(proof_kind value) {
    switch (value) {
        case proof_kind::never_started:
            return "never_started";
        case proof_kind::halted:
            return "halted";
        case proof_kind::fenced:
            return "fenced";
        case proof_kind::rebooted:
            return "rebooted";
        case proof_kind::start_failed:
            return "start_failed";
        case proof_kind::lease_expired:
            return "lease_expired";
        case proof_kind::certified:
            return "certified";
        default:
            return "assumed";
    }
}

// A node obeys only when `boot` is its own machine's life ("Packages").
struct package_start {
    MAINSTAY_COMMAND(package_start, first_feature_level)
    std::string package;
    mainstay::generation generation;
    node_id node;
    boot_id boot;
    proof_kind proof = proof_kind::never_started;
    std::string reason;
    MAINSTAY_FIELDS(package, generation, node, boot, proof, reason)
};

struct package_halt {
    MAINSTAY_COMMAND(package_halt, first_feature_level)
    std::string package;
    mainstay::generation generation;
    std::string reason;
    MAINSTAY_FIELDS(package, generation, reason)
};

// A node reports one of these about a generation that it runs. SG 4.9 says what follows for the flags.
enum class report : std::uint8_t {
    running,               // all steps done
    start_exit_1,          // run script exit 1: no restart anywhere
    start_exit_2,          // run script exit 2 or a failed step: another node may try
    start_timeout,         // run script did not end in time
    service_failed,        // a service died with no restarts left; being halted
    halted,                // halt steps done, nothing of it is left
    halt_exit_1,           // halt script failed: switching off
    halt_timeout,          // halt script did not end in time: switching off
    lease_ended,           // the lease passed; processes were killed and the halt steps run
    halt_exit_2,           // halt script exit 2: down, may run anywhere again
    halt_exit_3,           // halt script exit 3: stopped where it failed, to be halted again after repair
    failing_fast,          // node_fail_fast_enabled: the node resets, and its new boot is the proof
    subnet_down,           // a monitored subnet was lost there; being halted
    before_resource_down,  // a generic resource of before_package_start; being halted
    during_resource_down,  // the same with during_package_start
    count_
};
[[nodiscard]] constexpr const char* to_string(report value) {
    switch (value) {
        case report::running:
            return "running";
        case report::start_exit_1:
            return "start_exit_1";
        case report::start_exit_2:
            return "start_exit_2";
        case report::start_timeout:
            return "start_timeout";
        case report::service_failed:
            return "service_failed";
        case report::halted:
            return "halted";
        case report::halt_exit_1:
            return "halt_exit_1";
        case report::halt_timeout:
            return "halt_timeout";
        case report::halt_exit_2:
            return "halt_exit_2";
        case report::halt_exit_3:
            return "halt_exit_3";
        case report::failing_fast:
            return "failing_fast";
        case report::subnet_down:
            return "subnet_down";
        case report::before_resource_down:
        case report::during_resource_down:
            return "resource_down";
        default:
            return "lease_ended";
    }
}

struct package_report {
    MAINSTAY_COMMAND(package_report, first_feature_level)
    std::string package;
    mainstay::generation generation;
    node_id node;
    report what = report::running;
    std::string detail;
    MAINSTAY_FIELDS(package, generation, node, what, detail)
};

struct service_restarted {
    MAINSTAY_COMMAND(service_restarted, first_feature_level)
    std::string package;
    mainstay::generation generation;
    std::string service;
    std::uint32_t count = 0;  // 0 with a detail: it has stayed up for service_restart_heal_time
    std::string detail;       // how it has ended; empty = the entry only corrects the count
    MAINSTAY_FIELDS(package, generation, service, count, detail)
};

// ---- what an administrator asks for; refused or accepted when applied, the same on every node ----

struct package_start_asked {  // hactl package start P [--node N]
    MAINSTAY_AWAITED_COMMAND(package_start_asked, first_feature_level)
    friend std::string already_so(const state& current, const package_start_asked& asked);
    std::string package;
    std::string node;  // empty = by policy
    MAINSTAY_FIELDS(package, node)
};

struct package_halt_asked {  // hactl package halt P: switching off (SG 5.3), then halted
    MAINSTAY_AWAITED_COMMAND(package_halt_asked, first_feature_level)
    friend std::string already_so(const state& current, const package_halt_asked& asked);
    std::string package;
    MAINSTAY_FIELDS(package)
};

struct package_halt_asked_on {  // hactl package halt P --node N: only there, the others go on
    MAINSTAY_AWAITED_COMMAND(package_halt_asked_on, first_feature_level)
    std::string package;
    std::string node;
    MAINSTAY_FIELDS(package, node)
};

struct package_move {  // hactl package move P N: an action, leaves nothing behind
    MAINSTAY_AWAITED_COMMAND(package_move, first_feature_level)
    friend std::string already_so(const state& current, const package_move& asked);
    std::string package;
    std::string node;  // empty = next by policy
    MAINSTAY_FIELDS(package, node)
};

struct package_switching {  // hactl package enable|disable P [--node N]
    MAINSTAY_AWAITED_COMMAND(package_switching, first_feature_level)
    std::string package;
    std::string node;  // empty = the package flag (AUTO_RUN)
    bool enabled = true;
    MAINSTAY_FIELDS(package, node, enabled)
};

// The last step of hactl package add. It is refused if somebody has halted or disabled the new package meanwhile.
struct package_first_enable {
    MAINSTAY_AWAITED_COMMAND(package_first_enable, first_feature_level)
    std::string package;
    MAINSTAY_FIELDS(package)
};

struct package_disable {  // hactl package disable P [--node N] --reason R
    MAINSTAY_AWAITED_COMMAND(package_disable, first_feature_level)
    std::string package;
    std::string node;
    std::string reason;
    MAINSTAY_FIELDS(package, node, reason)
};

struct node_admin {  // hactl node run|halt N
    MAINSTAY_AWAITED_COMMAND(node_admin, first_feature_level)
    friend std::string already_so(const state& current, const node_admin& asked);
    std::string node;
    bool run = true;
    MAINSTAY_FIELDS(node, run)
};

struct cluster_admin {  // hactl cluster run|halt
    MAINSTAY_AWAITED_COMMAND(cluster_admin, first_feature_level)
    friend std::string already_so(const state& current, const cluster_admin& asked);
    bool run = true;
    MAINSTAY_FIELDS(run)
};

// From an event source plugin or from a node about itself (D5 alarms, UPS, conflicts).
struct cluster_event {
    MAINSTAY_COMMAND(cluster_event, first_feature_level)
    node_id node;          // who saw it
    std::string source;    // event source instance, or empty
    std::string event;     // ups_on_battery, address_conflict, power_on_failed, ...
    std::string severity;  // info | warning | alarm
    std::vector<std::pair<std::string, std::string>> details;
    MAINSTAY_FIELDS(node, source, event, severity, details)
};

// Policy on power: a node fed by a UPS on battery gives its packages away (drain) or is halted.
struct power_action {
    MAINSTAY_COMMAND(power_action, first_feature_level)
    node_id node;
    bool away = true;  // false = taken back, mains is back
    std::string reason;
    MAINSTAY_FIELDS(node, away, reason)
};

struct feature_level {
    MAINSTAY_COMMAND(feature_level, first_feature_level)
    std::uint32_t level = 1;
    MAINSTAY_FIELDS(level)
};

// The actor that the log names for decisions that no administrator asked for.
inline constexpr const char* decided_by = "policy";

// The one sender of a notification says that it was delivered, or gave up.
struct notified {
    MAINSTAY_COMMAND(notified, first_feature_level)
    std::string notifier;
    log_index entry;
    bool ok = true;
    std::string detail;
    MAINSTAY_FIELDS(notifier, entry, ok, detail)
};

// A node that was proven dead is heard in the life that was proven dead: the device lies, or feeds another
// machine. Nothing that rests on that proof may start.
struct proof_broken {
    MAINSTAY_COMMAND(proof_broken, first_feature_level)
    node_id node;
    boot_id boot;
    MAINSTAY_FIELDS(node, boot)
};

// hactl node fence NODE: an administrator wants it off, whatever is heard of it.
struct fence_node {
    MAINSTAY_AWAITED_COMMAND(fence_node, first_feature_level)
    std::string node;
    MAINSTAY_FIELDS(node)
};

// The move is not possible now; the package stays where it is.
struct package_move_given_up {
    MAINSTAY_COMMAND(package_move_given_up, first_feature_level)
    std::string package;
    std::string reason;
    MAINSTAY_FIELDS(package, reason)
};

// hactl resource set NAME up|down|VALUE [--node N]: what a monitor found (SG 3.7).
struct resource_set {
    MAINSTAY_COMMAND(resource_set, first_feature_level)
    std::string resource;
    std::string node;
    std::string value;  // up, down or a number, as it was written
    MAINSTAY_FIELDS(resource, node, value)
};

// A node reports its own interface on a monitored subnet. Only changes are written down.
struct subnet_seen {
    MAINSTAY_COMMAND(subnet_seen, first_feature_level)
    node_id node;
    boot_id boot;
    std::string subnet;
    bool up = false;
    MAINSTAY_FIELDS(node, boot, subnet, up)
};

// hactl package maintenance on|off P (SG 7.2)
struct package_maintenance {
    MAINSTAY_COMMAND(package_maintenance, first_feature_level)
    friend std::string already_so(const state& current, const package_maintenance& asked);
    std::string package;
    std::string node;  // where, when the package is down; empty = where it runs
    bool on = true;
    std::string reason;
    std::optional<wall_time> until;
    MAINSTAY_FIELDS(package, node, on, reason, until)
};

// A service of a package in maintenance has ended; nothing follows from it.
struct service_down {
    MAINSTAY_COMMAND(service_down, first_feature_level)
    std::string package;
    mainstay::generation generation;
    std::string service;
    std::string detail;
    MAINSTAY_FIELDS(package, generation, service, detail)
};

// A command (not another `planned`) that counts only if the facts of its plan are unchanged (plan_id.hpp). The command
// is packed inside this entry, so that other entries keep their format.
struct planned {
    MAINSTAY_COMMAND(planned, first_feature_level)
    std::string plan;  // the id that --plan showed
    bytes asked;       // an encoded command_body
    MAINSTAY_FIELDS(plan, asked)
};

// hactl node detach N, hactl cluster detach (SG 7.4): its packages run on, nobody watches them and nothing ends them.
struct node_detach {
    MAINSTAY_AWAITED_COMMAND(node_detach, first_feature_level)
    std::string node;  // empty = every node
    std::string reason;
    MAINSTAY_FIELDS(node, reason)
};

// hactl node attach N, hactl cluster attach: the packages are watched again as soon as the lease binds the node.
struct node_attach {
    MAINSTAY_AWAITED_COMMAND(node_attach, first_feature_level)
    friend std::string already_so(const state& current, const node_attach& asked);
    std::string node;  // empty = every node that is detached
    MAINSTAY_FIELDS(node)
};

// A detached node reports one of two things. Either it has given up its lease and leaves its packages alone. Or the
// lease binds it again, so that the end of the lease is a proof from here on.
struct detachment_report {
    MAINSTAY_COMMAND(detachment_report, first_feature_level)
    node_id node;
    boot_id boot;
    log_index detachment;  // which one; the node may not know yet that it was detached again
    bool attached = false;
    MAINSTAY_FIELDS(node, boot, detachment, attached)
};

// hactl cluster run --certify-down NODE, while there is a leader: the node is surely off, but no device says so.
struct certify_detached {
    MAINSTAY_AWAITED_COMMAND(certify_detached, first_feature_level)
    std::string node;
    MAINSTAY_FIELDS(node)
};

// hactl package pin P N, hactl package unpin P; also the leader's word that a pin's time is over.
struct package_pin {
    MAINSTAY_AWAITED_COMMAND(package_pin, first_feature_level)
    friend std::string already_so(const state& current, const package_pin& asked);
    std::string package;
    std::string node;  // empty = unpin
    std::string reason;
    std::optional<wall_time> until;  // of an unpin by the leader: the end of the pin that is meant
    MAINSTAY_FIELDS(package, node, reason, until)
};

// hactl package start P [--node N] --to STEP --without STEP: only in maintenance (SG 7.2, cmrunpkg -m and -e). Steps as
// model/partial_start.hpp names them, as they were written.
struct partial_start_asked {
    MAINSTAY_AWAITED_COMMAND(partial_start_asked, first_feature_level)
    std::string package;
    std::string node;  // empty = where it is in maintenance
    std::string last;  // the last step that is taken; empty = all
    std::vector<std::string> without;
    MAINSTAY_FIELDS(package, node, last, without)
};

// hactl package halt P --partial (SG 7.2, cmhaltpkg -s): only what was started partly.
struct partial_halt_asked {
    MAINSTAY_AWAITED_COMMAND(partial_halt_asked, first_feature_level)
    std::string package;
    MAINSTAY_FIELDS(package)
};

// hactl package reset-restarts P [SERVICE] [--node N] (SG cmmodpkg -R -s): its restarts are counted from nothing again.
struct restarts_reset {
    MAINSTAY_COMMAND(restarts_reset, first_feature_level)
    std::string package;
    std::string node;     // of a multi-node package: the instance there; empty = all
    std::string service;  // empty = all
    MAINSTAY_FIELDS(package, node, service)
};

// A node reaches every other one that is up by the heartbeat links that entry `since` has configured.
struct links_reached {
    MAINSTAY_COMMAND(links_reached, first_feature_level)
    node_id node;
    boot_id boot;
    log_index since;
    MAINSTAY_FIELDS(node, boot, since)
};

// Not all nodes were reached by the new links in time, so the leader takes the change of links back (D15).
struct links_back {
    MAINSTAY_COMMAND(links_back, first_feature_level)
    log_index since;
    std::string text;  // the whole configuration, with the former links
    std::string reason;
    MAINSTAY_FIELDS(since, text, reason)
};

// Asks for a look at the parts of a package in maintenance. The node of the package answers with the same command,
// after it has reported the parts that are down.
struct parts_look {
    MAINSTAY_AWAITED_COMMAND(parts_look, first_feature_level)
    std::string package;
    log_index asked;  // 0 = now; an answer names the entry that has asked
    MAINSTAY_FIELDS(package, asked)
};

using command_body =
    std::variant<found_cluster, configure, node_lost, node_back, fence_request, fence_result, package_start,
                 package_halt, package_report, service_restarted, package_start_asked, package_halt_asked, package_move,
                 package_switching, node_admin, cluster_admin, cluster_event, power_action, feature_level, notified,
                 proof_broken, fence_node, package_move_given_up, resource_set, subnet_seen, package_maintenance,
                 service_down, planned, package_halt_asked_on, node_detach, node_attach, detachment_report,
                 certify_detached, package_pin, partial_start_asked, partial_halt_asked, restarts_reset, links_reached,
                 links_back, parts_look, package_disable, package_first_enable>;

// `origin` and `serial` name a submission: the same one never counts twice, however often it is
// sent (a node's serials grow within one life; decisions of the leader itself have none).
struct command {
    wall_time when;
    std::string actor;  // "alice@node1", "policy", "node2"
    node_id origin;
    boot_id origin_boot;
    std::uint64_t serial = 0;
    command_body body;
    MAINSTAY_FIELDS(when, actor, origin, origin_boot, serial, body)
};

// Converts the times in a command from the sender's clock to the leader's. The leader decides when a span like "5
// minutes on battery" or `--until 1h` is over, so the span must begin by its clock too. `ahead`: how far the leader's
// clock is ahead of the sender's. Returns nothing if the clocks differ by less than a second.
[[nodiscard]] std::optional<command> by_clock_of(duration ahead, const command& item);

// "Packages": a lease acknowledgement names the newest of these in the leader's log.
[[nodiscard]] bool is_package_entry(const command& item);

}  // namespace mainstay::cluster

namespace mainstay {

// These are instantiated once, in commands.cpp, because each takes as long to compile as a small file.
extern template bytes encode(const cluster::command&);
extern template bytes encode(const cluster::command_body&);
extern template std::optional<cluster::command> decode(std::string_view);
extern template std::optional<cluster::command_body> decode(std::string_view);

}  // namespace mainstay
