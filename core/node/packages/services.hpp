// The services of a generation: they are started, asked whether they answer, restarted (SG 4.5, 4.6) and ended.
// When one has failed for good, the runner learns it from take_failure() and decides what follows.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/state.hpp"
#include "node/packages/maintenance_check.hpp"
#include "node/packages/service_watch.hpp"
#include "node/packages/situation.hpp"

namespace mainstay::node {

struct service_failure {
    std::string name;
    std::string how;  // follows "service NAME "
    bool fail_fast = false;
    std::optional<cluster::report> not_ready = {};  // it lives, but the start can't go on with it
    MAINSTAY_FIELDS(name, how, fail_fast, not_ready)
};

class services {
public:
    // `first`: forget what was counted for earlier processes of this service.
    void start(situation& now, const held_part& held, bool first, effects& out);
    // Tells the service to end, and returns the process to wait for; none if the service does not run.
    request_id stop(const situation& now, const held_part& held, effects& out);
    // The service is not part of the package any more.
    void forget(situation& now, const std::string& name);
    // cmhaltserv: `admin` is answered when the service is gone.
    void halt_for_script(held_part& held, std::uint64_t admin, effects& out);

    // True if the process was a service, or a ready or check command.
    bool process_ended(situation& now, const process_exited& exit, time_point at, effects& out);
    void tick(situation& now, time_point at, effects& out);
    // Runs the ready and check commands that are due.
    void ask(situation& now, time_point at, effects& out);
    // That entry of the log asks whether the maintenance can end. The same entry again changes nothing.
    void check_in_maintenance(const situation& now, log_index asked, effects& out);
    [[nodiscard]] bool awaits_maintenance_check() const;
    void stop_asking(effects& out);
    void stop_asking(const std::string& name, effects& out) { all_[name].watch.stop(out); }
    // The check of this service is new or changed, so it has to pass once before it counts.
    void doubt_check(const std::string& name, effects& out) { all_[name].watch.doubt_check(out); }
    void doubt_ready_command(const std::string& name, effects& out) { all_[name].watch.doubt_ready_command(out); }
    // An address or a script was taken out, and the commands that ask the services may still rely on it.
    void doubt_all(const situation& now, effects& out);
    // The service is added to a package that runs well without it. Its end fails nothing until it has stayed up once.
    void put_on_trial(const std::string& name) { all_[name].on_trial = true; }
    [[nodiscard]] bool is_check(request_id process) const;
    [[nodiscard]] bool is_on_trial(const std::string& name) const;
    [[nodiscard]] bool has_failed_trial(const std::string& name) const;
    // SG 4.5: a service that ended during a script of the start has failed when that script is over.
    void judge_early_ends(situation& now);
    [[nodiscard]] std::optional<service_failure> take_failure();
    // True once after the end of a service whose cause may be a resource that has died unnoticed.
    [[nodiscard]] bool take_suspicion() { return std::exchange(suspects_, false); }

    void renew_grace();
    void restarts_counted(const situation& now, const std::map<std::string, std::uint32_t>& counts);
    void reset_restarts(situation& now, const std::string& named);

    // After a daemon restart, in this order. adopt() is true if the process is one of the services.
    bool adopt(const situation& now, const living_process& process);
    void note_missing(const situation& now);
    void resume_asking(const situation& now, const cluster::state& known);
    void caught_up(situation& now, bool judged, time_point at, effects& out);

    [[nodiscard]] bool runs(const std::string& name) const;
    [[nodiscard]] bool has_ended_early(const std::string& name) const;
    // One has just ended because of a restart of something else. A new daemon would not know that reason.
    [[nodiscard]] bool are_unsettled(time_point at) const;
    [[nodiscard]] bool are_ready() const;
    [[nodiscard]] std::vector<living_process> living(const situation& now) const;
    [[nodiscard]] time_point deadline() const;

    MAINSTAY_FIELDS(all_, failures_, suspects_, checks_asked_by_, successor_due_)

private:
    struct service {
        request_id process;  // 0 = not running
        std::uint32_t restarts = 0;
        std::uint32_t free_restarts = 0;             // in a row, while a package that it needs restarts
        std::uint32_t graced = 0;                    // those of them that came when no restart was under way
        time_point tried_until = time_point::min();  // the end of the moment after its first start; never = not set yet
        time_point started = time_point::min();
        time_point adopted = never;     // by this daemon; its start is not known then
        time_point restart_at = never;  // a service that dies young waits before its restart
        duration back_off{0};
        std::string ended_early;             // how, while a script of the start was under way
        std::vector<std::uint64_t> halters;  // cmhaltserv: these are answered when it is gone
        bool unjudged = false;               // it has ended while the log was behind
        time_point steady_at = never;        // the warning that it dies again and again is taken back then
        bool never_ran = false;              // each of its starts has ended at once, because a file is missing
        bool on_trial = false;
        bool trial_failed = false;  // an alarm stands for it
        time_point trial_ends = never;
        std::string last_end;                          // how it has ended with no restart left
        time_point fails_at = never;                   // unless a restart of what it rests on is seen until then
        time_point recount_at = never;                 // the newest restarts may then turn out not to count
        std::uint32_t sure_restarts = 0;               // the count before them
        bool was_unsteady = false;                     // a former daemon has warned of that
        time_point excused_until = time_point::min();  // it may be a client of a service that a change has replaced
        maintenance_check before_leaving;
        service_watch watch;
        MAINSTAY_FIELDS(process, restarts, free_restarts, graced, tried_until, started, adopted, restart_at, back_off,
                        ended_early, halters, unjudged, steady_at, on_trial, trial_failed, trial_ends, last_end,
                        fails_at, recount_at, sure_restarts, was_unsteady, excused_until, before_leaving, watch,
                        never_ran)
    };

    static void note_whether_it_ran(const situation& now, service& own, const process_exited& exit, time_point at);
    [[nodiscard]] static bool has_healed(const service_config& config, const service& own, time_point at);
    void heal(situation& now, held_part& held, time_point at);
    void ended(situation& now, held_part& held, const process_exited& exit, time_point at, effects& out);
    void restart(situation& now, held_part& held, const std::string& how, time_point at, effects& out);
    [[nodiscard]] bool may_end_for_free(const situation& now, const service& own, time_point at) const;
    void restart_for_free(situation& now, const held_part& held, const std::string& how, time_point at, effects& out);
    void excuse_all(time_point at);
    void excuse_until_ready(time_point at);
    void plan_recount(service& own, time_point at);
    void recount(situation& now, held_part& held, time_point at);
    void judge_last_end(situation& now, const held_part& held, time_point at, effects& out);
    void ask_in_maintenance(situation& now, const held_part& held, time_point at, effects& out);
    void fail_trial(situation& now, const held_part& held, const std::string& how, time_point at);
    void time_trial(situation& now, const held_part& held, time_point at);
    void warn_of_restarts(situation& now, const held_part& held, const std::string& how);
    void act_on(situation& now, const held_part& held, service_watch::verdict verdict, time_point at, effects& out);
    void ended_in_maintenance(situation& now, const std::string& name, const std::string& how);
    void tell_watch(situation& now, const std::string& name);
    [[nodiscard]] duration time_to_end(const situation& now, const held_part& held);

    std::map<std::string, service> all_;  // by name
    std::vector<service_failure> failures_;
    bool suspects_ = false;
    log_index checks_asked_by_;
    time_point successor_due_ = time_point::min();  // of the service that was replaced last
};

// The settings of a service. A service that is no longer in the configuration gets the defaults.
[[nodiscard]] const service_config& settings_of(const situation& now, const held_part& held);

}  // namespace mainstay::node
