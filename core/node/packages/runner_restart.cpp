// What a runner puts on record, and how the next daemon goes on from that.
#include <algorithm>
#include <utility>

#include "cluster/service_warnings.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::node {

using cluster::report;

// On record, a service that is not confirmed is on trial.
std::vector<recorded_part> runner::recorded() const {
    auto parts = now_.parts.recorded();
    for (auto& item : parts) {
        if (item.what.kind == part_kind::service) item.confirmed = !services_.is_on_trial(item.what.name);
        // A script that was put back after a failed stop: the next daemon begins with that stop again.
        if (now_.runs() && is_script(item.what.kind) && item.confirmed)
            item.leaving = item.leaving || now_.parts.find(item.what.kind, item.what.name)->stage == part_stage::begun;
    }
    // From this the next daemon learns that the service which is still to come is no mere addition.
    auto is_successor = [this](const part& item) {
        return item.kind == part_kind::service && !now_.parts.has(name_of(item)) && !services_.is_on_trial(item.name);
    };
    if (replaced_ && now_.runs() && !now_.parts.has(name_of(replaced_->what)) &&
        std::any_of(now_.parts.wanted().begin(), now_.parts.wanted().end(), is_successor))
        parts.push_back(*replaced_);
    return parts;
}

// The record is written before a start begins. So it has the present values for a part that has not begun.
std::map<std::string, variable_values> runner::kept_variables() const {
    std::map<std::string, variable_values> all;
    for (const auto& held : now_.parts)
        if (auto values = held.started_with.empty() ? now_.variables_to_keep(held.what) : held.started_with;
            !values.empty())
            all[name_of(held.what)] = std::move(values);
    return all;
}

void runner::recall(std::vector<recorded_part> recorded, const std::map<std::string, variable_values>& kept) {
    for (auto& item : recorded)
        if (item.what.kind == part_kind::service && !std::exchange(item.confirmed, true))
            services_.put_on_trial(item.what.name);
    now_.parts.recall(recorded, now_.config);
    for (const auto& [name, values] : kept)
        if (auto* held = now_.parts.named(name)) held->started_with = values;
}

void runner::adopt(const std::vector<living_process>& living, runner_phase recorded, effects& out, bool may_go_on) {
    adopted_ = true;
    now_.phase = runner_phase::running;
    bool reached = true;  // by the start; a script that is still at its start shows that nothing after it has begun
    for (auto& held : now_.parts) {
        if (!reached) held.stage = part_stage::idle;
        if (reached && held.stage == part_stage::idle) held.stage = part_stage::up;
        auto is_at_it = [&](const living_process& process) {
            return process.package == now_.config.name && process.label == label_of(held.what, true);
        };
        if (recorded == runner_phase::starting && held.how() == run_as::script &&
            std::any_of(living.begin(), living.end(), is_at_it))
            reached = false;
    }
    for (const auto& process : living) {
        if (process.package != now_.config.name || services_.adopt(now_, process)) continue;
        // Ready and check commands change nothing, so no step waits for their end.
        if (!process.label.starts_with("ready:") && !process.label.starts_with("check:"))
            orphans_.insert(process.request);
        // It may be a new service that is not on record yet. It is started again after its end.
        auto grace = duration{1'000'000};
        for (const auto& service : now_.config.services)
            if (process.label == "service:" + service.name) grace = service.halt_timeout;
        out.add(kill_process{process.request, grace});
    }
    if (recorded == runner_phase::over) {
        // Only a failed halt stays on record. Something may be left, so it must not pass for halted.
        now_.phase = runner_phase::over;
        ended_ = true;
        halt_failure_ = report::halt_exit_1;
        return now_.news.push_back(
            {.report = halt_failure_, .detail = "the halt had failed before the daemon restarted"});
    }
    if (recorded == runner_phase::running || (recorded == runner_phase::starting && may_go_on && resume_start())) {
        services_.note_missing(now_);
        health_.adopted();
        now_.behind = true;
        return;
    }
    // Nobody knows how far it had come, so each part is told to stop.
    if (recorded != runner_phase::halting) {
        start_failure_ = report::start_exit_2;
        failure_detail_ = "the daemon ended in the middle of the start";
    }
    now_.halt_asked = true;
    now_.phase = runner_phase::halting;
    go_on(out);
}

// If all services run, every step before them has succeeded. A long recovery need not begin again on another node.
bool runner::resume_start() {
    bool awaited = false;
    for (const auto& held : now_.parts) {
        if (held.what.kind != part_kind::service) continue;
        if (!services_.runs(held.what.name)) return false;
        awaited = awaited || !settings_of(now_, held).probes.ready_command.empty();
    }
    if (!awaited || !orphans_.empty()) return false;
    now_.phase = runner_phase::starting;
    if (auto* last = now_.parts.find(part_kind::awaited, {})) last->stage = part_stage::idle;
    return true;
}

void runner::restarts_counted(const std::map<std::string, std::uint32_t>& counts) {
    services_.restarts_counted(now_, counts);
    health_.restarts_counted(now_, counts);
}

void runner::resume_asking(const cluster::state& known) {
    if (!now_.behind || now_.halt_asked) return;
    services_.resume_asking(now_, known);
    health_.resume(now_, known);
    for (const auto& name : cluster::parts_warned_of(known, now_.config.name, "script_not_stopped"))
        if (!now_.parts.has(name)) not_stopped_.insert(name);
    // The runner before this one can't take its warning back any more, so tell_if_slow() does it.
    for (const char* event : {"change_takes_long", "start_takes_long"})
        if (!cluster::parts_warned_of(known, now_.config.name, event).empty()) slow_told_ = true;
}

void runner::caught_up(time_point at, effects& out) {
    if (!std::exchange(now_.behind, false)) return;
    // An earlier version has not recorded these. The present values are the best that is known.
    for (auto& held : now_.parts)
        if (held.started_with.empty()) held.started_with = now_.variables_to_keep(held.what);
    services_.caught_up(now_, now_.phase == runner_phase::running || awaits_services(), at, out);
    judge_services(out);
    go_on(out);
}

}  // namespace mainstay::node
