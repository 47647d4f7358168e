// Everything that goes into and comes out of a node (D1). Plain values with a byte form: a
// transcript, the flight recorder and an exact replay need nothing else. The lists are append-only.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec.hpp"
#include "cluster/apply.hpp"
#include "cluster/log/commands.hpp"
#include "consensus/types.hpp"
#include "model/rules/programs.hpp"
#include "node/report_message.hpp"

namespace mainstay::node {

using string_pairs = std::vector<std::pair<std::string, std::string>>;

// The two clocks of one instant: the machine's (CLOCK_BOOTTIME) decides, the wall's is for people.
struct moment {
    time_point now;
    wall_time wall;
    MAINSTAY_FIELDS(now, wall)
};

// ---- inputs ------------------------------------------------------------------------------------

// Opened and authenticated; `link` is where the first copy came in.
struct datagram {
    static constexpr const char* name_ = "datagram";
    std::string link;
    bytes data;
    std::string peer{};          // the node that sent it, by the name that is sealed with it
    time_point arrived = never;  // at this machine, if that was before the turn that takes it
    bool more_follow = false;    // another input comes at once, so the look at all packages can wait for that
    MAINSTAY_FIELDS(link, data, peer, arrived, more_follow)
};

struct tick {
    static constexpr const char* name_ = "tick";
    MAINSTAY_FIELDS()
};

// The first `count` store outputs of this incarnation are durable.
struct stored {
    static constexpr const char* name_ = "stored";
    std::uint64_t count = 0;
    MAINSTAY_FIELDS(count)
};

// Answers clear_package. A process in words: "812 nginx".
struct package_cleared {
    static constexpr const char* name_ = "package_cleared";
    request_id request;
    std::vector<std::string> ended;   // processes that were told to end, and have ended
    std::vector<std::string> living;  // processes that not even SIGKILL has ended
    MAINSTAY_FIELDS(request, ended, living)
};

struct process_exited {
    static constexpr const char* name_ = "process_exited";
    request_id request;
    std::int32_t code = 0;  // exit status, or -signal; 127 with `tail` when it could not be started
    bool timed_out = false;
    std::string tail;          // end of its output
    std::string as_printed;    // `tail` with its passwords, if it had any. It may be compared, but never shown
    bool not_started = false;  // the guard could not execute it, so it has done nothing
    MAINSTAY_FIELDS(request, code, timed_out, tail, as_printed, not_started)
};

enum class call_outcome : std::uint8_t { ok, failed, unknown, not_running, on, off, off_assumed, count_ };
[[nodiscard]] constexpr const char* to_string(call_outcome value) {
    switch (value) {
        case call_outcome::ok:
            return "ok";
        case call_outcome::failed:
            return "failed";
        case call_outcome::not_running:
            return "not_running";
        case call_outcome::on:
            return "on";
        case call_outcome::off:
            return "off";
        case call_outcome::off_assumed:
            return "off_assumed";
        default:
            return "unknown";
    }
}

// A call that timed out or whose process died is `unknown` (D8).
struct plugin_answer {
    static constexpr const char* name_ = "plugin_answer";
    request_id request;
    call_outcome outcome = call_outcome::unknown;
    std::string text;
    MAINSTAY_FIELDS(request, outcome, text)
};

struct plugin_event {
    static constexpr const char* name_ = "plugin_event";
    std::string instance;
    std::string event;
    std::string severity;
    string_pairs details;
    MAINSTAY_FIELDS(instance, event, severity, details)
};

// Events that came together. They are handled in one turn.
struct plugin_events {
    static constexpr const char* name_ = "plugin_events";
    std::vector<plugin_event> list;
    MAINSTAY_FIELDS(list)
};

// What an administrator asks through the API of this node. `form` carries canonical text.
struct form_cluster {
    static constexpr const char* name_ = "form_cluster";
    std::string text;
    std::vector<std::string> absent{};  // nodes that the administrator promises are off; they join later, reset
    MAINSTAY_FIELDS(text, absent)
};
// R5, hactl cluster run --certify-down: what the administrator promises holds for these nodes.
struct certify_down {
    static constexpr const char* name_ = "certify_down";
    std::vector<std::string> nodes;
    bool abandon = false;
    MAINSTAY_FIELDS(nodes, abandon)
};
// A request of a running package script: cmrunserv, cmhaltserv, cmmodnet (SG 4.5). It concerns only this node, and is
// not written into the log.
enum class script_verb : std::uint8_t { run_service, halt_service, add_address, remove_address, count_ };
struct script_call {
    static constexpr const char* name_ = "script_call";
    request_id script;    // the process of the script; only this run of the script may ask
    std::string package;  // the instance, by the name that its processes carry
    script_verb verb = script_verb::run_service;
    std::string name;                              // of the service; the address
    std::string text;                              // the command; the subnet, with or without prefix
    std::optional<std::uint32_t> restart_max = 0;  // nullopt = unlimited
    MAINSTAY_FIELDS(script, package, verb, name, text, restart_max)
};
using admin_body = std::variant<form_cluster, cluster::command_body, certify_down, script_call>;
struct admin_call {
    static constexpr const char* name_ = "admin_call";
    std::uint64_t id = 0;
    std::string actor;              // alice@node1
    duration patience{30'000'000};  // for the acceptance; the work itself takes what it takes
    admin_body body;
    MAINSTAY_FIELDS(id, actor, patience, body)
};

// After a daemon restart: what the guard still has, and the lease it was last told (D9).
struct living_process {
    request_id request;
    std::string package;
    std::string label;
    MAINSTAY_FIELDS(request, package, label)
};
struct guard_hello {
    static constexpr const char* name_ = "guard_hello";
    std::vector<living_process> living;
    time_point lease_end = time_point::min();
    bool detached = false;  // as it was told last
    MAINSTAY_FIELDS(living, lease_end, detached)
};

// The daemon was told to end for good. The packages move first; without a leader they are halted
// here. Answered by `left` when nothing is active any more; sent twice is sent once.
struct leave {
    static constexpr const char* name_ = "leave";
    duration patience{20'000'000};  // for the log to take the wish, and for others to start moved packages
    bool with_machine = false;      // the whole machine is being shut down
    MAINSTAY_FIELDS(patience, with_machine)
};

// What the guard says of this node's watchdog, at the beginning and when it changes.
struct watchdog_armed {
    static constexpr const char* name_ = "watchdog_armed";
    duration timeout{0};  // W, read back; zero when none is armed
    std::string trouble;  // a sentence, when it is not as the configuration wants it
    MAINSTAY_FIELDS(timeout, trouble)
};

// A machine that was paused: its clocks stood still, the world went on.
struct stood_still {
    static constexpr const char* name_ = "stood_still";
    duration pause{0};
    MAINSTAY_FIELDS(pause)
};

// For each monitored subnet: whether this machine has an interface in it that is up, with carrier.
struct subnets_seen {
    static constexpr const char* name_ = "subnets_seen";
    std::vector<std::pair<std::string, bool>> subnets;
    MAINSTAY_FIELDS(subnets)
};

// By package, in words: the parts that this machine has although the package does not run here, and the reasons why
// this machine could not run the package.
struct strays_seen {
    static constexpr const char* name_ = "strays_seen";
    std::map<std::string, std::string> parts;
    std::map<std::string, std::string> missing;
    std::map<std::string, std::string> unlocked;  // why the unit of a package has no lock
    bool complete = true;        // false: this daemon has not looked often enough to say that something is gone
    bool programs_seen = false;  // `missing` is complete already
    bool ports_seen = true;      // false: this daemon does not know yet which ports the packages of other nodes need
    std::set<std::string> not_seen_down;  // packages with a server that runs, or whose status is still awaited
    bool first_look_over = false;         // a look with the cluster's present configuration has ended
    bool operator==(const strays_seen&) const = default;
    MAINSTAY_FIELDS(complete, programs_seen, ports_seen, parts, missing, unlocked, not_seen_down, first_look_over)
};

// All heartbeat links of this node, each with its fault on this machine in words: device gone, set down, nothing can be
// sent. Empty = no fault here, whatever the state of the peers is (D5).
struct links_seen {
    static constexpr const char* name_ = "links_seen";
    string_pairs links;
    // While links are being replaced: by which entry, and the nodes that have answered by the new ones.
    log_index since;
    std::vector<std::string> reached;
    std::vector<std::string> dead;      // links that have long been silent, although other links reach their nodes
    std::vector<std::string> unlisted;  // nodes that have the cluster's key, and are in no configuration here
    std::set<std::string> quiet;        // links over which nothing has come lately
    std::set<std::string> missed;       // nodes that have not answered over some link lately
    bool needs_new_ones = false;      // while links are being replaced: the former ones don't bring some node any more
    std::set<std::string> other_key;  // nodes that send datagrams which the key of this node does not fit
    MAINSTAY_FIELDS(unlisted, dead, links, since, reached, quiet, missed, needs_new_ones, other_key)
};

// Asks node `to` about programs of packages, at most survey_paths_max paths (survey.hpp). The answer comes as
// programs_told, or not at all.
struct ask_programs {
    static constexpr const char* name_ = "ask_programs";
    std::string to;
    std::uint64_t id = 0;
    std::vector<std::string> paths;
    MAINSTAY_FIELDS(to, id, paths)
};

// The answer to look_at_programs, in the order of its paths.
struct tell_programs {
    static constexpr const char* name_ = "tell_programs";
    std::string to;
    std::uint64_t id = 0;
    std::vector<program_seen> seen;
    MAINSTAY_FIELDS(to, id, seen)
};

// Asks node `to` to call one external script of a package with `validate`. The answer comes as validation_told, or not
// at all. A second question with the same id does not call the script again.
struct ask_validation {
    static constexpr const char* name_ = "ask_validation";
    std::string to;
    std::uint64_t id = 0;
    std::string package;
    std::string path;
    string_pairs environment;
    MAINSTAY_FIELDS(to, id, package, path, environment)
};

// The answer to validate_script.
struct tell_validation {
    static constexpr const char* name_ = "tell_validation";
    std::string to;
    std::uint64_t id = 0;
    validation_seen seen;
    MAINSTAY_FIELDS(to, id, seen)
};

// The disk of the store has not answered for a while, although there is something to write.
struct store_silent {
    static constexpr const char* name_ = "store_silent";
    MAINSTAY_FIELDS()
};

using input =
    std::variant<datagram, tick, stored, process_exited, plugin_answer, plugin_event, admin_call, guard_hello, leave,
                 watchdog_armed, subnets_seen, links_seen, ask_programs, tell_programs, ask_validation, tell_validation,
                 package_cleared, plugin_events, stood_still, store_silent, strays_seen, report_message>;

// ---- outputs -----------------------------------------------------------------------------------

// To one node by name, or to all; on every healthy link that can carry it (D7).
struct send {
    static constexpr const char* name_ = "send";
    std::string to;  // empty = all others
    bytes data;
    MAINSTAY_FIELDS(to, data)
};

// The heartbeat thread appends its send time (8 bytes, little-endian microseconds), and repeats it
// every `period` until the next one or until the core's last turn is T/2 old. Then it sends `machine_lives` instead.
struct publish_beat {
    static constexpr const char* name_ = "publish_beat";
    bytes data;
    duration period{0};
    duration stale_after{0};
    bool urgent = false;  // send it now: somebody waits for what has changed in it
    // On a link of more than limits::all_hear_all nodes only these get it; nothing = all (peers/audience.hpp).
    std::optional<std::vector<std::string>> audience;
    bool is_hello = false;  // it has no cluster, or hears no voter: one of the others gets it too, each in its turn
    MAINSTAY_FIELDS(data, period, stale_after, urgent, audience, is_hello)
};

// One atomic, synced change of the store; stored in order, answered by `stored`.
struct store {
    static constexpr const char* name_ = "store";
    std::optional<consensus::write> log;
    std::optional<bytes> local;   // the node's own record (local_record), whole
    std::optional<boot_id> boot;  // given by a leader to an empty store; counters go on from here
    MAINSTAY_FIELDS(log, local, boot)
};

struct run_process {
    static constexpr const char* name_ = "run_process";
    request_id request;
    std::string package;
    std::string label;  // run_script, halt_script, service:NAME
    std::vector<std::string> argv;
    string_pairs environment;
    std::string log_file;  // empty = the package's own
    std::optional<duration> timeout;
    bool service = false;   // outlives the daemon
    std::string user = {};  // empty = root
    MAINSTAY_FIELDS(request, package, label, argv, environment, log_file, timeout, service, user)
};

// SIGTERM to the whole tree, SIGKILL after `grace`; its end arrives as process_exited.
struct kill_process {
    static constexpr const char* name_ = "kill_process";
    request_id request;
    duration grace{0};
    MAINSTAY_FIELDS(request, grace)
};

// Ends all processes that the scripts and plugins of this package, or this plugin resource of it, have left. SIGTERM
// comes first. The answer is package_cleared; it comes at once if there are no such processes.
struct clear_package {
    static constexpr const char* name_ = "clear_package";
    request_id request;
    std::string package;
    std::string part = {};
    MAINSTAY_FIELDS(request, package, part)
};

// A line of our own in the log that the package's scripts write to; dated where it is written.
struct write_log {
    static constexpr const char* name_ = "write_log";
    std::string package;
    std::string log_file;  // empty = the package's own
    std::string text;
    MAINSTAY_FIELDS(package, log_file, text)
};

// Asks a fencing device for its status as a step of a fence. Unlike a probe, it waits in line with `off` and `on`.
inline constexpr const char* read_back_verb = "read_back";

struct call_plugin {
    static constexpr const char* name_ = "call_plugin";
    request_id request;
    std::string instance;  // strip | web/address 10.77.0.100 | web/nginx
    std::string verb;      // off on status start stop prepare notify
    string_pairs arguments;
    duration timeout{0};
    MAINSTAY_FIELDS(request, instance, verb, arguments, timeout)
};

// Ends the calls of this instance that are under way. They are answered as usual, most likely with `unknown`. A call
// for a part of a package is answered only when its processes are gone.
struct break_off_calls {
    static constexpr const char* name_ = "break_off_calls";
    std::string instance;
    MAINSTAY_FIELDS(instance)
};

// The halt of this package has to end before `until`, or this node is reset. So the servers of this part are killed, or
// all if it is empty. Scripts and plugin calls that are under way go on, and then find their server dead.
struct kill_servers {
    static constexpr const char* name_ = "kill_servers";
    std::string package;
    std::string part;
    time_point until;
    MAINSTAY_FIELDS(package, part, until)
};

// Exactly these event sources are to run on this node.
struct run_event_sources {
    static constexpr const char* name_ = "run_event_sources";
    std::vector<std::string> instances;
    MAINSTAY_FIELDS(instances)
};

// For the guard (D6): past `end`, with packages, the node is reset even if no daemon comes back.
inline constexpr time_point lease_without_end{duration{std::int64_t{1} << 60}};
struct set_lease {
    static constexpr const char* name_ = "set_lease";
    time_point end;
    bool packages = false;
    bool detached = false;  // SG 7.4: packages run here, and neither a lease nor the service's end ends them
    MAINSTAY_FIELDS(end, packages, detached)
};

struct reset_node {
    static constexpr const char* name_ = "reset_node";
    std::string reason;
    MAINSTAY_FIELDS(reason)
};

// R7: the store has lost entries that it had acknowledged. The daemon begins anew, with another name for it.
struct distrust_store {
    static constexpr const char* name_ = "distrust_store";
    MAINSTAY_FIELDS()
};

struct admin_progress {
    static constexpr const char* name_ = "admin_progress";
    std::uint64_t id = 0;
    std::string text;
    MAINSTAY_FIELDS(id, text)
};
enum class admin_result : std::uint8_t { done, refused, failed, no_leader, unconfirmed, count_ };
[[nodiscard]] constexpr const char* to_string(admin_result value) {
    switch (value) {
        case admin_result::done:
            return "done";
        case admin_result::refused:
            return "refused";
        case admin_result::failed:
            return "failed";
        case admin_result::no_leader:
            return "no_leader";
        default:
            return "unconfirmed";
    }
}
struct admin_done {
    static constexpr const char* name_ = "admin_done";
    std::uint64_t id = 0;
    admin_result result = admin_result::done;
    std::string text;
    MAINSTAY_FIELDS(id, result, text)
};

// An applied entry, for the event stream and the history.
struct happened {
    static constexpr const char* name_ = "happened";
    log_index index;
    wall_time when;
    std::string actor;
    std::string event;
    std::string severity;
    std::string text;
    std::string package;
    std::string node;
    bool refused = false;
    string_pairs details;
    MAINSTAY_FIELDS(index, when, actor, event, severity, text, package, node, refused, details)
};

// Plugin hosts and own id follow the configuration now in the state.
struct configuration_changed {
    static constexpr const char* name_ = "configuration_changed";
    MAINSTAY_FIELDS()
};

// Use the heartbeat links of all configurations in state::link_configurations() at once.
struct links_wanted {
    static constexpr const char* name_ = "links_wanted";
    log_index since;        // the entry that brought the new links, so that links_seen tells who answers; 0 = none
    bool own_file = false;  // also use the links of its own cluster.conf: the log lacks this life yet
    MAINSTAY_FIELDS(since, own_file)
};

struct trace {
    static constexpr const char* name_ = "trace";
    std::string severity;  // debug | info | warning | error
    std::string text;
    MAINSTAY_FIELDS(severity, text)
};

// The daemon may end: no package is active here, except those that failed to halt or are detached.
struct left {
    static constexpr const char* name_ = "left";
    bool clean = true;  // false: `text` names what is active still
    std::string text;
    bool detached = false;  // the packages run on, the guard leaves them alone
    MAINSTAY_FIELDS(clean, text, detached)
};

// Another node asks what these files are like here; answered by tell_programs.
struct look_at_programs {
    static constexpr const char* name_ = "look_at_programs";
    std::string asker;
    std::uint64_t id = 0;
    std::vector<std::string> paths;
    MAINSTAY_FIELDS(asker, id, paths)
};

struct programs_told {
    static constexpr const char* name_ = "programs_told";
    std::string node;
    std::uint64_t id = 0;
    std::vector<program_seen> seen;
    MAINSTAY_FIELDS(node, id, seen)
};

// Another node asks what this script says to `validate` here; answered by tell_validation.
struct validate_script {
    static constexpr const char* name_ = "validate_script";
    std::string asker;
    std::uint64_t id = 0;
    std::string package;
    std::string path;
    string_pairs environment;
    MAINSTAY_FIELDS(asker, id, package, path, environment)
};

struct validation_told {
    static constexpr const char* name_ = "validation_told";
    std::string node;
    std::uint64_t id = 0;
    validation_seen seen;
    MAINSTAY_FIELDS(node, id, seen)
};

using output = std::variant<send, publish_beat, store, run_process, kill_process, call_plugin, run_event_sources,
                            set_lease, reset_node, admin_progress, admin_done, happened, configuration_changed, trace,
                            left, look_at_programs, programs_told, validate_script, validation_told, clear_package,
                            write_log, links_wanted, distrust_store, report_message, break_off_calls, kill_servers>;

}  // namespace mainstay::node
