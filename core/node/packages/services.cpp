#include "node/packages/services.hpp"

#include <algorithm>
#include <cstring>

#include "base/mutation.hpp"
#include "cluster/service_warnings.hpp"
#include "model/serviceguard/translate.hpp"
#include "node/packages/exit_text.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::node {
namespace {

// A server that hangs does not end by SIGTERM. After a failure it gets no more than this time.
constexpr duration halt_after_failure_max{10'000'000};

// After so many restarts in a row the status gets a warning. It goes when the service has stayed up for this time.
constexpr std::uint32_t often = 5;
constexpr duration steady_after{30'000'000};

// Commands watch a new service for so long. If it ends that early, they must see its failure at once.
constexpr duration first_moment{2'000'000};

// A single program with plain arguments replaces the shell, so that its own exit is seen. The shell runs anything else,
// and the whole tree ends with it.
std::string for_shell(const std::string& command) {
    auto plain = [](unsigned char c) { return std::isalnum(c) != 0 || std::strchr("_/.,:+@%^-=${} \t", c) != nullptr; };
    bool simple =
        command.starts_with('/') && !command.contains('\0') && std::all_of(command.begin(), command.end(), plain);
    return simple ? "exec " + command : command;
}

bool is_service(const held_part& held) { return held.how() == run_as::process; }
bool by_script(const held_part& held) { return held.what.kind == part_kind::script_service; }

run_process process_of(const situation& now, const std::string& name, std::uint32_t restarts, const char* label,
                       const service_command& command, effects& out) {
    run_process run;
    run.request = out.new_request();
    run.package = now.config.name;
    run.label = label + name;
    run.argv = {"/bin/sh", "-c", for_shell(command.line)};
    run.user = command.user;
    run.environment = now.environment;
    // SG 4.5: the service can see that this is a restart.
    run.environment.emplace_back("service_restart", std::to_string(restarts));
    run.environment.emplace_back("SERVICE_RESTART_COUNT", std::to_string(restarts));
    run.environment.emplace_back("MAINSTAY_SERVICE", name);
    // Only the monitor of a toolkit needs them. Another service may run as a user who must not see them.
    if (command.user.empty() && command.line.starts_with(serviceguard::conf_directory))
        now.add_attributes(run.environment);
    run.log_file = now.config.script_log_file;
    return run;
}

bool loses_a_part(const situation& now) {
    return std::any_of(now.parts.begin(), now.parts.end(), [](const held_part& held) {
        return !held.wanted && (is_script(held.what.kind) || held.what.kind == part_kind::service);
    });
}

bool is_replaced(const situation& now, const held_part& held) {
    return is_service(held) && held.leaving && now.has_successor(held.what);
}

service_watch::terms terms_of(const situation& now, const held_part& held) {
    return {.probes = settings_of(now, held).probes,
            .ready_within = now.config.run_script_timeout,
            .starting = now.phase == runner_phase::starting,
            .judged = !now.maintained && !now.hurried && !now.failed,
            .awaits_repair = now.awaits_repair()};
}

// A killed server may have lost data, so the history warns. With service_halt_timeout 0 the kill is wanted.
void tell_of_kill(situation& now, const held_part& held, const process_exited& exit, effects& out) {
    constexpr int by_sigkill = -9;
    if (exit.code != by_sigkill || exit.timed_out || held.halt_timeout.count() == 0) return;
    const auto text = name_of(held.what) + " has ended by SIGKILL, and may not have saved its data";
    now.log_step(text, out);
    now.tell("service_killed",
             text + ". It gets service_halt_timeout to end, or less after a failure or without a quorum");
}

bool may_rest_on_a_restart(const situation& now) {
    return now.runs() && (now.rests_on_restarts || may_restart_a_resource(now.config));
}

}  // namespace

const service_config& settings_of(const situation& now, const held_part& held) {
    static const service_config defaults;
    for (const auto& service : now.config.services)
        if (service.name == held.what.name) return service;
    return defaults;
}

// ---- start and end -------------------------------------------------------------------------------

void services::start(situation& now, const held_part& held, bool first, effects& out) {
    const auto& name = held.what.name;
    auto& own = all_[name];
    if (first) {
        own.restarts = 0;
        own.started = time_point::min();
        own.tried_until = own.recount_at = never;
        own.back_off = duration{0};
        own.ended_early.clear();
    }
    auto command = by_script(held) ? service_command{held.command, {}} : command_of(held.what);
    auto run = process_of(now, name, own.restarts, "service:", command, out);
    run.service = true;
    // pg_ctlcluster would hand its server to systemd, and no halt would end it there.
    run.environment.emplace_back("_SYSTEMCTL_SKIP_REDIRECT", "1");
    own.process = run.request;
    own.restart_at = own.fails_at = never;
    // The commands of its successor may not fit a service that waits for its halt.
    static const service_probes none;
    own.watch.begin(held.wanted ? terms_of(now, held) : service_watch::terms{none, std::nullopt});
    if (!held.wanted) own.watch.doubt_check(out);
    now.log_step("service " + name + ": started" +
                     (own.restarts > 0 ? ", restart " + std::to_string(own.restarts) : std::string()),
                 out);
    out.add(std::move(run));
}

duration services::time_to_end(const situation& now, const held_part& held) {
    if (mutated(mutation::no_time_to_end)) return duration{0};
    bool has_failed = now.hurried || !all_[held.what.name].watch.failure().empty();
    return has_failed ? std::min(held.halt_timeout, halt_after_failure_max) : held.halt_timeout;
}

request_id services::stop(const situation& now, const held_part& held, effects& out) {
    auto& own = all_[held.what.name];
    own.restart_at = never;
    if (own.process) out.add(kill_process{own.process, time_to_end(now, held)});
    return own.process;
}

void services::forget(situation& now, const std::string& name) {
    all_[name].watch.take_back_warning("is halted");
    tell_watch(now, name);
    if (has_failed_trial(name) || all_[name].steady_at != never)
        now.tell("step_over", "service " + name + " was removed", "service " + name);
    all_.erase(name);
}

void services::halt_for_script(held_part& held, std::uint64_t admin, effects& out) {
    auto& own = all_[held.what.name];
    own.restart_at = own.fails_at = never;
    own.ended_early.clear();
    if (!own.process) {
        held.command.clear();
        return out.add(admin_done{admin, admin_result::done, name_of(held.what) + " does not run"});
    }
    own.halters.push_back(admin);
    if (own.halters.size() == 1) out.add(kill_process{own.process, held.halt_timeout});
}

bool services::process_ended(situation& now, const process_exited& exit, time_point at, effects& out) {
    for (auto& held : now.parts) {
        if (!is_service(held)) continue;
        auto& own = all_[held.what.name];
        if (own.process == exit.request) return ended(now, held, exit, at, out), true;
        if (own.before_leaving.command() == exit.request)
            return own.before_leaving.command_ended(now, settings_of(now, held), exit, at), true;
        if (own.watch.command() != exit.request) continue;
        auto terms = terms_of(now, held);
        terms.part_goes = loses_a_part(now);
        act_on(now, held, own.watch.command_ended(exit, terms, at), at, out);
        ask(now, at, out);
        return true;
    }
    return false;
}

// Fail fast is for a service that has run. A reset brings no missing file back, and takes other packages down.
void services::note_whether_it_ran(const situation& now, service& own, const process_exited& exit, time_point at) {
    const bool is_first = own.started == time_point::min();
    // A shell or an interpreter that misses a file exits with other codes.
    const bool lacks = is_missing_program(exit) || now.unfit;
    own.never_ran = lacks && (is_first ? at < own.tried_until && own.adopted == never
                                       : own.never_ran && at < own.started + first_moment);
}

// A new daemon does not know when the service has started, so it counts the time from its own start.
bool services::has_healed(const service_config& config, const service& own, time_point at) {
    const auto since = own.started != time_point::min() ? own.started : own.adopted;
    return config.restart_heal && at - *config.restart_heal >= since && own.watch.was_ready();
}

// The log is told, because the status and the next daemon take the count from there.
void services::heal(situation& now, held_part& held, time_point at) {
    auto& own = all_[held.what.name];
    if (own.restarts == 0 || !own.process || now.behind || !now.runs() || held.leaving) return;
    if (!has_healed(settings_of(now, held), own, at)) return;
    own.restarts = held.restarts = 0;
    now.news.push_back({.detail = "not again within service_restart_heal_time", .service = held.what.name});
}

void services::ended(situation& now, held_part& held, const process_exited& exit, time_point at, effects& out) {
    const auto& name = held.what.name;
    const auto& config = settings_of(now, held);
    auto& own = all_[name];
    own.process = request_id{};
    own.trial_ends = never;
    own.watch.stop(out);
    note_whether_it_ran(now, own, exit, at);
    // Nothing starts beside what is not gone. The halt looks for those processes again, and fails if they are there.
    if (exit.timed_out && !now.maintained && !now.is_ending() && now.phase != runner_phase::over) {
        constexpr const char* survives = "has ended, but not all of its processes: they survive SIGKILL";
        for (auto admin : std::exchange(own.halters, {}))
            out.add(admin_done{admin, admin_result::failed, "service " + name + ' ' + survives});
        return failures_.push_back({name, survives, config.fail_fast});
    }
    if (!own.halters.empty() || now.is_ending() || held.leaving) tell_of_kill(now, held, exit, out);
    if (!own.halters.empty()) {
        held.command.clear();
        for (auto admin : std::exchange(own.halters, {}))
            out.add(admin_done{admin, admin_result::done, "service " + name + " is halted"});
        return;
    }
    if (is_replaced(now, held)) excuse_all(at);
    if (now.is_ending() || now.phase == runner_phase::over || held.leaving) return;
    // The rest of the log may say that this generation is over, or that the service was taken out.
    own.unjudged = now.behind;
    if (now.behind) return;
    // SG 4.6: any exit is a failure, even 0.
    auto how = how_it_ended(exit);
    if (exit.code == 0 && !exit.timed_out && !by_script(held))
        how += ": a service has to stay in the foreground, its end is a failure";
    if (!own.watch.failure().empty()) how = own.watch.failure();
    now.log_step("service " + name + ": " + how, out);
    if (own.on_trial) fail_trial(now, held, how, at);
    if (now.maintained) return own.on_trial ? void() : ended_in_maintenance(now, name, how);
    if (may_end_for_free(now, own, at)) return restart_for_free(now, held, how, at, out);
    if (has_healed(config, own, at)) own.restarts = 0;
    auto limit = by_script(held) ? held.restart_max : config.restart_max;
    if (limit && own.restarts < *limit && may_rest_on_a_restart(now)) plan_recount(own, at);
    // A change may wait for hours before it halts a service that it replaces or removes. That service is restarted
    // meanwhile, because a failover would take the unfinished change along, and fail on each node.
    if (!held.wanted || !limit || own.restarts < *limit) return restart(now, held, how, at, out);
    if (own.on_trial) return;
    if (now.phase == runner_phase::starting && by_script(held)) {
        own.ended_early = how;
    } else if (may_rest_on_a_restart(now) && !config.fail_fast && at >= own.tried_until) {
        own.last_end = how;
        own.fails_at = at + time_to_look;
        suspects_ = true;
    } else {
        failures_.push_back({name, how, config.fail_fast && !own.never_ran});
    }
}

// systemd may restart a worker twice a minute for ever. That must not keep a broken service from failing.
bool services::may_end_for_free(const situation& now, const service& own, time_point at) const {
    constexpr std::uint32_t graced_max = 60;
    if (now.awaits_repair()) return true;
    auto is_going = [&](const auto& held) { return is_replaced(now, held) && runs(held.what.name); };
    if (at < own.excused_until || std::any_of(now.parts.begin(), now.parts.end(), is_going)) return true;
    if (own.graced >= graced_max && at < own.started + steady_after) return false;
    // A check that has failed often enough after the restart of its own resource says that the restart has not helped.
    return at < now.unsteady_until || (at < now.own_repair_grace && own.watch.failure().empty());
}

// The service is restarted at once. Whether that has used up one of its restarts is known a moment later.
void services::plan_recount(service& own, time_point at) {
    if (own.recount_at != never || !own.watch.failure().empty()) return;
    own.recount_at = at + time_to_look;
    own.sure_restarts = own.restarts;
    suspects_ = true;
}

void services::recount(situation& now, held_part& held, time_point at) {
    auto& own = all_[held.what.name];
    own.recount_at = never;
    if (!now.runs() || now.failed || own.restarts <= own.sure_restarts || !may_end_for_free(now, own, at)) return;
    own.restarts = own.sure_restarts;
    if (by_script(held)) held.restarts = own.restarts;
    now.news.push_back({.service = held.what.name, .restarts = own.restarts});
}

// The other services may be clients of one that is replaced.
void services::excuse_all(time_point at) {
    for (auto& [name, own] : all_) own.excused_until = at + restart_grace;
    successor_due_ = at + cluster::longest_pause;
}

// Their grace time begins when its successor is ready.
void services::excuse_until_ready(time_point at) {
    for (const auto& [awaited, item] : all_) {
        if (at >= successor_due_ || !item.watch.is_awaited() || item.on_trial || item.started != time_point::min())
            continue;
        for (auto& [name, own] : all_)
            if (name != awaited) own.excused_until = at + restart_grace;
    }
}

void services::renew_grace() {
    for (auto& [name, own] : all_) own.graced = 0;
}

void services::judge_last_end(situation& now, const held_part& held, time_point at, effects& out) {
    auto& own = all_[held.what.name];
    own.fails_at = never;
    if (!now.runs() || now.failed || held.leaving) return;
    if (now.maintained) return ended_in_maintenance(now, held.what.name, own.last_end);
    if (may_end_for_free(now, own, at) || !held.wanted) return restart_for_free(now, held, own.last_end, at, out);
    failures_.push_back({held.what.name, own.last_end});
}

void services::restart_for_free(situation& now, const held_part& held, const std::string& how, time_point at,
                                effects& out) {
    constexpr duration again{1'000'000};
    auto& own = all_[held.what.name];
    now.log_step(
        "service " + held.what.name + " is started again, which does not count: what the package needs restarts", out);
    own.restart_at = at + again;
    own.free_restarts = at < own.started + steady_after ? own.free_restarts + 1 : 1;
    // Only the first end in a row is told, because the service may end once a second for minutes.
    if (own.free_restarts == 1) now.tell("restart_not_counted", name_of(held.what) + ' ' + how);
    own.graced = at < own.started + steady_after ? own.graced + (now.awaits_repair() ? 0 : 1) : 0;
    if (own.free_restarts >= often) warn_of_restarts(now, held, how);
}

// Serviceguard restarts at once. So do we, except for a service that dies young again and again: it would fill the log
// and keep the machine busy.
void services::restart(situation& now, held_part& held, const std::string& how, time_point at, effects& out) {
    constexpr duration young{1'000'000};
    constexpr duration shortest_wait{100'000};
    constexpr duration longest_wait{5'000'000};
    auto& own = all_[held.what.name];
    ++own.restarts;
    own.free_restarts = 0;
    if (by_script(held)) held.restarts = own.restarts;
    now.news.push_back({.detail = how, .service = held.what.name, .restarts = own.restarts});
    bool died_young = own.started != time_point::min() && at - own.started < young;
    if (!died_young || own.restarts <= 1) {
        own.back_off = duration{0};
        own.started = at;
        return start(now, held, false, out);
    }
    own.back_off = std::clamp(own.back_off * 2, shortest_wait, longest_wait);
    own.restart_at = at + own.back_off;
    if (own.restarts >= often) warn_of_restarts(now, held, how);
}

// The cause is most likely a typo. A failover would take it along, and end the package on one node after the other.
void services::fail_trial(situation& now, const held_part& held, const std::string& how, time_point at) {
    constexpr duration again{10'000'000};
    auto& own = all_[held.what.name];
    auto name = name_of(held.what);
    own.restart_at = at + again;
    own.steady_at = never;
    if (!std::exchange(own.trial_failed, true))
        now.tell("service_not_started",
                 name + ' ' + how + "; the package runs on without it, and its next start would fail", name);
}

void services::time_trial(situation& now, const held_part& held, time_point at) {
    auto& own = all_[held.what.name];
    if (now.behind || !own.on_trial || !own.process || !own.watch.was_ready()) return;
    own.trial_ends = std::min(own.trial_ends, at + policy::service_trial);
    if (at < own.trial_ends) return;
    own.on_trial = false;
    own.trial_ends = never;
    if (std::exchange(own.trial_failed, false))
        now.tell("step_over", name_of(held.what) + " stays up", name_of(held.what));
}

// The package is shown as running while nobody is served, so the status gets a warning.
void services::warn_of_restarts(situation& now, const held_part& held, const std::string& how) {
    auto& own = all_[held.what.name];
    auto name = name_of(held.what);
    if (own.trial_failed) return;  // that alarm says more
    if (own.steady_at == never)
        now.tell("service_unsteady", name + " ends again and again, soon after each start: " + how, name);
    own.steady_at = own.restart_at + steady_after;
}

void services::ended_in_maintenance(situation& now, const std::string& name, const std::string& how) {
    all_[name].watch.take_back_warning("has ended");
    now.news.push_back({.detail = how, .service = name, .ignored = true});
}

void services::judge_early_ends(situation& now) {
    for (const auto& held : now.parts) {
        if (!by_script(held) || !has_ended_early(held.what.name)) continue;
        auto how = std::exchange(all_[held.what.name].ended_early, {});
        const bool resets = settings_of(now, held).fail_fast && !all_[held.what.name].never_ran;
        if (!now.maintained) return failures_.push_back({held.what.name, how, resets});
        ended_in_maintenance(now, held.what.name, how);
    }
}

std::optional<service_failure> services::take_failure() {
    if (failures_.empty()) return std::nullopt;
    auto first = std::move(failures_.front());
    failures_.erase(failures_.begin());
    return first;
}

void services::tick(situation& now, time_point at, effects& out) {
    excuse_until_ready(at);
    for (auto& held : now.parts) {
        if (!is_service(held)) continue;
        auto& own = all_[held.what.name];
        own.tried_until = std::min(own.tried_until, at + first_moment);
        if (at >= own.steady_at) {
            own.steady_at = never;
            now.tell("step_over", name_of(held.what) + " stays up", name_of(held.what));
        }
        if (at >= own.recount_at) recount(now, held, at);
        heal(now, held, at);
        if (at >= own.fails_at) judge_last_end(now, held, at, out);
        if (own.restart_at > at) continue;
        own.restart_at = never;
        own.started = at;
        if (now.is_ending() || now.phase == runner_phase::over || held.leaving) continue;
        // A service on trial has never been up, so its end must not keep the package in maintenance.
        now.maintained && !own.on_trial ? ended_in_maintenance(now, held.what.name, "was about to be restarted")
                                        : start(now, held, false, out);
    }
    for (const auto& held : now.parts)
        if (is_service(held)) time_trial(now, held, at);
}

// ---- does it answer? -----------------------------------------------------------------------------

void services::ask(situation& now, time_point at, effects& out) {
    if (now.behind || now.is_ending() || now.phase == runner_phase::over) return;
    for (const auto& held : now.parts)
        if (is_service(held) && failures_.empty())
            act_on(now, held, all_[held.what.name].watch.tick(terms_of(now, held), at, out), at, out);
    for (const auto& held : now.parts)
        if (is_service(held)) ask_in_maintenance(now, held, at, out);
}

void services::check_in_maintenance(const situation& now, log_index asked, effects& out) {
    if (now.behind || !now.runs() || std::exchange(checks_asked_by_, asked) == asked) return;
    // A check that has never passed ends nothing. It could not be corrected in maintenance either.
    for (const auto& each : now.config.services)
        if (!each.probes.check_command.empty() && runs(each.name) && !all_[each.name].watch.is_unproven())
            all_[each.name].before_leaving.ask_anew(out);
}

bool services::awaits_maintenance_check() const {
    return std::any_of(all_.begin(), all_.end(),
                       [](const auto& item) { return item.second.before_leaving.is_awaited(); });
}

void services::ask_in_maintenance(situation& now, const held_part& held, time_point at, effects& out) {
    auto& own = all_[held.what.name];
    if (!now.maintained) {
        own.before_leaving.stop(out);
        own.before_leaving.take_back_warning(now, held.what.name);
    }
    if (at < own.before_leaving.deadline()) return;
    const auto& config = settings_of(now, held);
    if (own.before_leaving.command()) return own.before_leaving.command_hangs(now, config.name);
    auto run = process_of(now, config.name, own.restarts, "check:", {config.probes.check_command, config.user}, out);
    run.timeout = config.probes.timeout;
    own.before_leaving.command_runs(run.request, at + config.probes.timeout);
    out.add(std::move(run));
}

void services::act_on(situation& now, const held_part& held, service_watch::verdict verdict, time_point at,
                      effects& out) {
    using kind = service_watch::verdict;
    const auto& name = held.what.name;
    const auto& config = settings_of(now, held);
    auto& own = all_[name];
    if (verdict == kind::run_command) {
        auto run = own.watch.runs_ready_command()
                       ? process_of(now, name, own.restarts, "ready:", {config.probes.ready_command, config.user}, out)
                       : process_of(now, name, own.restarts, "check:", {config.probes.check_command, config.user}, out);
        run.timeout = config.probes.timeout;
        own.watch.command_runs(run.request, terms_of(now, held), at);
        out.add(std::move(run));
    } else if (verdict == kind::does_not_end) {
        failures_.push_back({name, own.watch.failure() + "; SIGKILL does not end it", config.fail_fast});
    } else if (verdict != kind::nothing && now.phase == runner_phase::starting) {
        auto how = verdict == kind::late ? cluster::report::start_timeout : cluster::report::start_exit_2;
        failures_.push_back({name, own.watch.failure(), false, how});
    } else if (verdict != kind::nothing) {
        // Its end is then taken like any other end of the service.
        auto grace = time_to_end(now, held);
        own.watch.service_ends(at + grace, out);
        out.add(kill_process{own.process, grace});
    }
    tell_watch(now, name);
}

void services::doubt_all(const situation& now, effects& out) {
    for (const auto& held : now.parts) {
        if (!is_service(held)) continue;
        doubt_check(held.what.name, out);
        if (!settings_of(now, held).probes.ready_command.empty()) doubt_ready_command(held.what.name, out);
    }
}

void services::tell_watch(situation& now, const std::string& name) {
    if (auto word = all_[name].watch.take_word())
        now.tell(word->event, "service " + name + " " + word->text, cluster::answers_part(name));
}

void services::stop_asking(effects& out) {
    for (auto& [name, own] : all_) {
        own.watch.stop(out);
        own.before_leaving.stop(out);
    }
}

// A service that has ended in maintenance is not started again, so nobody waits for it.
bool services::are_ready() const {
    return std::none_of(all_.begin(), all_.end(), [](const auto& item) {
        const auto& own = item.second;
        return own.watch.is_awaited() || (!own.watch.was_ready() && own.restart_at != never);
    });
}

// ---- counts of restarts --------------------------------------------------------------------------

void services::restarts_counted(const situation& now, const std::map<std::string, std::uint32_t>& counts) {
    for (const auto& held : now.parts) {
        auto found = counts.find(held.what.name);
        if (held.what.kind != part_kind::service || found == counts.end()) continue;
        auto& restarts = all_[held.what.name].restarts;
        restarts = std::max(restarts, found->second);
    }
}

void services::reset_restarts(situation& now, const std::string& named) {
    for (auto& held : now.parts) {
        if (!is_service(held) || (!named.empty() && held.what.name != named)) continue;
        auto& own = all_[held.what.name];
        own.restarts = held.restarts = 0;
        own.back_off = duration{0};
        if (std::exchange(own.steady_at, never) != never)
            now.tell("step_over", name_of(held.what) + " is counted anew", name_of(held.what));
    }
}

// ---- after a daemon restart ----------------------------------------------------------------------

bool services::adopt(const situation& now, const living_process& process) {
    for (const auto& held : now.parts) {
        if (!is_service(held) || process.label != "service:" + held.what.name) continue;
        all_[held.what.name].process = process.request;
        return true;
    }
    return false;
}

void services::note_missing(const situation& now) {
    for (const auto& held : now.parts) {
        if (!is_service(held)) continue;
        auto& own = all_[held.what.name];
        if (by_script(held)) own.restarts = held.restarts;
        own.unjudged = !own.process && !held.leaving && !(by_script(held) && held.command.empty());
    }
}

void services::resume_asking(const situation& now, const cluster::state& known) {
    auto failed = cluster::parts_warned_of(known, now.config.name, "service_not_started");
    for (auto& [name, own] : all_)
        if (std::count(failed.begin(), failed.end(), "service " + name) > 0) own.on_trial = own.trial_failed = true;
    auto unsteady = cluster::parts_warned_of(known, now.config.name, "service_unsteady");
    for (auto& [name, own] : all_)
        own.was_unsteady = std::count(unsteady.begin(), unsteady.end(), "service " + name) > 0;
    for (const auto& held : now.parts)
        if (is_service(held))
            all_[held.what.name].watch.resume(terms_of(now, held),
                                              cluster::service_warning(known, now.config.name, held.what.name));
}

void services::caught_up(situation& now, bool judged, time_point at, effects& out) {
    for (const auto& held : now.parts)
        if (is_replaced(now, held)) excuse_all(at);
    for (auto& held : now.parts) {
        if (!is_service(held)) continue;
        auto& own = all_[held.what.name];
        if (own.process) own.adopted = std::min(own.adopted, at);
        if (std::exchange(own.was_unsteady, false)) own.steady_at = at + steady_after;
        if (!own.process || held.leaving) own.watch.stop(out);
        if (!std::exchange(own.unjudged, false) || !judged || !failures_.empty()) continue;
        // A change halts an unwanted service before this time. But the change may have to wait, or be taken back.
        constexpr duration time_for_change{1'000'000};
        // Its server may have restarted meanwhile, and nobody has seen that either.
        if (may_rest_on_a_restart(now) && !settings_of(now, held).fail_fast)
            own.excused_until = std::max(own.excused_until, at + duration{1});
        if (held.wanted)
            ended(now, held, {.code = unseen_end}, at, out);
        else
            own.restart_at = at + time_for_change;
    }
}

// ---- reading -------------------------------------------------------------------------------------

bool services::runs(const std::string& name) const {
    auto found = all_.find(name);
    return found != all_.end() && found->second.process;
}

bool services::are_unsettled(time_point at) const {
    constexpr duration settled_after{2'000'000};
    constexpr std::uint32_t awaited_max = 30;  // an upgrade does not wait for ever
    return std::any_of(all_.begin(), all_.end(), [&](const auto& item) {
        const auto& own = item.second;
        bool is_young = own.restart_at != never || at < own.started + settled_after;
        return own.fails_at != never || own.recount_at != never ||
               (is_young && own.free_restarts > 0 && own.free_restarts < awaited_max);
    });
}

bool services::is_check(request_id process) const {
    return std::any_of(all_.begin(), all_.end(), [process](const auto& each) {
        return each.second.watch.command() == process && !each.second.watch.runs_ready_command();
    });
}

bool services::is_on_trial(const std::string& name) const {
    auto found = all_.find(name);
    return found != all_.end() && found->second.on_trial;
}

bool services::has_failed_trial(const std::string& name) const {
    auto found = all_.find(name);
    return found != all_.end() && found->second.trial_failed;
}

bool services::has_ended_early(const std::string& name) const {
    auto found = all_.find(name);
    return found != all_.end() && !found->second.ended_early.empty();
}

std::vector<living_process> services::living(const situation& now) const {
    std::vector<living_process> list;
    for (const auto& [name, own] : all_)
        if (own.process) list.push_back({own.process, now.config.name, "service:" + name});
    return list;
}

time_point services::deadline() const {
    auto due = never;
    for (const auto& [name, own] : all_)
        due = std::min({due, own.restart_at, own.steady_at, own.trial_ends, own.fails_at, own.recount_at,
                        own.watch.deadline(), own.before_leaving.deadline()});
    return due;
}

}  // namespace mainstay::node
