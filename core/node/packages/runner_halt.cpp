// How a halt begins, what it breaks off, and what it kills when its time runs out. The loop takes its steps.
#include <algorithm>
#include <utility>

#include "node/packages/runner.hpp"

namespace mainstay::node {

using cluster::report;

void runner::release_halt(effects& out) {
    halt_is_held_ = false;
    go_on(out);
}

void runner::break_off_resource_starts(effects& out) const {
    for (const auto& each : under_way_)
        if (each.to == verb::start && each.what.kind == part_kind::resource)
            out.add(break_off_calls{now_.plugin_instance_of(each.what)});
}

// A stop script may fail if its server is dead before it begins. So each step gets a moment first, and the servers of
// later steps are killed only if that has not helped.
void runner::hurry(time_point until, effects& out) {
    constexpr std::uint32_t for_its_server = 2;
    constexpr std::uint32_t for_all_servers = 6;
    if (hurried_.empty() && (clearing_ || !under_way_.empty())) {
        const auto text = "the halt takes too long for lease_halt_timeout, so its servers are killed; it waits for " +
                          (clearing_ ? "what it has left" : name_of(under_way_.front().what));
        now_.log_frame(text, out);
        out.say("error", "package " + now_.config.name + ": " + text);
    }
    for (const auto request : orphans_) out.add(kill_process{request, duration{0}});
    if (clearing_) {
        ++hurried_[clearing_];
        out.add(kill_servers{now_.config.name, {}, until});
    }
    for (const auto& each : under_way_) {
        const auto times = ++hurried_[each.request];
        const auto how = about(each.what.kind).how;
        const bool starts = each.to == verb::start || each.to == verb::check;
        if (how == run_as::process || (starts && how == run_as::script)) {
            out.add(kill_process{each.request, duration{0}});
        } else if (times >= for_its_server) {
            const bool all = times >= for_all_servers || each.what.kind == part_kind::control_script;
            out.add(kill_servers{now_.config.name, all ? "" : name_of(each.what), until});
        }
    }
}

void runner::halt(effects& out, const std::string& why, halt_reason reason) {
    if (ended_ ? !halt_failure_ : now_.halt_asked) return;
    if (std::exchange(ended_, false)) {
        // The halt had failed. After exit 3 it goes on where it stopped; else it begins from the top.
        for (auto& held : now_.parts)
            if (halt_failure_ != report::halt_exit_3) held.stage = part_stage::begun;
        halt_failure_.reset();
        failure_detail_.clear();
        halt_stopped_ = false;
        hurried_.clear();
        stopped_again_.clear();
    }
    now_.halt_asked = true;
    now_.reason = reason;
    services_.stop_asking(out);
    now_.log_frame("halting package " + now_.config.name + (why.empty() ? "" : " (" + why + ")"), out);
    break_off_starts(out);
    // After a failure a service gets less time to end, also one that a change has told to end already.
    for (const auto& each : under_way_)
        if (now_.hurried && each.what.kind == part_kind::service)
            (void)services_.stop(now_, *now_.parts.find(each.what.kind, each.what.name), out);
    if (now_.phase == runner_phase::running || now_.phase == runner_phase::over) now_.phase = runner_phase::halting;
    // A script that is on record and was never run must not get a stop, not even from the next daemon.
    auto never_run = std::find_if(now_.parts.begin(), now_.parts.end(), [](const auto& held) {
        return held.how() == run_as::script && !held.confirmed && held.stage == part_stage::idle;
    });
    if (never_run != now_.parts.end()) now_.parts.forget(never_run->what);
    go_on(out);
}

// A script, an fsck or a mount may take hours. Each step stays under way until its answer, which comes only when its
// processes are gone. Other plugins are left to finish, because half of their start may be hard to undo.
void runner::break_off_starts(effects& out) const {
    constexpr duration script_grace{5'000'000};
    for (const auto& each : under_way_) {
        if (each.to != verb::start && each.to != verb::check) continue;
        if (is_script(each.what.kind)) out.add(kill_process{each.request, script_grace});
        if (each.what.kind == part_kind::file_system) out.add(break_off_calls{now_.plugin_instance_of(each.what)});
    }
}

}  // namespace mainstay::node
