#include "node/packages/runner.hpp"

#include <algorithm>
#include <limits>

#include "cluster/service_warnings.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/syntax/changes.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::node {

using cluster::report;

namespace {

// The wait for generic resources is timed like a step, but it has no request.
constexpr request_id wait_for_resources{std::numeric_limits<decltype(request_id::value)>::max()};

bool awaits_resources(const situation& now) {
    const auto* awaited = now.parts.find(part_kind::awaited, {});
    return now.phase == runner_phase::starting && awaited != nullptr && awaited->stage == part_stage::begun;
}

// Returns the services that a change adds, unless it takes one away: then the new ones may stand in its place.
std::vector<part> services_only_added(const package_config& from, const package_config& to) {
    auto is_other = [](const part& item) { return item.kind != part_kind::service; };
    auto going = parts_only_in(from, to);
    if (!std::all_of(going.begin(), going.end(), is_other)) return {};
    auto coming = parts_only_in(to, from);
    std::erase_if(coming, is_other);
    return coming;
}

// Returns a wanted service that a change has not started yet, and that no former command stands in for. Or empty.
std::string service_that_waits(const situation& now) {
    for (const auto& wanted : now.parts.wanted()) {
        const auto* held = wanted.kind == part_kind::service ? now.parts.find(wanted.kind, wanted.name) : nullptr;
        if (wanted.kind == part_kind::service && (held == nullptr || held->leaving)) return name_of(wanted);
    }
    return {};
}

// Returns a script or a disk that a change has added, and that has neither started nor failed yet. Or empty.
std::string untried_part(const situation& now, const stuck_parts& stuck) {
    for (const auto& wanted : now.parts.wanted()) {
        const auto kind = wanted.kind;
        if (!is_script(kind) && kind != part_kind::file_system && kind != part_kind::volume_group) continue;
        const auto* held = now.parts.find(kind, wanted.name);
        if ((held == nullptr || held->stage != part_stage::up) && !stuck.contains(name_of(wanted)))
            return name_of(wanted);
    }
    return {};
}

}  // namespace

runner::runner(package_config config, mainstay::generation generation, std::string own_node, string_pairs environment) {
    now_.config = std::move(config);
    now_.generation = generation;
    now_.own_node = std::move(own_node);
    now_.environment = std::move(environment);
    take_only({});
}

void runner::take_only(std::vector<part_kind> kinds) {
    only_ = std::move(kinds);
    now_.parts.want(now_.config, only_);
    now_.parts.hold_wanted(now_.config);
}

void runner::probe_before_start(const std::string& address) {
    for (auto& held : now_.parts)
        if (address_of(now_.config, held.what) == address) held.check_first = true;
}

// ---- the loop ------------------------------------------------------------------------------------

// Called after every wish, every answer and every write.
void runner::go_on(effects& out) {
    if (out.resets_node()) return;  // a reset takes a moment, and no step may begin in it
    while (may_go_on(out)) {
        auto next = halt_stopped_ ? std::nullopt : next_step(now_, under_way_, stuck_);
        if (!next) return under_way_.empty() ? arrived(out) : void();
        if (!may_begin(*next) || !put_on_record(*next, out)) return;  // an answer or the disk leads back here
        begin(*next, out);
    }
}

bool runner::may_go_on(effects& out) {
    if (now_.phase == runner_phase::starting && under_way_.empty() && !now_.halt_asked && !start_failure_) {
        services_.judge_early_ends(now_);
        judge_services(out);
    }
    if (now_.phase == runner_phase::over || resets_node_ || clearing_ || !orphans_.empty()) return false;
    if (now_.phase == runner_phase::starting && (now_.halt_asked || start_failure_)) {
        // What is under way ends first: a halt has broken it off, or it has its time limit.
        if (!under_way_.empty()) return false;
        if (now_.halt_asked) start_failure_.reset(), failure_detail_.clear();
        now_.phase = now_.halt_asked ? runner_phase::halting : runner_phase::undoing;
    }
    if (now_.is_ending()) return !halt_is_held_;
    if (now_.phase == runner_phase::starting && now_.hurried) return false;  // a service has died; a halt will come
    return !now_.behind && record_ == record_stage::stored;
}

bool runner::may_begin(const step& next) const {
    if (!goes_beside(now_, next, under_way_)) return false;
    if (now_.is_ending()) return !scripts_.is_busy() || starts_before(part_kind::script_service, next.what.kind);
    if (is_stuck(stuck_, next.what)) return false;
    if (now_.phase == runner_phase::starting)
        return next.what.kind == part_kind::service || repairs() || services_.are_ready();
    return !now_.failed || next.to == verb::stop;
}

// A restarted daemon must know each part that may be active. A start records all parts at once; a change records each
// one before it begins. Returns false if the step must wait for the disk.
bool runner::put_on_record(const step& next, effects& out) {
    if (now_.phase != runner_phase::running) return true;
    const auto& kind = about(next.what.kind);
    if (kind.how == run_as::process && next.to == verb::stop) {
        // Its end must not be taken for a failure.
        for (auto& held : now_.parts) {
            if (held.what.kind != kind.kind || held.wanted || held.leaving || !services_.runs(held.what.name)) continue;
            held.leaving = true;
            services_.stop_asking(held.what.name, out);
            record_ = record_stage::wanted;
            if (now_.has_successor(held.what)) now_.tell("service_replaced", name_of(held.what));
        }
    } else if (kind.how == run_as::script && next.to == verb::stop) {
        // It may be put back during its stop. The next daemon must not take it for started then.
        auto& held = *now_.parts.find(next.what.kind, next.what.name);
        if (held.confirmed && !std::exchange(held.leaving, true)) record_ = record_stage::wanted;
    } else if (now_.parts.find(next.what.kind, next.what.name) == nullptr) {
        // The guard knows a new service, so it needs no record. Scripts are recorded one at a time, because a restarted
        // daemon stops each recorded script.
        for (const auto& wanted : now_.parts.wanted()) {
            const auto& other = about(wanted.kind);
            bool together = kind.how == run_as::plugin && other.how == kind.how && other.changes == kind.changes;
            if ((wanted != next.what && !together) || now_.parts.find(wanted.kind, wanted.name) != nullptr) continue;
            auto& held = now_.parts.add(wanted, now_.config);
            held.confirmed = kind.how == run_as::process;
            held.check_first = wanted.kind == part_kind::address;  // SG 6.1
            // Its server may still run, and the next node would start another. So a halt needs a stop that succeeds.
            if (not_stopped_.erase(name_of(wanted)) == 0) continue;
            held.confirmed = held.was_stuck = true;
            held.stage = part_stage::begun;
        }
        if (kind.how != run_as::process) record_ = record_stage::wanted;
    }
    return record_ == record_stage::stored;
}

void runner::begin(step next, effects& out) {
    auto& held = *now_.parts.find(next.what.kind, next.what.name);
    bool start = next.to == verb::start;
    bool is_here = held.stage != part_stage::idle;
    next.online = now_.phase == runner_phase::running || (held.restarting && !now_.is_ending());
    if (start) {
        held.stage = part_stage::begun;
        held.started_with = now_.variables_to_keep(held.what);
    }
    if (held.how() == run_as::process) {
        if (!start) return begin_service_stops(next.what.kind, out);
        if (next.online) services_.doubt_check(next.what.name, out);  // its check has never been seen to pass
        if (next.online && !replaced_) services_.put_on_trial(next.what.name);
        services_.start(now_, held, true, out);
    } else if (held.how() == run_as::nothing) {
        if (start) return;  // lacks() ends the wait
    } else if (next.to == verb::stop && !is_here) {
        // It was only on record.
    } else if (next.to == verb::end_rest) {
        next.request = out.new_request();
        out.add(clear_package{next.request, now_.config.name, name_of(next.what)});
    } else if (held.how() == run_as::script) {
        if (needed_ && next.online && !held.wanted && now_.has_successor(held.what))
            now_.tell("service_replaced", name_of(held.what));
        if (!now_.path_of(next.what, start).empty()) next.request = now_.run_script(held, start, out);
    } else {
        next.request = now_.call(held,
                                 start                    ? "start"
                                 : next.to == verb::stop  ? "stop"
                                 : next.to == verb::check ? "prepare"
                                                          : "status",
                                 out);
    }
    under_way_.push_back(next);
    if (!next.request) step_ended(next.request, {}, out);
}

// Services end together, so that the halt takes one service_halt_timeout and not their sum.
void runner::begin_service_stops(part_kind kind, effects& out) {
    bool online = now_.phase == runner_phase::running;
    std::vector<step> stops;
    for (const auto& held : now_.parts) {
        bool goes = online ? !held.wanted || held.leaving : held.stage != part_stage::idle;
        bool told = std::any_of(under_way_.begin(), under_way_.end(),
                                [&held](const step& each) { return each.what == held.what; });
        if (held.what.kind == kind && goes && !told)
            stops.push_back({verb::stop, held.what, services_.stop(now_, held, out), online});
    }
    for (const auto& stop : stops) {
        under_way_.push_back(stop);
        if (!stop.request) step_ended(stop.request, {}, out);
    }
}

// No step is left: the package is started, changed, undone or halted.
void runner::arrived(effects& out) {
    if (now_.phase == runner_phase::starting) {
        const auto* awaited = now_.parts.find(part_kind::awaited, {});
        if (!services_.are_ready() || (awaited != nullptr && awaited->stage != part_stage::up)) return;
        now_.phase = runner_phase::running;
        health_.start_is_over();
        now_.log_frame("package start completed", out);
        now_.news.push_back({.report = report::running});
        go_on(out);  // the configuration may have changed meanwhile
    } else if (now_.phase == runner_phase::running) {
        replaced_.reset();
        std::string text;
        for (const auto& item : std::exchange(changed_, {})) text += (text.empty() ? "" : ", ") + item;
        if (!text.empty()) now_.tell("package_changed", std::move(text));
    } else if (scripts_.is_busy()) {
        return;
    } else if (halt_failure_ && halt_failure_ != report::halt_exit_2) {
        tell_end(out);  // the package stays as it is, for the administrator to look into
    } else {
        // A script may say that all is down while what it started lives on. No other node may run it before that is
        // gone.
        clearing_ = out.new_request();
        out.add(clear_package{clearing_, now_.config.name});
    }
}

const step* runner::under_way(request_id request) const {
    auto found = std::find_if(under_way_.begin(), under_way_.end(),
                              [request](const step& each) { return each.request == request; });
    return found == under_way_.end() ? nullptr : &*found;
}

// The start has come as far as the services, and no further.
bool runner::awaits_services() const {
    auto has_begun = [this](part_kind kind) {
        return std::any_of(now_.parts.begin(), now_.parts.end(), [kind](const auto& held) {
            return held.what.kind == kind && held.stage != part_stage::idle;
        });
    };
    return now_.phase == runner_phase::starting && has_begun(part_kind::service) && !has_begun(part_kind::awaited);
}

bool runner::repairs() const {
    return std::any_of(now_.parts.begin(), now_.parts.end(), [](const auto& held) { return held.restarting; });
}

void runner::note_repair(time_point at) {
    if (std::exchange(now_.own_repair, seen_repair()) == repair::under_way) now_.own_repair_grace = at + restart_grace;
}

void runner::needed_repairs(repair how_far, time_point at) {
    if (std::max(std::exchange(now_.needed_repair, how_far), how_far) == repair::under_way)
        now_.unsteady_until = at + restart_grace;
}

void runner::needed_restarts(time_point at) {
    now_.unsteady_until = at + restart_grace;
    services_.renew_grace();
}

// The pause may last for ever. That must not keep a package that is broken by itself from its failover.
void runner::needed_pauses(bool pauses, time_point at) {
    if (pauses) pause_ends_ = std::min(pause_ends_, at + cluster::longest_pause);
    const bool is_excused = pause_ends_ != never && at < pause_ends_;
    if (is_excused) needed_restarts(at);
    if (is_excused && pauses) now_.unsteady_until = pause_ends_;
    if (!pauses) pause_ends_ = never;
}

std::optional<log_index> runner::finished_check() {
    return services_.awaits_maintenance_check() ? std::nullopt : health_.finished_check();
}

// ---- wishes --------------------------------------------------------------------------------------

void runner::start(effects& out) {
    now_.phase = runner_phase::starting;
    now_.log_frame("starting package " + now_.config.name, out);
    go_on(out);
}

void runner::set_config(package_config config) {
    now_.config = std::move(config);
    now_.parts.want(now_.config, only_);
}

void runner::take_config(package_config config, string_pairs environment, effects& out) {
    bool begun = now_.phase != runner_phase::over || halt_failure_;
    if (begun && !needs_down(now_.config, config, true).empty()) return;
    const bool goes_on = now_.phase == runner_phase::running || now_.phase == runner_phase::starting;
    auto is_new = [this](const auto& variable) {
        return is_kept_until_stop(variable.first) &&
               std::count(now_.environment.begin(), now_.environment.end(), variable) == 0;
    };
    const bool other_variables =
        config.variables != now_.config.variables || std::any_of(environment.begin(), environment.end(), is_new);
    for (const auto& held : now_.parts) {
        if (held.how() != run_as::process || !goes_on) continue;
        for (const auto& wanted : config.services) {
            if (wanted.name != held.what.name) continue;
            const auto untried = untried_after(settings_of(now_, held), wanted, other_variables);
            if (untried.check) services_.doubt_check(wanted.name, out);
            if (untried.ready) services_.doubt_ready_command(wanted.name, out);
        }
    }
    bool other_parts = parts_of(config) != parts_of(now_.config);
    // An earlier change may still be halting a service. That is no reason to count on these.
    for (const auto& item : other_parts&& now_.runs() ? services_only_added(now_.config, config) : std::vector<part>())
        if (now_.parts.find(item.kind, item.name) == nullptr) services_.put_on_trial(item.name);
    // A service that is taken out before it has started must not leave its trial to a later one of its name.
    for (const auto& item : other_parts&& now_.runs() ? parts_only_in(now_.config, config) : std::vector<part>())
        if (item.kind == part_kind::service && now_.parts.find(item.kind, item.name) == nullptr)
            services_.forget(now_, item.name);
    set_config(std::move(config));
    if (!begun && other_parts) now_.parts.hold_wanted(now_.config);
    now_.environment = std::move(environment);
    if (now_.phase == runner_phase::running)
        for (const auto& [name, waits] : std::exchange(stuck_, {}))
            if (auto* held = now_.parts.named(name)) held->was_stuck = true;
    go_on(out);
}

bool runner::take_record_wish() {
    if (record_ != record_stage::wanted) return false;
    record_ = record_stage::on_its_way;
    return true;
}

void runner::record_stored(effects& out) {
    if (record_ != record_stage::on_its_way) return;
    record_ = record_stage::stored;
    go_on(out);
}

bool runner::script_may_begin(request_id script) const {
    return under_way(script) != nullptr && now_.phase == runner_phase::starting && !now_.halt_asked;
}

bool runner::script_asks(const script_call& asked, std::uint64_t admin, effects& out) {
    const auto* asking = under_way(asked.script);
    bool known = asking != nullptr && is_script(asking->what.kind);
    return scripts_.asks(now_, services_, known ? &asking->what : nullptr, asked, admin, out);
}

void runner::script_recorded(const script_call& asked, std::uint64_t admin, effects& out) {
    scripts_.recorded(now_, services_, script_may_begin(asked.script), asked, admin, out);
}

void runner::lacks(const std::vector<cluster::lacking>& missing, time_point at, effects& out) {
    auto gone = std::find_if(missing.begin(), missing.end(), [this](const auto& item) {
        return !item.unknown && (now_.runs() || item.what == report::subnet_down);
    });
    if (gone != missing.end() && !now_.maintained && now_.watches_parts() && !now_.failed && !start_failure_) {
        // SG 4.9: with node_fail_fast_enabled the node is reset, and no halt script runs.
        const bool resets = now_.config.node_fail_fast;
        fail(resets ? report::failing_fast : gone->what, gone->text, resets, out);
    } else if (awaits_resources(now_)) {
        auto down = std::find_if(missing.begin(), missing.end(),
                                 [](const auto& item) { return item.what == report::during_resource_down; });
        bool waits = down != missing.end() && !now_.maintained;
        if (waits && awaited_until_ == never && now_.config.run_script_timeout)
            awaited_until_ = at + *now_.config.run_script_timeout;
        if (waits && at < awaited_until_) return;
        now_.parts.find(part_kind::awaited, {})->stage = part_stage::up;
        if (waits) start_failed(report::start_timeout, down->text, false, out);
        go_on(out);
    }
}

// ---- time ----------------------------------------------------------------------------------------

void runner::ask_services(time_point at, effects& out) {
    note_repair(at);
    services_.ask(now_, at, out);
    judge_services(out);
    if (now_.phase == runner_phase::starting) go_on(out);
}

void runner::tick(time_point at, effects& out) {
    constexpr duration start_pause{5'000'000};
    constexpr duration change_pause{10'000'000};
    note_repair(at);
    services_.tick(now_, at, out);
    bool starts = now_.phase == runner_phase::starting;
    // The pause of a change begins when all its steps have had their turn. Else slow tries could keep the rest waiting.
    bool rests = now_.runs() && under_way_.empty() && record_ == record_stage::stored;
    bool waits =
        (starts || rests) && std::any_of(stuck_.begin(), stuck_.end(), [](const auto& item) { return item.second; });
    if (!waits) try_again_ = never;
    if (waits && try_again_ == never) try_again_ = at + (starts ? start_pause : change_pause);
    if (at >= try_again_) {
        try_again_ = never;
        for (auto& [name, waiting] : stuck_) waiting = false;
        go_on(out);
    }
    ask_services(at, out);
    health_.tick(now_, at, out);
    tell_if_slow(at);
}

time_point runner::deadline() const {
    const bool awaits = awaits_resources(now_);
    return std::min({services_.deadline(), health_.deadline(), try_again_, slow_at_, awaits ? awaited_until_ : never});
}

// A step that hangs looks like any other. After a while the status says what it waits for.
void runner::tell_if_slow(time_point at) {
    constexpr duration worth_a_word{30'000'000};
    bool waits = now_.phase != runner_phase::over;
    const auto* first = waits && !under_way_.empty() ? &under_way_.front() : nullptr;
    // The end of a service has a time limit. But the package must not pass for well while a wanted service is missing.
    auto missing = first != nullptr && now_.runs() ? service_that_waits(now_) : "";
    if (first != nullptr && about(first->what.kind).how == run_as::process && missing.empty()) first = nullptr;
    // A move has to wait for a new script or disk. After a failure another warning says that.
    const bool changes = first != nullptr ? !stuck_.contains(name_of(first->what)) : record_ != record_stage::stored;
    const auto untried = changes && now_.runs() ? untried_part(now_, stuck_) : "";
    // Nor must it pass for well while a resource is restarted in place.
    const auto* held = first != nullptr && now_.runs() ? now_.parts.named(name_of(first->what)) : nullptr;
    const bool is_down = held != nullptr && held->restarting && address_of(now_.config, held->what).empty();
    if (auto request = first != nullptr         ? first->request
                       : awaits_resources(now_) ? wait_for_resources
                                                : request_id{};
        request != slow_step_ || (slow_told_ && !request)) {
        slow_step_ = request;
        const bool is_urgent = is_down || !missing.empty() || !untried.empty();
        slow_at_ = request ? at + (is_urgent ? policy::slow_in_a_change : worth_a_word) : never;
        if (slow_told_ && is_down)
            slow_at_ = at + worth_a_word;  // the warning stands until the restart is over
        else if (slow_told_ && !untried.empty())
            slow_at_ = request ? at : never;  // the warning has no gap between two steps
        else if (std::exchange(slow_told_, false) && waits)
            now_.tell("step_over", "it goes on", "step");
    }
    if (at < slow_at_ || !slow_step_) return;
    // The warning change_takes_long holds other changes and a detach back. A usual restart must not do that.
    const bool is_early = !std::exchange(slow_told_, true) && is_down;
    slow_at_ = is_early ? at + worth_a_word : never;
    if (first == nullptr)
        return now_.tell("start_takes_long", "it waits for a generic resource; does its monitor run?", "step");
    auto what =
        is_script(first->what.kind) ? now_.path_of(first->what, first->to == verb::start) : name_of(first->what);
    const char* event = now_.is_ending()             ? "halt_takes_long"
                        : first->online && !is_early ? "change_takes_long"
                                                     : "start_takes_long";
    if (is_down) what += cluster::is_being_restarted;
    if (!untried.empty())
        what += (untried == name_of(first->what) ? "" : "; then comes " + untried) + policy::which_is_new;
    if (!missing.empty()) what += "; " + missing + " does not run meanwhile";
    now_.tell(event, "it waits for " + what, "step");
}

}  // namespace mainstay::node
