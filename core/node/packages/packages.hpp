// The packages on this node. A package starts only by a committed decision and under a fresh lease, and it ends with
// the lease (invariant 2, D6). Each generation has a runner, and is on record before its first step.
#pragma once

#include <map>
#include <set>

#include "node/journal.hpp"
#include "node/packages/conditions.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

class packages {
public:
    // At the start of a daemon: the generations on record from this life of the machine. `lost`: there may be others.
    void recover(std::map<std::string, local_record::active> recorded, bool lost);
    void guard_says(turn& now, const guard_hello& hello);
    // Something other than a datagram has come, or an entry was applied. With hundreds of packages, most turns must not
    // look at each of them.
    void wake() { busy_ = true; }

    void process_ended(turn& now, const process_exited& exit);
    void plugin_answered(turn& now, const plugin_answer& answer);
    void probe_answered(const view& now, const plugin_answer& answer);
    void cleared(turn& now, const package_cleared& answer);
    // True if the event is not for the log: a resource has ended, or its package is not here.
    bool takes_event(const view& now, const plugin_event& event);
    void stored(turn& now, const begin_package& due);
    void stored(turn& now, const go_on_with_package& due);
    void stored(turn& now, const report_package_over& due);
    void stored(turn& now, const answer_script& due);
    void applied(turn& now, const applied_entry& done);
    void configuration_is_new(turn& now);
    // After reading the byte form, which has no configurations.
    void put_configurations_back(const view& now);
    // Tells the cluster what the runners have to say.
    void collect_results(turn& now);
    // The last thing in a turn: timers, and what has to go on record.
    void finish_turn(turn& now);
    [[nodiscard]] time_point deadline() const { return due_; }

    [[nodiscard]] conditions& relied_on() { return conditions_; }
    [[nodiscard]] const conditions& relied_on() const { return conditions_; }
    [[nodiscard]] const std::map<std::string, runner>& runners() const { return runners_; }
    // The packages that have begun here and are not over, or have failed to halt.
    [[nodiscard]] std::vector<std::string> active(const local_record& record) const;
    // The same, or a start is on record. The lease binds this node for both.
    [[nodiscard]] bool any(const local_record& record) const;
    // A runner has not come to its end.
    [[nodiscard]] bool are_at_work() const;
    // The same, or a generation waits to be adopted, or to be reported as over.
    [[nodiscard]] bool are_unsettled() const { return are_at_work() || !recovered_.empty() || !unreported_.empty(); }
    // The guard has processes that no runner has taken over.
    [[nodiscard]] bool has_unknown_processes() const { return !living_.empty(); }
    // Compares what runs here with what the log says. True if it had a reason to look.
    bool reconcile(turn& now);
    // That generation has run here and is over, even if this node has no quorum to tell.
    [[nodiscard]] bool is_over(const std::string& name, generation number) const;
    // The log shows a package as running here, but its generation has ended with the lease.
    [[nodiscard]] bool has_untold_end(const view& now) const;
    // The commands that switch on again what a failed start on this node has switched off since then.
    [[nodiscard]] std::vector<cluster::package_switching> undo_failed_starts(const view& now, time_point since) const;
    void probe_addresses(turn& now, const cluster::fence_request& request);
    void mark_generations_over(const view& now);
    void halt_all(turn& now);
    void hurry_halts(turn& now);
    // cmrunserv, cmhaltserv, cmmodnet (SG 4.5).
    void script_asks(turn& now, const admin_call& call, script_call asked);
    bool let_go(turn& now);

    MAINSTAY_FIELDS(runners_, unbegun_, unreported_, ended_, recovered_, living_, record_lost_, conditions_,
                    parts_told_, probes_, free_, busy_, waits_to_begin_, reconciled_, due_, last_return_, lets_go_for_,
                    settles_until_, switched_off_, halts_by_)

private:
    void follow_log(turn& now, const std::string& name, const cluster::package_state& item);
    void wait_for_dependents(const view& now, runner& item, time_point since);
    void halt_in_order(turn& now);
    void announce_after_a_return(const view& now);
    void tell_parts_gone(turn& now);
    bool was_free(const view& now, const std::string& address);
    void begin_generation(turn& now, const std::string& name, const cluster::package_state& item);
    void adopt_recovered(turn& now);
    void report_over(turn& now, cluster::package_report told);
    void runner_says(turn& now, const std::string& name, runner& item);
    void record_phases(turn& now);
    void forget_ended(turn& now);
    void tell_conditions(turn& now);
    void tell_dependents(const view& now, const happened& what);
    bool record_is_lost(turn& now);
    [[nodiscard]] std::string against_address(const view& now, script_call& asked) const;
    [[nodiscard]] bool stays_detached(const view& now, const std::string& name) const;

    std::map<std::string, runner> runners_;
    std::set<std::string> unbegun_;            // runners that wait for their first record
    std::set<std::string> unreported_;         // over; the cluster is told when the record has forgotten them
    std::map<std::string, generation> ended_;  // the newest generation that is over here for good
    std::map<std::string, local_record::active> recovered_;  // begun by a former daemon, not adopted yet
    std::vector<living_process> living_;                     // their processes
    bool record_lost_ = false;  // packages may be active here that the record does not name
    conditions conditions_;
    std::set<std::pair<std::string, log_index>>
        parts_told_;                                  // INSTANCE/PART that is gone, and the entry that took it out
    std::map<request_id, std::string> probes_;        // addresses that are probed while their node is fenced
    std::map<std::string, time_point> free_;          // addresses that nobody answered for then
    std::map<std::string, time_point> switched_off_;  // when a failed start was reported
    std::map<std::string, time_point> halts_by_;      // waits for the halts of its dependents, until then at most
    bool busy_ = true;
    bool waits_to_begin_ = false;  // a generation waits for the lease, or for this life to be in the log
    log_index reconciled_;
    time_point last_return_ = time_point::min();  // when a node was last heard after a silence
    log_index lets_go_for_;                       // the newest detachment
    time_point settles_until_;                    // for so long it waits for restarts to end
    time_point due_ = time_point::min();
};

}  // namespace mainstay::node
