// A whole cluster in one process on virtual time: machines with power, disks, processes and
// devices, the networks between them, and the very node class that the daemon drives. Everything
// happens in one queue of events; the same seed gives the same run, event by event.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/arbiter.hpp"
#include "node/node.hpp"
#include "sim/cable.hpp"
#include "sim/dice.hpp"

namespace mainstay::sim {

// The probabilities and times of random small faults. The driver schedules the large ones (power, cuts).
struct weather {
    double loss = 0;  // of one datagram copy
    double duplicate = 0;
    duration delay_min{100};
    duration delay_max{800};
    double delay_spike = 0;  // chance of a delay up to spike_max: reorders
    duration spike_max{0};
    duration sync_min{200};
    duration sync_max{3'000};
    double sync_slow = 0;  // chance of a write that takes up to sync_slow_max
    duration sync_slow_max{0};
    double script_fail = 0;    // run and halt scripts that exit 1 or 2
    double script_hang = 0;    // scripts that never end by themselves
    double resource_fail = 0;  // plugin start or stop that fails
    double resource_hang = 0;  // plugin start or stop that answers unknown at its time limit
    double script_leaves = 0;  // run scripts that leave a process which no halt script ends
    double server_death = 0;   // per start by a plugin: the server dies by itself, at any age
    double server_breaks = 0;  // per start by a plugin: the server runs on but does not work
    double server_stays = 0;   // per stop by a plugin: it says OK and has ended nothing
    double slow_stop = 0;      // per stop by a plugin or a script: it takes seconds, unless its server is killed
    double service_death = 0;  // per start: dies by itself within service_life_max
    duration service_life_max{20'000'000};
    double fence_fail = 0;
    double fence_unknown = 0;  // answers unknown; the power may have gone or not
    double fence_slow = 0;     // takes seconds
    double fence_late = 0;     // the power goes at once, the answer comes seconds later
    double crash_in_sync = 0;  // per write: the power goes while it is on its way to the disk
};

// Everything that happened, by name, for coverage and the summary.
using counts = std::map<std::string, std::uint64_t, std::less<>>;

class world {
public:
    // `text` is the configuration that machine `names[0]` will found the cluster with.
    world(std::uint64_t seed, std::vector<std::string> names, std::string text);
    ~world();
    world(const world&) = delete;
    world& operator=(const world&) = delete;

    // Runs until `until` or the first violation.
    void run_until(duration until);
    void after(duration wait, std::function<void()> what);
    [[nodiscard]] duration now() const { return now_; }
    [[nodiscard]] wall_time wall() const { return wall_time{1'700'000'000'000'000 + now_.count()}; }
    [[nodiscard]] dice& random() { return dice_; }
    [[nodiscard]] weather& conditions() { return weather_; }

    // ---- actions on the cluster ----
    void power_off(const std::string& name);
    void power_on(const std::string& name);
    // A broken machine is off, and does not boot when it gets power.
    void machine_breaks(const std::string& name, bool broken);
    void lose_store(const std::string& name);  // power off; an empty disk from then on
    // The disk loses the newest entries and all that was stored with them, although it had acknowledged them. The power
    // or the daemon must be off. `seen`: the next daemon notices the loss by itself.
    void lose_end(const std::string& name, std::uint64_t entries, bool seen);
    [[nodiscard]] bool mended_if_unseen(const std::string& name, std::uint64_t entries) const;
    void crash_daemon(const std::string& name);
    // Like `systemctl stop` and `start`: the daemon ends when it says that it may, and the machine stays on.
    void leave(const std::string& name, bool with_machine = false);
    void start_daemon(const std::string& name);
    // Installs software that reads entries up to this feature level (D2). A running daemon is not affected.
    void install(const std::string& name, std::uint32_t feature_level);
    void pause_daemon(const std::string& name, duration how_long);
    // Only the core stands still. The heartbeat thread goes on.
    void stall_core(const std::string& name, duration how_long);
    // A virtual machine that is paused or moved: nothing of it runs, and its clock does not count the time.
    void pause_guest(const std::string& name, duration how_long);
    void cut(const std::string& from, const std::string& to, bool cut);  // one way
    // `other` does not answer this node over one of its links. Empty: all do.
    void misses_on_a_link(const std::string& name, const std::string& other);
    void firewall(const std::string& name, bool inwards, bool closed);
    // This machine gets no datagram above that size, so its log may stall while its beats go on. 0 = all sizes.
    void drop_above(const std::string& name, std::size_t size);
    // The last heartbeat link of the configuration is a serial cable between these two. cut() leaves it alone.
    void lay_cable(const std::string& one, const std::string& other);
    // The datagrams of this node wait in a queue, and each receiver gets the oldest one at every `pace`.
    void hold_back(const std::string& from, duration pace);
    void let_through(const std::string& from);  // all that waits, at once
    // Kills one service on the machine, if any runs; one of `package`, if that is given.
    void kill_service(const std::string& name, const std::string& package = "");
    // Sets the exit code of every later run of this script. Without a code, the script never ends by itself.
    void script_exits(const std::string& package, const std::string& label, std::optional<std::int32_t> code);
    // From now on the package's run scripts leave a process that no halt script ends.
    void script_leaves(const std::string& package) { leaving_.insert(package); }
    // From now on this plugin instance (vg ..., address ..., NAME) fails on all machines.
    void resource_fails(const std::string& instance) { failing_.insert(instance); }
    void resource_works(const std::string& instance) { failing_.erase(instance); }
    // From now on the plugin's stop says OK but ends nothing. `out_of_reach`: the guard can't find the server by a
    // mark.
    void server_stays(const std::string& instance, bool out_of_reach) { outliving_[instance] = out_of_reach; }
    // From now on the server's start takes this long, as for a database that has to recover.
    void server_starts_in(const std::string& instance, duration how_long) { slow_starts_[instance] = how_long; }
    // The services of this package need this long to end cleanly. A service that is killed earlier is reported.
    void services_end_in(const std::string& package, duration how_long) { slow_ends_[package] = how_long; }
    // The server keeps running but does not work, and its status says so.
    void server_breaks(const std::string& name, const std::string& instance);
    // A fixed answer of the next fence instead of the weather's: off, failed, unknown, lost power but unknown.
    void fence_answers(const std::string& outcome) { next_fence_ = outcome; }
    void arbitrator_up(const std::string& name, bool up);
    void arbitrator_loses_store(const std::string& name);
    void arbitrator_is_told(const std::string& name, std::uint64_t version) {
        arbitrators_.at(name).record.floor = version;
    }
    // False if the newest voter set of this node relies on a store that none of its configured arbitrators has.
    [[nodiscard]] bool names_its_arbitrator(const node::node& daemon) const;
    // This node reaches arbitrators of its own under the same names.
    void arbitrator_is_another_for(const std::string& node) { other_arbitrator_for_ = node; }
    // The requests for `name` reach `other`.
    void arbitrator_leads_to(const std::string& name, const std::string& other) { redirected_[name] = other; }
    [[nodiscard]] bool reaches_no_arbitrator(const std::string& name) const { return no_arbitrator_for_ == name; }
    // This node reaches no arbitrator; an empty name mends that.
    void arbitrator_out_of_reach(const std::string& of) { no_arbitrator_for_ = of; }
    // From now on every fence takes this long to answer; 0 = the weather decides.
    void fences_take(duration how_long) { fence_time_ = how_long; }
    // A guard that resets its node first kills the processes there. resets_take() sets how long the daemon still runs
    // and sees their exits.
    static constexpr int signal_of_resets = 10;  // no other kill uses this signal
    void resets_take(duration how_long) { reset_time_ = how_long; }
    // Swaps the power cords of two nodes at the strip: switching one node switches the other.
    void swap_cords(const std::string& one, const std::string& other) { cords_ = {{one, other}, {other, one}}; }
    // These nodes reach no fencing device; an empty set mends that.
    void no_device_for(std::set<std::string> names) { no_device_for_ = std::move(names); }
    bool batches_datagrams = false;  // two of three leave the packages to the next input, as in a daemon that is behind
    bool probes_devices = false;     // off by default, so that older seeds and transcripts stay unchanged
    bool looks_at_programs = false;  // each new daemon waits for first_look()
    void disk_takes(const std::string& name, duration per_sync);  // 0 = the weather decides
    // Every write fails: the daemon has its guard reset the machine (what the page cache holds may be lost).
    void disk_fails(const std::string& name, duration how_long);
    void set_wall(const std::string& name, duration by);  // the wall clock, on top of earlier changes
    void plugin_event(const std::string& name, node::plugin_event item);
    void plugin_events(const std::string& name, node::plugin_events all);
    // Sets a monitored subnet up or down on this machine. It is up by default.
    void subnet(const std::string& name, const std::string& subnet, bool up);
    // Sets all heartbeat links down or up, locally on this machine.
    void links(const std::string& name, bool up);
    // Sets the cluster.conf of this machine. At first, all machines have the file that founds the cluster.
    void file(const std::string& name, const std::string& text);
    // Sets whether the machine really has an address that a configuration gives it. By default it has.
    void address(const std::string& name, const std::string& address, bool there);
    // An address, file system or other part of a package disappears from this machine.
    void resource_vanishes(const std::string& name, const std::string& instance);
    // The machine has these parts of packages, although Mainstay has not started them there.
    void has_by_itself(const std::string& name, std::map<std::string, std::string> parts);
    // The daemon's first look at the programs is over. By package: what this machine lacks.
    void first_look(const std::string& name, std::map<std::string, std::string> missing);
    // Somebody has put a vanished part back by hand.
    void resource_comes_back(const std::string& name, const std::string& instance);
    std::uint64_t admin(const std::string& name, node::admin_body body, duration patience = duration{30'000'000});

    // ---- queries ----
    [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
    [[nodiscard]] const node::node* daemon(const std::string& name) const;  // null when not running
    [[nodiscard]] time_point time_of(const std::string& name) const;        // on its own clock
    [[nodiscard]] bool is_booting(const std::string& name) const;
    [[nodiscard]] bool powered(const std::string& name) const;
    [[nodiscard]] store_id store_of(const std::string& name) const;  // as its disk has it now
    // The level of the running daemon, or else of the installed software.
    [[nodiscard]] std::uint32_t feature_level(const std::string& name) const;
    // Machines on which anything of the package is active now (invariant 1's sense).
    [[nodiscard]] std::vector<std::string> active_on(const std::string& package) const;
    // How services and addresses of a running package differ from its configuration; empty = not at all.
    [[nodiscard]] std::string astray(const std::string& package, const package_config& config) const;
    // The same for the servers that plugins have started: which are dead or broken while the package runs.
    [[nodiscard]] std::string dead_servers(const std::string& package, const package_config& config) const;
    [[nodiscard]] std::optional<node::admin_done> answer(std::uint64_t id) const;
    [[nodiscard]] const node::node* leader() const;  // of the highest term, or null
    [[nodiscard]] std::uint64_t committed() const { return ghost_.size(); }
    [[nodiscard]] consensus::voter_set committed_voters() const;  // the newest that any node has seen committed

    // Writes into the trace why this node has no leader.
    void tell_election(const std::string& name);

    [[nodiscard]] const std::string& violation() const { return violation_; }
    void violated(const std::string& what);
    [[nodiscard]] const counts& happened() const { return counts_; }
    void count(std::string_view what);
    [[nodiscard]] std::uint64_t steps() const { return steps_; }

    // Called with every line of the trace, when set.
    std::function<void(const std::string&)> trace;
    // Every n-th step the node is written to bytes and read back (0 = never).
    std::uint64_t save_every = 0;
    std::uint64_t snapshot_every = 60;  // entries
    // Administrators sign with the number of their request, so that its place in the log can be checked.
    bool number_admins = false;
    bool allows_two_owners = false;  // for a transcript of what is said when that has happened

private:
    struct machine;
    // The action stays in events_, so that the heap moves only these small records.
    struct event {
        duration at;
        std::uint64_t order;
        std::size_t what;  // in events_
        bool operator<(const event& other) const { return std::pair{at, order} > std::pair{other.at, other.order}; }
    };

    machine& at(const std::string& name);
    void say(const machine& where, const std::string& text);
    void boot_daemon(machine& where, bool machine_booted);
    void step(machine& where, const node::input& item);
    void deliver(machine& where, node::input item);
    void perform(machine& where, node::output item);
    void act(machine& where, const node::send& item);
    void act(machine& where, node::publish_beat item);
    void act(machine& where, node::store item);
    void act(machine& where, node::run_process item);
    void act(machine& where, node::kill_process item);
    void act(machine& where, const node::clear_package& item);
    void act(machine& where, const node::call_plugin& item);
    void act(machine& where, const node::break_off_calls& item);
    void act(machine& where, const node::kill_servers& item);
    void act(machine& where, node::set_lease item);
    void act(machine& where, const node::reset_node& item);
    void act(machine& where, const node::happened& item);
    void act(machine& where, node::admin_done item);
    void act(machine& where, const node::trace& item);
    void act(machine& where, const node::left& item);
    void act(machine& where, const node::distrust_store& item);
    void act(machine& where, const node::configuration_changed& item);
    void act(machine& where, const node::links_wanted& item);
    void use_links(machine& where, const std::vector<cluster_config>& configurations);
    [[nodiscard]] bool has_way(const machine& from, const machine& to, bool by_new) const;
    bool joined(const machine& from, const machine& to);
    void probe_links(machine& where, std::uint64_t life, log_index since);
    [[nodiscard]] node::links_seen links_as_seen(const machine& where) const;
    template <class Other>
    void act(machine&, const Other&) {}
    void stonith(machine& where, const node::call_plugin& item);
    [[nodiscard]] const std::string& powered_by_outlet_of(const std::string& name) const {
        auto found = cords_.find(name);
        return found == cords_.end() ? name : found->second;
    }
    void probe_device(machine& where, const node::call_plugin& item);
    void arbitrate(machine& where, const node::call_plugin& item);
    void resource(machine& where, const node::call_plugin& item);
    void look_at_resource(machine& where, const node::call_plugin& item);
    void server_begins(machine& where, const std::string& instance);
    [[nodiscard]] bool outlives_stop(machine& where, const std::string& instance);
    // Calls `end` after `wait`. A slow stop takes longer, but ends soon after a kill of `part`.
    void stop_ends(machine& where, const std::string& package, const std::string& part, duration wait,
                   std::function<void()> end);
    [[nodiscard]] static bool servers_end(machine& where, const node::clear_package& item);
    [[nodiscard]] static node::call_outcome status_of(machine& where, const std::string& instance);
    void watchdog_stays(machine& where);
    bool service_answers(machine& where, const node::run_process& item);
    static void answers_end(machine& where, const std::string& package);
    void script_talks(machine& where, const node::run_process& item);
    void script_says(machine& where, node::script_call asked);
    void script_told(const node::admin_done& item);
    void script_ends(machine& where, request_id request, std::int32_t code, bool late);
    void beat_fires(machine& where, std::uint64_t life);
    void send_beat(machine& where);
    void push(duration at, std::uint64_t order, std::function<void()> what);
    void wake(machine& where);
    void arm(machine& where);
    void woken(machine& where);
    void tell_subnets(machine& where);
    void tell_links(machine& where);
    void guard_checks(machine& where, std::uint64_t life);
    void look_at_lease(machine& where);
    void guest_goes_on(machine& where, duration paused);
    enum class carried { message, beat, machine_lives };
    void transmit(machine& from, machine& to, const bytes& data, carried what);
    void send_by_cable(machine& from, machine& to, const bytes& data, bool is_beat);
    void send_next_frame(machine& from, machine& to);
    void pass_one(const std::string& from, duration pace);
    void process_ends(machine& where, request_id request, std::int32_t code, bool timed_out);
    void keep(machine& where, const node::store& item);  // the write has reached the disk
    void rename_store(machine& where);
    void lose_unsynced(machine& where);
    void daemon_ends(machine& where);
    void check_step(machine& where);
    void check_commits(machine& where);
    void check_decisions(machine& where);
    void check_proposals(machine& where);
    void check_posted(const cluster::command& item);
    void check_place(const cluster::state& state, const cluster::package_start& start);
    void check_feature_level(const consensus::entry& committed);
    void check_single_owner();
    void check_neighbours(const std::map<std::string, std::string>& owners);
    bool may_ignore(const std::string& one, const std::string& other);
    void say_that_machine_lives(machine& where);
    void note_hearing(machine& where, const machine& from, bool is_beat);
    void check_request_counted(const node::happened& item);
    void check_request_answered(const node::admin_done& item);
    void check_beat(machine& where, const bytes& data);
    void check_may_fence(const machine& where, const std::string& target);
    void check_may_act(machine& where, const std::string& package, const std::string& what);
    [[nodiscard]] node::moment clock(const machine& where) const;
    [[nodiscard]] duration from_clock(const machine& where, time_point local) const;

    std::uint64_t seed_;
    dice dice_;
    dice servers_;  // separate dice for a newer feature, so that old seeds replay unchanged
    weather weather_;
    std::vector<std::string> names_;
    std::string text_;
    configuration config_;  // the one the cluster was formed with
    std::map<std::string, std::unique_ptr<machine>> machines_;
    std::vector<event> queue_;  // a heap, the next one first
    std::vector<std::function<void()>> events_;
    std::vector<std::size_t> events_free_;
    std::uint64_t order_ = 0;
    duration now_{0};
    std::set<std::pair<std::string, std::string>> cuts_;
    std::map<std::pair<std::string, std::string>, cable> cables_;                // by sender and receiver
    std::map<std::string, std::map<std::string, std::deque<bytes>>> held_back_;  // by sender and receiver
    std::map<std::pair<const machine*, const machine*>, bool> ways_;   // a cache: does a heartbeat link lead there?
    std::map<std::uint64_t, bytes> snapshots_;                         // the state after an entry, the same everywhere
    std::vector<bytes> ghost_;                                         // every entry ever committed, by index
    std::set<std::pair<std::string, std::string>> ignore_each_other_;  // started beside each other, both in maintenance
    std::map<node_id, std::uint32_t> announced_;                       // feature levels, by the newest committed lives
    std::uint32_t feature_level_ = first_feature_level;                // as committed
    std::map<std::pair<node_id, std::string>, std::uint64_t> posted_;  // events of plugins, by instance
    std::map<std::string, std::uint64_t> started_generations_;         // package/generation/node/machine -> index
    std::map<std::pair<std::string, std::string>, std::optional<std::int32_t>> script_codes_;
    std::set<std::string> leaving_;  // packages
    std::set<std::string> failing_;  // plugin instances
    std::map<std::string, bool> outliving_;
    std::map<std::string, duration> slow_starts_;  // instances
    std::map<std::string, duration> slow_ends_;    // packages
    std::string next_fence_;
    duration reset_time_{0};
    duration fence_time_{0};
    std::set<std::string> no_device_for_;
    std::set<std::string> broken_machines_;
    std::map<std::string, std::string> cords_;  // for swapped cords: the machine that each outlet really feeds
    struct arbitrator {
        consensus::arbiter_record record;
        bool up = true;
    };
    std::map<std::string, arbitrator> arbitrators_;
    std::map<std::string, std::string> redirected_;
    std::string no_arbitrator_for_;
    std::string other_arbitrator_for_;
    std::uint64_t next_admin_ = 1;
    std::uint64_t next_script_call_ = 0;
    std::map<std::uint64_t, std::pair<std::string, request_id>> script_calls_;  // machine and script
    std::map<std::uint64_t, node::admin_done> answers_;
    struct admin_request {
        std::uint64_t floor = 0;  // newest entry of any request answered before this one was made
        std::uint64_t entry = 0;  // where it was counted; 0 = nowhere yet
    };
    std::map<std::uint64_t, admin_request> asked_;
    std::uint64_t last_answered_ = 0;
    std::string violation_;
    counts counts_;
    std::uint64_t steps_ = 0;
    std::uint64_t next_save_ = 0;
};

}  // namespace mainstay::sim
