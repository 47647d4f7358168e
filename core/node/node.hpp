// One node of the cluster (D1): inputs with the time in, outputs out. The daemon and the simulator
// drive this very class. Its whole state is a plain value: save() and load() are exact.
// Not thread-safe; one owner, one input at a time, to completion.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/apply.hpp"
#include "cluster/state.hpp"
#include "cluster/staying.hpp"
#include "consensus/raft.hpp"
#include "consensus/voters.hpp"
#include "model/timing.hpp"
#include "node/effects.hpp"
#include "node/fencing/device_probes.hpp"
#include "node/fencing/fencer.hpp"
#include "node/io.hpp"
#include "node/lead/on_its_way.hpp"
#include "node/operations.hpp"
#include "node/packages/lease.hpp"
#include "node/packages/own_subnet.hpp"
#include "node/packages/record.hpp"
#include "node/packages/runner.hpp"
#include "node/peers/fragment.hpp"
#include "node/peers/peers.hpp"
#include "node/peers/wire.hpp"
#include "node/posted.hpp"
#include "node/submissions.hpp"
#include "policy/decide.hpp"

namespace mainstay::node {

// What a tied candidate does about one tie (R3, R4).
struct tie_attempt {
    consensus::tie_wanted wanted;
    time_point since;
    time_point again = time_point::min();  // not before, after a refusal or no answer
    std::set<request_id> open;             // grants asked for
    bool fencing = false;
    bool fence_failed = false;  // one of its fences ended without a proof
    std::string said;           // the device's own words about that
    MAINSTAY_FIELDS(wanted, since, again, open, fencing, fence_failed, said)
};

// What an arbitrator said last, as each node asks now and then (R4a).
struct arbitrator_view {
    store_id store;
    time_point since = time_point::min();  // asked regularly since then
    time_point asked = time_point::min();
    time_point answered = time_point::min();
    std::uint64_t told = 0;         // newest voter set version it was told
    std::uint64_t tried = 0;        // ... and that it was to be told
    bool used_up = false;           // it holds a grant of the present version
    std::optional<bool> lost_said;  // to the cluster, in this life
    request_id open;
    MAINSTAY_FIELDS(store, since, asked, answered, told, tried, used_up, lost_said, open)
};

struct start_info {
    std::string name;  // own, as in the configuration
    boot_id boot;      // stored before this; unique for ever
    store_id store;
    std::uint64_t seed = 1;  // of back-off and of a new cluster's name
    consensus::durable_state log;
    bytes local;                           // stored_form of a local_record, or empty
    duration watchdog{0};                  // W, read back; 0 = none armed
    std::uint64_t kernel = 0;              // random name of the machine's life
    std::uint64_t snapshot_every = 2'000;  // entries; the same on all nodes, so that snapshots can be compared
    std::uint32_t feature_level = own_feature_level;  // another one only in a simulation
    bool probes_devices = true;                       // not in a simulation that is not about it
    // R7: the store has less than it once had, and goes by another name since.
    bool went_back = false;
    bool record_lost = false;  // ... less of the packages that may be active here
    std::string trouble;       // what happened to the store, in words
    std::string cramped;       // its disk has too little room for it, in words
    MAINSTAY_FIELDS(name, boot, store, seed, log, local, watchdog, kernel, snapshot_every, feature_level,
                    probes_devices, went_back, record_lost, trouble, cramped)
};

// A cluster being founded from here: the stores heard so far, 0 = not yet.
struct forming_cluster {
    std::uint64_t admin = 0;
    std::string text;
    time_point deadline = never;
    std::map<std::string, store_id> stores;  // of those that are there
    std::uint64_t attempt = 0;
    std::set<std::string> promised;  // they found none themselves
    time_point ask_at{};
    std::string founder;  // another node founds one as well, and this one leaves it to that
    time_point founder_heard{};
    MAINSTAY_FIELDS(admin, text, deadline, stores, attempt, promised, ask_at, founder, founder_heard)
};

// A generation is over here; it is told once the local record that forgets it is durable.
struct ending {
    std::uint64_t after = 0;  // stores made
    cluster::package_report told;
    MAINSTAY_FIELDS(after, told)
};

// A control script waits for what it asked for to be on record.
struct recorded_call {
    std::uint64_t after = 0;  // stores made
    std::uint64_t admin = 0;
    script_call asked;
    MAINSTAY_FIELDS(after, admin, asked)
};

// What the leader last found nothing to decide about. Derived, so not part of what is saved.
struct nothing_to_decide {
    log_index applied;
    mainstay::term term;
    time_point look_again = never;
    policy::view seen;
};

// A configuration that takes out a node which is leaving.
struct held_change {
    admin_call call;
    std::string node;
    time_point until;
    MAINSTAY_FIELDS(call, node, until)
};

// The daemon is about to end for good (leave.cpp).
struct leaving {
    time_point since;
    duration patience{0};
    time_point leaderless_since = never;
    time_point quiet_since = never;  // nothing is active here since then
    bool alone = false;              // nobody takes the packages: halted here, their generations are over
    bool told = false;
    bool idle = false;  // nothing was active here when it was told
    MAINSTAY_FIELDS(idle, since, patience, leaderless_since, quiet_since, alone, told)
};

// An administrator has promised that nodes are off (certify.cpp).
struct certification {
    admin_call call;
    certify_down asked;
    time_point until = never;
    std::map<request_id, std::pair<std::string, std::string>> open;  // device and node: what it says of its power
    std::set<std::string> seen_off;
    std::optional<std::uint64_t> version;  // of the voter set that it is to replace, once the devices have spoken
    MAINSTAY_FIELDS(call, asked, until, open, seen_off, version)
};

class node {
public:
    node(const start_info& info, moment at);

    void step(const input& item, moment at);
    [[nodiscard]] std::vector<output> take_outputs() { return out_.take(); }
    // A tick is due then, if nothing else comes before.
    [[nodiscard]] time_point deadline() const;

    // ---- reading; for status, explain, tests and the simulator's checks ----
    [[nodiscard]] node_id self() const { return self_; }
    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] boot_id boot() const { return boot_; }
    [[nodiscard]] time_point times_since() const { return times_since_; }
    // How long after `acknowledged` the lease of a node with this watchdog is surely over.
    [[nodiscard]] duration wait_for_lease(time_point acknowledged, duration watchdog) const;
    [[nodiscard]] time_point started() const { return started_at_; }
    [[nodiscard]] const cluster::state& state() const { return state_; }
    [[nodiscard]] const consensus::raft& log() const { return raft_; }
    [[nodiscard]] const peers& heard() const { return peers_; }
    [[nodiscard]] const node_lease& own_lease() const { return lease_; }
    [[nodiscard]] const timings& times() const { return times_; }
    [[nodiscard]] const std::map<std::string, runner>& runners() const { return runners_; }
    [[nodiscard]] const std::deque<happened>& history() const { return history_; }
    [[nodiscard]] std::uint64_t dropped() const { return dropped_; }  // datagrams and events that came to nothing
    [[nodiscard]] bool settled() const;
    // What links_wanted asks for, but for this node's own file.
    [[nodiscard]] std::vector<cluster_config> link_configurations() const;
    // Anything within member_timeout, directly or not; of a node without a cluster nothing is known: true.
    [[nodiscard]] bool hears(const std::string& name, time_point now) const;
    [[nodiscard]] std::vector<std::string> active_packages() const;  // begun here and not over; or failed to halt
    [[nodiscard]] std::vector<std::string> waiting_to_form() const;  // names not heard yet
    // It leads with a quorum, or hears a leader, and the others hear it: what it knows is what is.
    [[nodiscard]] bool is_led(time_point now) const;
    // When it last heard a leader, or led with a quorum itself.
    [[nodiscard]] time_point last_led() const { return std::max(raft_.leader_heard(), led_until_); }
    [[nodiscard]] bool is_joining(node_id id) const;
    // Empty: what can be seen from here does not speak against it.
    [[nodiscard]] std::string against_certifying(const certify_down& asked) const;
    // The others have made a new cluster since this node was stopped.
    [[nodiscard]] bool is_outlived() const;
    // They have made another cluster, or were never in this one.
    [[nodiscard]] std::vector<std::string> heard_elsewhere(time_point now) const;
    // Nodes whose clock is ahead of this one's, and by how much.
    [[nodiscard]] const std::map<node_id, duration>& clocks_ahead() const { return clocks_ahead_; }
    [[nodiscard]] bool is_parted(node_id other, time_point now) const;
    // It ran here and is over, whatever the log says: this node has no quorum that it could tell.
    [[nodiscard]] bool is_over_here(const std::string& name, generation number) const;
    [[nodiscard]] bool has_parts_here(const std::string& name) const;  // ... and they are still being ended
    // hearing.cpp: it is heard, and has not heard this node for two member_timeouts, and `more`.
    [[nodiscard]] bool is_deaf(node_id other, time_point now, duration more = {}) const;
    // Why a node that hears others has no vote: what it waits for; empty = nothing.
    [[nodiscard]] std::string waiting_for(time_point now) const;
    [[nodiscard]] const std::map<std::string, arbitrator_view>& arbitrators() const { return arbitrators_; }
    [[nodiscard]] const std::map<std::string, device_probes::look>& devices() const { return devices_.all(); }
    // By name, as of the last turn.
    [[nodiscard]] std::set<std::string> heard_nodes() const;
    // How long the half without the preferred node waits before it breaks a tie.
    [[nodiscard]] duration tie_delay(consensus::tie_break kind) const;
    // D6, "Two voters": no end while it is one of two at most and proof breaks ties.
    [[nodiscard]] bool lease_endless() const;
    [[nodiscard]] bool lease_holds(time_point now) const;
    // SG 7.4: no lease binds it, and it watches nothing of what runs here.
    [[nodiscard]] bool detached_here() const;
    // The same, or this daemon does not know yet whether it still is: the one before it was, and so its guard lets all
    // be.
    [[nodiscard]] bool unbound() const { return detached_here() || (guard_detached_ && !settled()); }
    // D5: all of its heartbeat links are down for a reason of its own. What each of them lacks: local_reasons().
    [[nodiscard]] bool cut_off() const;
    [[nodiscard]] std::string local_reasons() const;

    [[nodiscard]] bytes save() const;
    // `former`, the state of a node at hand: a configuration that is the same is not parsed again.
    [[nodiscard]] static std::optional<node> load(std::string_view saved, const cluster::state* former = nullptr);

private:
    node() : raft_({}, {}, {}, 1, {}) {}

    // node.cpp: the turn
    [[nodiscard]] static consensus::timing raft_timing(const timings& times);
    void begin_turn();
    void finish_turn();
    void handle(const datagram& item);
    void handle(const tick&) {}
    void handle(const stored& item);
    void handle(const process_exited& item);
    void handle(const package_cleared& item);
    void handle(const plugin_answer& item);
    void handle(const plugin_event& item);
    void handle(const plugin_events& item);
    void take_event(const plugin_event& item);
    void write_events();
    void handle(const admin_call& item);
    void handle(const guard_hello& item);
    void handle(const leave& item);
    void handle(const watchdog_armed& item);
    void handle(const stood_still& item);
    void handle(const store_silent&);
    void handle(const subnets_seen& item);
    void handle(const links_seen& item);
    void handle(const strays_seen& item);
    void handle(const ask_programs& item);
    void handle(const tell_programs& item);
    void handle(const ask_validation& item);
    void handle(const tell_validation& item);
    void handle(const report_message& item);
    bool flush_stores();
    bool apply_committed(bool replay);
    [[nodiscard]] bool too_old_for(const cluster::state& state);
    void applied_entry(log_index index, const consensus::entry& entry, const cluster::applied& outcome, bool replay);
    void tell_dependents(const happened& what);
    void consequences(const cluster::command& item, const cluster::applied& outcome);
    void take_snapshot();
    void judge_snapshot();
    bool load_snapshot();
    void configuration_is_new();
    void times_are_new();
    void persist_local();
    std::uint64_t submit_command(cluster::command_body body, std::string actor);
    void send_submissions();
    void keep_in_history(const happened& record, bool posted);
    void news_of_parts();
    void keep_event_sources();

    // transport.cpp: datagrams
    void receive(const opened& item, const std::string& link);
    void on_beat(node_id from, const beat& item, time_point sent);
    [[nodiscard]] bool asks_in_vain(node_id from, const consensus::message& said) const;
    void note_cluster(const envelope& around, const std::string& peer);
    void on_fragment(const envelope& around, const fragment& piece, const std::string& link);
    void pass_on(node_id from, const bytes& data);
    void on_relay(const relay& item, const std::string& link);
    [[nodiscard]] node_id next_hop(node_id to) const;
    void note_lineage(std::uint64_t heard);
    [[nodiscard]] bool is_narrow(node_id to) const;
    [[nodiscard]] std::vector<node_id> narrow_peers() const;
    [[nodiscard]] duration frame_of_serial() const;
    [[nodiscard]] std::string slow_over_serial(std::size_t size) const;
    [[nodiscard]] std::vector<fragment> next_pieces(const std::string& to, const bytes& data);
    [[nodiscard]] envelope wrap(wire_body body) const;
    [[nodiscard]] std::string name_of(node_id node) const;
    [[nodiscard]] mainstay::cluster_id cluster_name() const;  // 0 = in none
    [[nodiscard]] store_id store_of(node_id node) const;      // as heard or logged; 0 = unknown
    void transmit(const std::string& to, wire_body body);
    void transmit(node_id to, wire_body body);
    [[nodiscard]] bool came_later(node_id other) const;
    void publish();
    [[nodiscard]] log_index newest_package_entry();

    // conditions.cpp: what packages rely on
    void report_subnets();
    void report_links();
    void report_strays();
    void report_of_package(const std::string& package, const char* event, const std::string& said);
    [[nodiscard]] std::string has_old_configuration() const;
    void note_clock(const cluster::command& item);
    void note_clock(node_id of, duration ahead);
    void report_clocks();
    [[nodiscard]] bool has_subnet_down(const package_config& config) const;
    [[nodiscard]] bool went_with_subnet(const package_config& config, const std::string& failure) const;
    void tell_conditions();
    // Answered at once: a monitor repeats what is in the log already.
    bool says_nothing_new(const admin_call& item);

    // programs.cpp: what the programs of packages are like elsewhere
    bool about_programs(const wire_body& body);
    void validates_for(const validation_question& call);
    void note_reading(const std::string& reader);
    [[nodiscard]] bool is_told_first(const std::string& subject);

    // own_links.cpp: who is cut off by itself judges nobody
    void tell_cut_off(bool was);
    [[nodiscard]] bool leaves_alone(tie_attempt& attempt);

    // new_links.cpp: links that are being replaced, and those by which a node comes in
    void keep_file_links();
    void follow_links();
    void tell_links_reached();
    [[nodiscard]] std::set<node_id> unreached() const;

    // packages.cpp: what runs here
    void reconcile();
    void tell_repairs();
    void tell_parts_gone();
    void record_parts(bool ticked);
    void reconcile(const std::string& name, const cluster::package_state& item);
    void say_active_twice(const std::string& name);
    bool was_free(const std::string& address);
    void begin_generation(const std::string& name, const cluster::package_state& item);
    void start_stored();
    void reports_stored();
    void report_over(cluster::package_report told);
    void adopt_recovered();
    // Its guard kills all that runs here, and nothing of that is news: told as failures, those ends would keep the
    // packages from starting elsewhere.
    [[nodiscard]] bool resets_itself() const { return reset_asked_; }
    void runner_says(const std::string& name, runner& item);
    void forget_ended();
    void record_phases();
    [[nodiscard]] local_record::active record_of(const runner& item, runner_phase phase) const;
    void check_lease();
    void end_generations();
    void mark_generations_over();
    void probe_addresses(const cluster::fence_request& request);
    [[nodiscard]] bool packages_here() const;
    [[nodiscard]] std::optional<package_config> config_of(const std::string& instance) const;
    [[nodiscard]] string_pairs environment_of(const package_config& package, generation number) const;

    // lost_end.cpp: a store that has less than it once had
    void tell_of_store();
    [[nodiscard]] bool record_is_lost();

    // scripts.cpp: what control scripts ask for
    void script_asks(const admin_call& call, script_call asked);
    void scripts_stored();
    [[nodiscard]] std::string against_address(script_call& asked) const;

    // leave.cpp: before the daemon ends for good
    void keep_leaving();
    void leave_detached();
    [[nodiscard]] bool nobody_knows_of(const std::vector<std::string>& failed) const;
    [[nodiscard]] time_point leave_deadline() const;

    // detach.cpp: packages that run on without their cluster
    void tend_detachment();
    [[nodiscard]] bool let_go();
    void say_of_detachment(log_index which, bool attached);
    [[nodiscard]] bool stays_detached(const std::string& name) const;

    // devices.cpp: whether fencing devices work
    void look_at_devices();
    [[nodiscard]] std::map<std::string, std::string> device_troubles() const;
    void tell_of_device(const std::string& device, const std::string& about,
                        const std::map<std::string, std::string>& troubles);

    // hearing.cpp: what the voters' beats say together
    // Invariant 5: such a node is not switched off.
    [[nodiscard]] bool is_spared(node_id other, const hearing& heard) const;
    [[nodiscard]] time_point together_since() const;
    [[nodiscard]] hearing who_hears(node_id target, boot_id boot, const consensus::tie_wanted* tie = nullptr) const;

    // leader.cpp: duties of the leader
    void lead();
    void took_over();
    void accept(const std::vector<cluster::command>& commands, wall_time sent);
    void note_boots();
    [[nodiscard]] bool founders_come() const;
    void note_watchdogs();
    void raise_feature_level();
    [[nodiscard]] bool life_to_tell() const;
    void decide();
    // All is applied that the next decision may depend on.
    [[nodiscard]] bool knows_enough();
    [[nodiscard]] policy::view look(time_point& look_again) const;
    [[nodiscard]] bool endless_there(node_id other) const;
    [[nodiscard]] bool sends_for(const notifier& item) const;
    void send_notices();
    void tell_no_leader();
    void fence_ended(const cluster::fence_result& result);
    void switch_on_again();
    void begin_fences();

    // ties.cpp: what a tied candidate does (R3, R4)
    void pursue_ties();
    [[nodiscard]] duration wait_for_turn(const consensus::tie_wanted& wanted) const;
    void ask_arbitrators(tie_attempt& attempt);
    void fence_for_tie(tie_attempt& attempt);
    [[nodiscard]] bool still_to_fence(const cluster::fence_request& request) const;
    [[nodiscard]] bool is_back(const cluster::fence_request& request) const;
    void tell_failed_tie(const fence_news& news);
    [[nodiscard]] time_point half_stands_at(const consensus::tie_wanted& wanted) const;
    [[nodiscard]] bool is_heard_in(const consensus::tie_wanted& wanted, node_id target) const;
    [[nodiscard]] bool silent_for_ever(const consensus::tie_wanted& wanted, node_id target) const;
    [[nodiscard]] bool is_deaf_to(const consensus::tie_wanted& wanted, node_id target) const;
    bool tie_answered(const plugin_answer& item);
    [[nodiscard]] bool preferred(const consensus::tie_wanted& wanted) const;
    void give_way();
    void end_if_proven_dead();
    void passed_by(std::uint64_t version, const std::string& said);
    void tie_fence_ended(const fence_news& news);

    // certify.cpp: an administrator's promise that nodes are off
    void certify(const admin_call& call, const certify_down& asked);
    [[nodiscard]] bool certifies_for_packages() const;
    bool certifier_answered(const plugin_answer& item);
    void believe_certificate();
    void submit_certificates();
    void end_certifying(admin_result result, std::string text);
    void answer_certifier();
    void follow_certified_history();

    // membership.cpp: voters, learners, arbitrators; the leader's part (R7, R8, R4a)
    void tend_members();
    [[nodiscard]] bool voters_acknowledged() const;
    bool held_for_leaving(const admin_call& item, const cluster::configure& change);
    void release_held_changes();
    [[nodiscard]] bool is_ignored(time_point now) const;
    void tell_arbitrators();
    void say_of_arbitrator(const std::string& name, arbitrator_view& known, bool lost);
    bool arbitrator_answered(const plugin_answer& item);
    [[nodiscard]] consensus::voter_wish voter_wish() const;
    [[nodiscard]] cluster::stay own_stay() const;
    [[nodiscard]] std::vector<node_id> successors() const;
    [[nodiscard]] bool vote_is_awaited() const;
    [[nodiscard]] bool somebody_may_be_gone() const;
    // Until a node that is silent is surely written down as lost, and be it the leader: its successor judges nobody at
    // first.
    [[nodiscard]] duration time_to_miss() const { return 4 * times_.member_timeout + 2 * times_.election; }

    // join.cpp: an empty store becomes a learner (R7)
    void offer_membership(node_id id, const form_hello& item, boot_id heard);
    void on_offer(const join_offer& item);
    void joined();

    // formation.cpp: before there is a cluster
    void form(const admin_call& call, const form_cluster& asked);
    void on_hello(const form_hello& item, boot_id boot);
    void on_form_log(const form_log& item);
    [[nodiscard]] bool has_founded() const;
    void begin_attempt();
    void keep_forming();
    void on_founding_question(const founding_question& item);
    void on_founding_promise(const founding_promise& item);
    void end_forming();
    void answer_founder();
    void adopt_log(std::vector<consensus::entry> entries);
    void form_if_complete();

    std::string name_;
    boot_id boot_;
    store_id store_;
    std::uint64_t seed_ = 1;
    duration watchdog_{0};
    std::optional<bool> watchdog_said_;  // the newest that this life has told the cluster of it: works, or failed
    std::uint64_t kernel_ = 0;
    std::uint64_t snapshot_every_ = 2'000;
    std::uint64_t since_snapshot_ = 0;  // bytes
    std::uint32_t feature_level_ = own_feature_level;
    std::uint64_t join_after_store_ = 0;  // an offer was taken; in force once this store is durable
    boot_id join_boot_;
    std::string join_refused_;
    std::string store_trouble_;  // until it is in the log
    std::string store_cramped_;
    bool room_told_ = false;
    bool record_lost_ = false;  // packages may be active here that the local record does not name
    bool store_well_told_ = false;
    bool store_distrusted_ = false;
    std::optional<time_point> dead_since_;  // the log says that this machine is off, and it runs packages
    std::uint64_t foreign_lineage_ = 0;     // R5: heard, and not in our history ...
    time_point foreign_since_ = time_point::min();
    node_id self_;
    moment at_;
    time_point started_at_;
    time_point times_since_;  // lease and member timeout have been the same since then, as far as this daemon has seen
    time_point last_turn_ = time_point::min();
    time_point paced_since_ = time_point::min();  // beats come by the present interval, of whoever it may be
    log_index paced_from_;                        // ... of those who have said that they know this entry, already
    time_point judge_after_ = time_point::min();
    time_point led_until_ = time_point::min();  // by this node itself, with a quorum

    timings times_;
    consensus::raft raft_;
    cluster::state state_;
    bool stopped_applying_ = false;  // met an entry of a newer version (D2)
    effects out_;
    peers peers_;
    node_lease lease_;
    reassembly fragments_;
    std::map<std::string, time_point> elsewhere_;      // heard, by name, and in another cluster
    std::map<std::string, std::uint32_t> large_sent_;  // to whom, how many
    std::map<std::string, slow_message> slow_sent_;    // to whom, by a serial cable alone
    std::uint64_t dropped_ = 0;
    std::deque<happened> history_;
    std::deque<log_index> posted_history_;  // of these, events of plugins
    posted_events posted_;

    std::uint64_t stores_made_ = 0;
    std::uint64_t stores_done_ = 0;
    std::deque<bool> stores_open_;  // true = carries a log write
    std::uint64_t log_writes_done_ = 0;

    submissions submissions_;
    time_point submit_again_ = never;
    node_id submitted_to_;
    operations operations_;
    std::vector<held_change> held_changes_;
    fencer fencer_;
    bool probes_devices_ = true;
    device_probes devices_;
    std::map<std::string, bool> devices_told_;       // alarms that the cluster is being told of, or that they are over
    std::map<node_id, std::uint64_t> fences_begun_;  // newest request taken up here, by target

    local_record local_;
    std::set<std::pair<std::string, log_index>> parts_told_;  // INSTANCE/PART that is gone, and what took it out
    std::map<std::string, local_record::active> recovered_;   // begun by a former daemon, not yet adopted
    bool guard_known_ = false;
    std::vector<living_process> living_;
    std::map<std::string, runner> runners_;
    // With hundreds of packages most turns must not look at each: words of other nodes change nothing about them
    // unless an entry is applied.
    bool parts_busy_ = true;       // something may have changed, or is due
    bool waits_to_begin_ = false;  // a generation that is to begin here, for its lease or its settled node
    log_index reconciled_;         // applied when they were last compared with the log
    time_point parts_due_ = time_point::min();
    std::map<std::string, std::uint64_t> start_after_store_;  // runner waits for its record
    std::map<std::string, std::uint64_t> change_after_store_;
    std::map<std::string, generation> ended_;            // newest generation over here for good
    std::map<std::string, ending> reports_after_store_;  // told once the record says so too
    std::vector<recorded_call> script_calls_;            // in the order of their records
    std::map<std::string, std::uint64_t> reports_open_;  // last report's serial, until it is counted
    bool lease_lapsed_ = false;  // since it was last valid; what was given to this node until then is over
    bool lease_lost_ = false;    // the same with packages active here
    bool reset_asked_ = false;
    bool guard_detached_ = false;  // what the guard knows from the daemon before this one
    log_index holds_for_;          // of this detachment attach was asked for: the lease binds this node again ...
    bool holds_told_ = false;      // ... and its guard
    bool told_detached_ = false;   // to the guard
    std::pair<log_index, bool> said_of_detachment_;
    time_point told_lease_end_ = time_point::min();
    bool told_packages_ = false;
    std::map<request_id, std::string> probes_;  // open conflict probes: address
    std::map<std::string, time_point> free_;    // addresses that nobody answered for then
    std::vector<std::string> event_sources_;
    std::map<std::string, own_subnet> subnets_;        // as last seen by this machine
    std::map<std::string, std::uint64_t> words_open_;  // of subnets and links: serials, until they are counted
    std::set<std::string> dead_links_;                 // as last seen by this machine
    strays_seen strays_{.complete = false};            // the same
    std::vector<std::string> unlisted_;                // the same
    std::map<node_id, duration> clocks_ahead_;         // of this node's, when they last wrote something down
    std::map<std::string, std::string> links_;         // what is wrong with each here; empty = nothing
    links_wanted links_told_;                          // to the edge
    time_point links_changed_ = never;                 // that entry was applied here
    bool links_news_ = false;                          // another configuration, maybe of other links
    bool by_file_ = false;                             // the links of this node's own file are in use as well ...
    log_index by_file_since_;                          // ... and since this entry it asks whom it reaches by the others
    log_index reached_since_;                          // of the links that are new with this entry ...
    std::set<std::string> reached_;                    // ... these nodes have answered by them
    std::uint64_t reached_told_ = 0;                   // serial, until it is counted
    bool told_leader_ = false;                         // as in the last beat
    bool told_acknowledges_ = false;

    // leader, volatile
    mainstay::term led_term_;
    std::map<node_id, std::pair<boot_id, std::uint64_t>> accepted_;
    std::map<node_id, boot_id> boots_proposed_;
    std::map<node_id, std::uint32_t> fence_tries_;
    std::map<node_id, time_point> fence_again_;
    std::map<node_id, time_point> on_again_;  // never: was asked for here
    std::map<node_id, time_point> acknowledged_at_;
    std::map<node_id, time_point> fence_confirmed_;  // applied here
    std::vector<tie_attempt> ties_;
    std::map<std::string, arbitrator_view> arbitrators_;
    std::map<request_id, std::pair<std::string, std::uint64_t>> arbitrators_asked_;  // name, version told
    time_point look_at_arbitrators_ = never;
    std::optional<certification> certification_;
    time_point led_at_ = time_point::min();          // a leader was heard last
    bool told_no_leader_ = false;                    // ... and people were told since
    std::map<std::string, time_point> told_lately_;  // what other nodes have asked for, and when that was told
    std::set<std::pair<log_index, std::string>> notices_sent_;
    std::map<request_id, std::pair<log_index, std::string>> notices_open_;
    time_point look_again_ = never;
    std::optional<nothing_to_decide> decided_;
    policy::planner planner_;  // derived
    on_its_way coming_;        // derived

    std::optional<leaving> leaving_;
    std::optional<forming_cluster> forming_;
    std::uint32_t founding_attempts_ = 0;  // in this life
    std::uint64_t founding_admin_ = 0;     // is answered when the cluster has a leader
    time_point founding_until_ = never;
    time_point founded_at_ = time_point::min();  // by this node, in this life
    std::map<std::string, store_id> hellos_;     // unformed nodes heard

public:
    static void fields(auto& self, auto&& visit) {
        visit("name", self.name_);
        visit("boot", self.boot_);
        visit("store", self.store_);
        visit("seed", self.seed_);
        visit("watchdog", self.watchdog_);
        visit("watchdog_said", self.watchdog_said_);
        visit("kernel", self.kernel_);
        visit("snapshot_every", self.snapshot_every_);
        visit("since_snapshot", self.since_snapshot_);
        visit("feature_level", self.feature_level_);
        visit("join_after_store", self.join_after_store_);
        visit("join_boot", self.join_boot_);
        visit("join_refused", self.join_refused_);
        visit("dead_since", self.dead_since_);
        visit("foreign_lineage", self.foreign_lineage_);
        visit("foreign_since", self.foreign_since_);
        visit("self", self.self_);
        visit("at", self.at_);
        visit("started_at", self.started_at_);
        visit("times_since", self.times_since_);
        visit("last_turn", self.last_turn_);
        visit("judge_after", self.judge_after_);
        visit("led_until", self.led_until_);
        visit("paced_since", self.paced_since_);
        visit("paced_from", self.paced_from_);
        visit("raft", self.raft_);
        visit("state", self.state_);
        visit("stopped_applying", self.stopped_applying_);
        visit("out", self.out_);
        visit("peers", self.peers_);
        visit("lease", self.lease_);
        visit("fragments", self.fragments_);
        visit("elsewhere", self.elsewhere_);
        visit("large_sent", self.large_sent_);
        visit("slow_sent", self.slow_sent_);
        visit("dropped", self.dropped_);
        visit("history", self.history_);
        visit("stores_made", self.stores_made_);
        visit("stores_done", self.stores_done_);
        visit("stores_open", self.stores_open_);
        visit("log_writes_done", self.log_writes_done_);
        visit("submissions", self.submissions_);
        visit("submit_again", self.submit_again_);
        visit("submitted_to", self.submitted_to_);
        visit("operations", self.operations_);
        visit("held_changes", self.held_changes_);
        visit("fencer", self.fencer_);
        visit("probes_devices", self.probes_devices_);
        visit("devices", self.devices_);
        visit("devices_told", self.devices_told_);
        visit("fences_begun", self.fences_begun_);
        visit("local", self.local_);
        visit("parts_told", self.parts_told_);
        visit("recovered", self.recovered_);
        visit("guard_known", self.guard_known_);
        visit("living", self.living_);
        visit("runners", self.runners_);
        visit("start_after_store", self.start_after_store_);
        visit("reports_after_store", self.reports_after_store_);
        visit("script_calls", self.script_calls_);
        visit("ended", self.ended_);
        visit("change_after_store", self.change_after_store_);
        visit("reports_open", self.reports_open_);
        visit("lease_lapsed", self.lease_lapsed_);
        visit("lease_lost", self.lease_lost_);
        visit("reset_asked", self.reset_asked_);
        visit("guard_detached", self.guard_detached_);
        visit("holds_for", self.holds_for_);
        visit("holds_told", self.holds_told_);
        visit("told_detached", self.told_detached_);
        visit("said_of_detachment", self.said_of_detachment_);
        visit("told_lease_end", self.told_lease_end_);
        visit("told_packages", self.told_packages_);
        visit("probes", self.probes_);
        visit("free", self.free_);
        visit("event_sources", self.event_sources_);
        visit("subnets", self.subnets_);
        visit("words_open", self.words_open_);
        visit("dead_links", self.dead_links_);
        visit("strays", self.strays_);
        visit("unlisted", self.unlisted_);
        visit("clocks_ahead", self.clocks_ahead_);
        visit("links", self.links_);
        visit("links_told", self.links_told_);
        visit("links_changed", self.links_changed_);
        visit("links_news", self.links_news_);
        visit("by_file", self.by_file_);
        visit("by_file_since", self.by_file_since_);
        visit("reached_since", self.reached_since_);
        visit("reached", self.reached_);
        visit("reached_told", self.reached_told_);
        visit("told_leader", self.told_leader_);
        visit("told_acknowledges", self.told_acknowledges_);
        visit("led_term", self.led_term_);
        visit("accepted", self.accepted_);
        visit("boots_proposed", self.boots_proposed_);
        visit("fence_tries", self.fence_tries_);
        visit("fence_again", self.fence_again_);
        visit("on_again", self.on_again_);
        visit("acknowledged_at", self.acknowledged_at_);
        visit("fence_confirmed", self.fence_confirmed_);
        visit("ties", self.ties_);
        visit("arbitrators", self.arbitrators_);
        visit("arbitrators_asked", self.arbitrators_asked_);
        visit("look_at_arbitrators", self.look_at_arbitrators_);
        visit("certification", self.certification_);
        visit("led_at", self.led_at_);
        visit("told_no_leader", self.told_no_leader_);
        visit("notices_sent", self.notices_sent_);
        visit("notices_open", self.notices_open_);
        visit("look_again", self.look_again_);
        visit("leaving", self.leaving_);
        visit("forming", self.forming_);
        visit("founding_attempts", self.founding_attempts_);
        visit("founding_admin", self.founding_admin_);
        visit("founding_until", self.founding_until_);
        visit("founded_at", self.founded_at_);
        visit("hellos", self.hellos_);
        visit("store_trouble", self.store_trouble_);
        visit("store_cramped", self.store_cramped_);
        visit("room_told", self.room_told_);
        visit("record_lost", self.record_lost_);
        visit("store_well_told", self.store_well_told_);
        visit("store_distrusted", self.store_distrusted_);
        visit("posted_history", self.posted_history_);
        visit("posted", self.posted_);
        visit("parts_busy", self.parts_busy_);
        visit("waits_to_begin", self.waits_to_begin_);
        visit("reconciled", self.reconciled_);
        visit("parts_due", self.parts_due_);
    }
};

}  // namespace mainstay::node
