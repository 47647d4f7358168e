// One generation of one package on this node. One loop, go_on(), takes its parts from what is held to what is wanted:
// for a start, a halt, the undoing of a failed start, a change while it runs, a partial start and a restart in place.
// runner.cpp has the loop and the wishes, runner_answers.cpp what follows from the end of a step. runner_halt.cpp has
// the wish to halt, and runner_restart.cpp the record for the next daemon.
#pragma once

#include <set>

#include "node/packages/health.hpp"
#include "node/packages/script_requests.hpp"
#include "node/packages/services.hpp"
#include "node/packages/steps.hpp"

namespace mainstay::node {

class runner {
public:
    runner() = default;
    runner(package_config config, mainstay::generation generation, std::string own_node, string_pairs environment);

    // ---- before it begins ----
    // SG 7.2: this generation has parts of these kinds only. Empty = all.
    void take_only(std::vector<part_kind> kinds);
    // Another machine may still have this address, so it is probed before it is taken.
    void probe_before_start(const std::string& address);
    // After a daemon restart: the parts on record, then the processes that the guard still has. A start or halt that
    // was under way is undone, and a halt that had failed stays failed. `may_go_on`: a start that only waits for its
    // services is not undone.
    void recall(std::vector<recorded_part> recorded, const std::map<std::string, variable_values>& kept = {});
    void adopt(const std::vector<living_process>& living, runner_phase recorded, effects& out, bool may_go_on = false);

    // ---- wishes ----
    void start(effects& out);
    // Halts whatever has begun, and breaks a start off. `why` stands in the package's log. After a failed halt it is
    // tried again.
    void halt(effects& out, const std::string& why = {}, halt_reason reason = halt_reason::failure);
    // A halt takes no step between these two. Nothing is restarted meanwhile.
    void hold_halt() { halt_is_held_ = true; }
    void release_halt(effects& out);
    // For a halt that has no time to wait for them.
    void break_off_resource_starts(effects& out) const;
    // The halt has to end before `until`. Call it every few moments: it kills what the halt waits for.
    void hurry(time_point until, effects& out);
    // A new configuration. It is ignored if it could be applied only with the package down, and something is here.
    void take_config(package_config config, string_pairs environment, effects& out);
    // SG cmmodpkg -R: for the service of that name, or for all if it is empty.
    void reset_restarts(const std::string& named) {
        services_.reset_restarts(now_, named);
        if (named.empty()) health_.reset_restarts(now_);
    }
    void check_all_parts(log_index asked) { health_.check_all_parts(asked); }
    void check_services(log_index asked, effects& out) { services_.check_in_maintenance(now_, asked, out); }
    void look_at_resources(time_point at) { health_.look_now(at); }
    // The plugin announces an address whenever it finds it well.
    void announce_addresses(time_point at) { health_.look_at_addresses_soon(at); }
    // See script_requests.
    bool script_asks(const script_call& asked, std::uint64_t admin, effects& out);
    void script_recorded(const script_call& asked, std::uint64_t admin, effects& out);

    // ---- answers; true = it was for this runner ----
    bool process_ended(const process_exited& exit, time_point at, effects& out);
    bool plugin_answered(const plugin_answer& answer, effects& out);
    bool cleared(const package_cleared& answer, effects& out);
    void resource_ended(const std::string& name, time_point at) { health_.resource_ended(now_, name, at); }
    void tick(time_point at, effects& out);
    [[nodiscard]] time_point deadline() const;

    // ---- the record: a part that comes while the package runs is on disk before it begins ----
    [[nodiscard]] std::vector<recorded_part> recorded() const;
    [[nodiscard]] std::map<std::string, variable_values> kept_variables() const;  // by name_of() the part
    // True once for each write that the runner waits for. The owner calls record_stored() when that write is done.
    [[nodiscard]] bool take_record_wish();
    void record_stored(effects& out);

    // ---- what the cluster knows ----
    // `missing`: conditions that the package lacks here. A start waits for them as its last step; a running package
    // fails.
    void lacks(const std::vector<cluster::lacking>& missing, time_point at, effects& out);
    // SG 5.9: other packages depend on this one. After a failure it waits for the leader's word to halt.
    void needed_by_others(bool needed) { needed_ = needed; }
    // A package that this one needs has restarted a service, or restarts a resource just now.
    void needed_restarts(time_point at);
    void needed_pauses(bool pauses, time_point at);  // that restart is not over yet
    void needed_repairs(repair how_far, time_point at);
    void rests_on_restarts(bool rests) { now_.rests_on_restarts = rests; }
    void maintained(bool on) { now_.maintained = on; }
    void unfit(bool is_so) { now_.unfit = is_so; }
    void ask_services(time_point at, effects& out);
    void stop_asking(effects& out) { services_.stop_asking(out); }
    // After a daemon restart, in this order, once the log is applied as far as by the daemon before.
    void restarts_counted(const std::map<std::string, std::uint32_t>& counts);
    void resume_asking(const cluster::state& known);
    void caught_up(time_point at, effects& out);

    // ---- reading ----
    [[nodiscard]] std::vector<runner_news> take_news() { return std::exchange(now_.news, {}); }
    [[nodiscard]] std::optional<log_index> finished_check();
    [[nodiscard]] bool take_suspicion() { return services_.take_suspicion() || health_.take_suspicion(); }
    [[nodiscard]] runner_phase phase() const { return now_.phase; }
    [[nodiscard]] mainstay::generation generation() const { return now_.generation; }
    [[nodiscard]] const package_config& config() const { return now_.config; }
    [[nodiscard]] const part_list& parts() const { return now_.parts; }
    [[nodiscard]] const std::vector<part_kind>& taken_only() const { return only_; }
    [[nodiscard]] std::vector<living_process> living() const { return services_.living(now_); }
    [[nodiscard]] bool has_failed() const { return now_.failed; }
    [[nodiscard]] bool is_behind() const { return now_.behind; }
    [[nodiscard]] bool has_news() const { return !now_.news.empty(); }
    [[nodiscard]] bool is_changing() const {
        return !under_way_.empty() || record_ != record_stage::stored || slow_told_ || has_news();
    }
    [[nodiscard]] bool is_unsettled(time_point at) const {
        return now_.runs() && (repairs() || services_.are_unsettled(at));
    }
    [[nodiscard]] bool repairs() const;
    [[nodiscard]] repair seen_repair() const { return health_.seen_repair(now_); }

    // The configuration is not part of the byte form. The owner puts it back after reading.
    void set_config(package_config config);
    MAINSTAY_FIELDS(now_, services_, scripts_, health_, only_, under_way_, orphans_, clearing_, record_, stuck_,
                    try_again_, changed_, start_failure_, halt_failure_, failure_detail_, halt_stopped_, ended_,
                    resets_node_, needed_, adopted_, awaited_until_, slow_step_, slow_at_, slow_told_, pause_ends_,
                    replaced_, not_stopped_, halt_is_held_, hurried_, stopped_again_, holders_told_)

private:
    enum class record_stage : std::uint8_t { stored, wanted, on_its_way, count_ };
    // How a step has ended, be it a script or a call.
    struct outcome {
        bool ok = true;
        bool down = false;                                  // the plugin says that nothing of the part is here
        bool refused = false;                               // the plugin says `failed`
        cluster::report verdict = cluster::report::halted;  // if it is not ok
        std::string said = {};                              // in its own words
        std::string how = {};                               // for the log: "exit 1, said: ..."
        bool plugin_died = false;                           // its process has ended before it answered
        bool not_started = false;                           // the script could not be executed
    };

    // runner.cpp: the loop
    void go_on(effects& out);
    [[nodiscard]] bool may_go_on(effects& out);
    [[nodiscard]] bool may_begin(const step& next) const;
    [[nodiscard]] bool put_on_record(const step& next, effects& out);
    void begin(step next, effects& out);
    void begin_service_stops(part_kind kind, effects& out);
    void arrived(effects& out);
    [[nodiscard]] bool awaits_services() const;
    [[nodiscard]] const step* under_way(request_id request) const;
    [[nodiscard]] bool script_may_begin(request_id script) const;
    void tell_if_slow(time_point at);

    // runner_halt.cpp, runner_restart.cpp
    void break_off_starts(effects& out) const;
    [[nodiscard]] bool resume_start();

    // runner_answers.cpp
    void step_ended(request_id request, const outcome& end, effects& out);
    [[nodiscard]] outcome outcome_of_script(const step& done, const process_exited& exit) const;
    void note_end_of_start(const step& done, const process_exited& exit);
    void checked(held_part& held, const outcome& end, effects& out);
    void started(held_part& held, const outcome& end, effects& out);
    void seen_after_start(held_part& held, const outcome& end, effects& out);
    void added(held_part& held, const outcome& end, effects& out);
    void removed(held_part& held, const outcome& end);
    void halted(held_part& held, const outcome& end, effects& out);
    void note_repair(time_point at);
    void tell_not_stopped(const held_part& script, const outcome& end);
    void putting_back_went_on(held_part& held, verb done, const outcome& end, effects& out);
    void restart_went_on(held_part& held, verb done, const outcome& end, effects& out);
    [[nodiscard]] bool gets_stuck(const part& item);
    void judge_services(effects& out);
    void part_failed(const std::string& why, effects& out);
    void start_failed(cluster::report how, std::string detail, bool by_script, effects& out);
    void halt_failed(cluster::report how, const std::string& detail, effects& out);
    void fail(cluster::report how, const std::string& why, bool fail_fast, effects& out);
    void fail_fast(std::string detail, effects& out);
    void tell_end(effects& out);

    situation now_;
    services services_;
    script_requests scripts_;
    health health_;
    std::vector<part_kind> only_;

    std::vector<step> under_way_;
    std::set<request_id> orphans_;  // unknown processes of a former daemon; they end before any step begins
    request_id clearing_;           // the last step of a halt: the guard ends what the scripts have left
    record_stage record_ = record_stage::stored;
    stuck_parts stuck_;
    std::map<std::string, std::vector<std::string>> holders_told_;  // by address part: who else has it
    std::set<std::string> not_stopped_;  // scripts that were taken out, and whose stop has failed
    time_point try_again_ = never;
    std::vector<std::string> changed_;  // in the change under way, in words
    // A service that this change has halted. A new one may stand in its place, so the package needs that one.
    std::optional<recorded_part> replaced_;

    std::optional<cluster::report> start_failure_;
    std::optional<cluster::report> halt_failure_;
    std::string failure_detail_;
    bool halt_is_held_ = false;
    std::map<request_id, std::uint32_t> hurried_;  // how often hurry() has found each step under way
    std::set<std::string> stopped_again_;          // parts whose stop has failed after a kill, and was repeated
    bool halt_stopped_ = false;                    // SG 4.8, exit 3: the halt stops at this script
    bool ended_ = false;
    bool resets_node_ = false;  // fail fast: nothing more is done

    bool needed_ = false;
    bool adopted_ = false;
    time_point pause_ends_ = never;     // see needed_pauses()
    time_point awaited_until_ = never;  // the end of the wait for generic resources
    request_id slow_step_;              // the step that is being timed
    time_point slow_at_ = never;        // when to warn that it is slow
    bool slow_told_ = false;
};

}  // namespace mainstay::node
