// What follows from the end of a step: the part's next stage, or a failure (SG 4.8, 4.9). The loop takes it from there.
#include <algorithm>

#include "base/broken_script.hpp"
#include "base/halt_words.hpp"
#include "base/mutation.hpp"
#include "cluster/fail_fast.hpp"
#include "model/mount_path.hpp"
#include "model/relocatable_addresses.hpp"
#include "node/packages/exit_text.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::node {

using cluster::report;

namespace {

report start_verdict(const situation& now, const process_exited& exit) {
    if (exit.timed_out) return report::start_timeout;
    // A program that is missing is a fault of this machine, and another node may have it. But a script that lacks
    // a command may have done half of its work, and a package that fails fast takes no such risk.
    const bool missing = exit.not_started || (is_missing_program(exit) && !now.config.node_fail_fast);
    return exit.code == 2 || missing ? report::start_exit_2 : report::start_exit_1;
}

report halt_verdict(const situation& now, const process_exited& exit) {
    // SG 4.8: a halt script that is missing counts as one that hangs.
    if (is_missing_program(exit) && now.config.node_fail_fast && !now.maintained) return report::failing_fast;
    if (exit.timed_out) return report::halt_timeout;
    // A shell also exits with 2 when it gives up. Then the script has halted nothing.
    if (exit.code == 2 && now.config.halt_exit_2_is_down && !may_be_broken_script(exit.tail))
        return report::halt_exit_2;
    return exit.code == 3 ? report::halt_exit_3 : report::halt_exit_1;
}

std::string called(const part& item, bool start) {
    if (!is_script(item.kind)) return name_of(item);
    return item.kind == part_kind::control_script ? label_of(item, start) : item.name;
}

const char* word_for(verb done) {
    if (done == verb::check) return "check";
    return done == verb::start ? "start" : done == verb::stop || done == verb::end_rest ? "stop" : "status";
}

const char* word_for_added(part_kind kind) {
    if (kind == part_kind::volume_group) return " activated";
    return kind == part_kind::file_system ? " mounted" : kind == part_kind::address ? " added" : " started";
}

std::string in_a_row(const std::vector<std::string>& words) {
    constexpr std::size_t told_max = 8;
    std::string text;
    for (std::size_t i = 0; i < words.size() && i < told_max; ++i) text += (i == 0 ? "" : ", ") + words[i];
    if (words.size() > told_max) text += " and " + std::to_string(words.size() - told_max) + " more";
    return text;
}

bool has_died(const plugin_answer& answer) {
    return answer.outcome == call_outcome::unknown && answer.text.contains(no_answer_to_stop);
}

void append_failure(std::string& all, const std::string& more) { all += (all.empty() ? "" : "; then ") + more; }

}  // namespace

// ---- answers -------------------------------------------------------------------------------------

bool runner::process_ended(const process_exited& exit, time_point at, effects& out) {
    const auto* done = under_way(exit.request);
    note_repair(at);
    // A check may fail because an address was taken away. That has to be known before the next one counts.
    if (now_.runs() && services_.is_check(exit.request) && (exit.code != 0 || exit.timed_out))
        health_.look_at_addresses_now(at);
    if (services_.process_ended(now_, exit, at, out)) {
        if (done != nullptr) step_ended(exit.request, {}, out);
        judge_services(out);
    } else if (done != nullptr) {
        if (done->to == verb::start) note_end_of_start(*done, exit);
        step_ended(exit.request, outcome_of_script(*done, exit), out);
    } else if (orphans_.erase(exit.request) == 0) {
        return false;
    }
    go_on(out);
    return true;
}

bool runner::plugin_answered(const plugin_answer& answer, effects& out) {
    if (auto script = scripts_.script_of(answer.request)) {
        scripts_.answered(now_, script_may_begin(*script), answer, out);
    } else if (health_.has_asked(answer.request)) {
        if (auto why = health_.answered(now_, answer, repairs() || record_ != record_stage::stored, out))
            part_failed(*why, out);
        if (!repairs() && !start_failure_) return true;
    } else if (const auto* done = under_way(answer.request)) {
        bool down = answer.outcome == call_outcome::not_running;
        bool starts = done->to == verb::start || done->to == verb::check;
        bool ok = done->to == verb::ask_if_down ? down : answer.outcome == call_outcome::ok || (down && !starts);
        step_ended(
            answer.request,
            {ok, down, answer.outcome == call_outcome::failed, starts ? report::start_exit_2 : report::halt_exit_1,
             done->online ? said_by(answer) : answer.text, how_it_ended(answer), has_died(answer)},
            out);
    } else {
        return false;
    }
    go_on(out);
    return true;
}

bool runner::cleared(const package_cleared& answer, effects& out) {
    bool whole = clearing_ && answer.request == clearing_;
    if (!whole && under_way(answer.request) == nullptr) return false;
    if (!answer.ended.empty()) {
        auto text = "what it left behind was ended: " + in_a_row(answer.ended);
        now_.log_frame(text, out);
        // A failed script is tried again and again. That must not fill the history.
        const auto* held = whole ? nullptr : now_.parts.named(name_of(under_way(answer.request)->what));
        if (held == nullptr || !held->has_rest) now_.tell("processes_left", std::move(text));
    }
    if (!whole) {
        // A resource is asked for its status next. A script can't be asked.
        bool lives = !answer.living.empty() && is_script(under_way(answer.request)->what.kind);
        step_ended(answer.request,
                   {.ok = !lives,
                    .how = lives ? "has left processes that go on after SIGKILL: " + in_a_row(answer.living) : ""},
                   out);
        return go_on(out), true;
    }
    clearing_ = request_id{};
    if (!answer.living.empty())
        halt_failed(report::halt_timeout, "what it left behind goes on after SIGKILL: " + in_a_row(answer.living), out);
    if (!resets_node_) tell_end(out);
    return true;
}

// ---- the end of a step ---------------------------------------------------------------------------

void runner::step_ended(request_id request, const outcome& end, effects& out) {
    auto done = *under_way(request);
    std::erase_if(under_way_, [request](const step& each) { return each.request == request; });
    auto& held = *now_.parts.find(done.what.kind, done.what.name);
    bool probe = done.to == verb::check && done.what.kind != part_kind::file_system;
    if (!end.how.empty() && !probe)
        now_.log_step(called(done.what, done.to == verb::start) + ' ' + word_for(done.to) + ": " + end.how, out);
    if (done.online && held.restarting && !address_of(now_.config, done.what).empty())
        return putting_back_went_on(held, done.to, end, out);
    if (std::exchange(held.has_rest, false) && done.to == verb::end_rest)
        return end.ok ? void() : added(held, end, out);
    if (done.to == verb::check) return checked(held, end, out);
    if (done.to == verb::ask_if_up) return seen_after_start(held, end, out);
    if (done.online && held.restarting) return restart_went_on(held, done.to, end, out);
    if (done.to == verb::start) return done.online ? added(held, end, out) : started(held, end, out);
    if (!done.online) return halted(held, end, out);
    // Another package may take the script next. So what it has left behind is ended first, as in a halt.
    if (request && done.to == verb::stop && held.how() == run_as::script && (end.ok || !held.wanted) && now_.runs()) {
        if (!end.ok) tell_not_stopped(held, end);
        return begin({verb::end_rest, done.what}, out);
    }
    removed(held, end);
    // A check may rely on what has gone, also on the former command of a service that stays.
    if (end.ok) services_.doubt_all(now_, out);
}

runner::outcome runner::outcome_of_script(const step& done, const process_exited& exit) const {
    const bool start = done.to == verb::start;
    outcome end{.ok = exit.code == 0 && !exit.timed_out,
                .verdict = start ? start_verdict(now_, exit) : halt_verdict(now_, exit),
                .said = called(done.what, start) + ' ' + how_it_ended(exit),
                .how = how_it_ended(exit),
                .not_started = exit.not_started};
    if (start || done.online || !is_missing_program(exit)) return end;
    // An earlier try of this halt may have unmounted the script.
    for (const auto& mount : now_.config.filesystems) {
        if (!lies_in(plain_path(now_.path_of(done.what, false)), plain_path(mount.directory))) continue;
        end.ok = now_.parts.find(done.what.kind, done.what.name)->has_stopped;
        end.said += "; if " + mount.directory + " is unmounted, mount it by hand on this node before the next halt";
    }
    return end;
}

// A script that has failed may have started a unit or a container, which only its stop can end.
void runner::note_end_of_start(const step& done, const process_exited& exit) {
    auto& held = *now_.parts.find(done.what.kind, done.what.name);
    const bool was_killed = exit.timed_out || exit.code < 0;
    held.gave_up = exit.code > 0 && !was_killed && !now_.halt_asked && !(done.online && held.confirmed);
    // SG 4.9: a run script that exits with 1 or 2 has undone its own work. A shell that gives up has not.
    const bool has_undone = exit.code == 1 || (exit.code == 2 && !may_be_broken_script(exit.tail));
    if (held.gave_up && held.what.kind == part_kind::control_script && has_undone) held.stage = part_stage::idle;
}

// True the first time: then the cluster is told.
bool runner::gets_stuck(const part& item) { return stuck_.insert_or_assign(name_of(item), true).second; }

void runner::checked(held_part& held, const outcome& end, effects& out) {
    auto name = name_of(held.what);
    bool starts = now_.phase == runner_phase::starting;
    if (held.what.kind == part_kind::file_system) {
        held.check_first = false;
        if (!end.ok) start_failed(end.verdict, words_of(name, end.said), false, out);
    } else if (end.refused) {
        // Another machine answers for the address, and every other node would find the same. So it is tried again here.
        // A new holder is told too. Two that answer in turn must not fill the history.
        constexpr std::size_t holders_max = 10;
        auto& told = holders_told_[name];
        if (gets_stuck(held.what)) told.clear();
        if (now_.halt_asked || told.size() >= holders_max || (!told.empty() && told.back() == end.said)) return;
        told.push_back(end.said);
        now_.tell("address_not_added", end.said + (starts ? "; its start waits until that has ended" : ""), name);
    } else {
        held.check_first = false;
        if (starts && stuck_.erase(name) > 0) now_.tell("resource_seen_again", name + " is free now", name);
    }
}

void runner::started(held_part& held, const outcome& end, effects& out) {
    if (end.ok) {
        held.stage = held.what.kind == part_kind::resource ? part_stage::started : part_stage::up;
        return;
    }
    // The part is told to stop, unless its plugin says that nothing of it is here.
    bool script = held.how() == run_as::script;
    if (end.down) held.stage = part_stage::idle;
    // A script that could not be executed has left nothing behind, so it resets no node.
    start_failed(end.verdict, script ? end.said : words_of(name_of(held.what), end.said), script && !end.not_started,
                 out);
}

// The plugin's word is checked. A server that is not there gets a second look, because it may be on its way.
void runner::seen_after_start(held_part& held, const outcome& end, effects& out) {
    if (end.down && gets_stuck(held.what)) return;
    stuck_.erase(name_of(held.what));
    held.stage = end.down ? part_stage::begun : part_stage::up;
    if (end.down)
        start_failed(report::start_exit_2,
                     held.what.name + " has started, says its plugin, but its status is " + end.how, false, out);
    else if (!end.ok)
        health_.look_soon();  // it warns of a server that is broken or can't be seen
}

// A part has come while the package runs (SG 3.11).
void runner::added(held_part& held, const outcome& end, effects& out) {
    auto name = name_of(held.what);
    bool address = held.what.kind == part_kind::address;
    const bool follows_failed_stop = std::exchange(held.stop_failed, false);
    if (end.ok) {
        // The daemon before this one may have said that it is stuck.
        bool was_stuck = stuck_.erase(name) > 0 || (adopted_ && !held.confirmed && !address);
        if (std::exchange(held.was_stuck, false) || was_stuck)
            now_.tell(address ? "resource_seen_again" : "step_over",
                      name + (held.how() == run_as::script ? " has started" : " is there now"), name);
        held.stage = part_stage::up;
        held.confirmed = true;
        return changed_.push_back(name + word_for_added(held.what.kind));
    }
    if (!now_.runs()) return;  // the halt stops it: it may have done half of its work
    bool is_news = gets_stuck(held.what) || follows_failed_stop;
    if (held.how() == run_as::script) {
        held.has_rest = !held.confirmed;
        if (is_news)
            now_.tell("script_not_started",
                      name + ' ' + end.how + "; the package runs on without it, and its next start would fail", name);
    } else if (!address) {
        if (is_news)
            now_.tell("storage_not_added",
                      name + ": " + end.said + "; changes of its addresses and services wait for it", name);
    } else if (held.check_first = true; !now_.maintained) {
        fail(report::service_failed, name + ": " + end.said, false, out);  // its clients count on the address
    } else if (is_news) {
        now_.tell("address_not_added", held.what.name + ": " + end.said, name);
    }
}

void runner::tell_not_stopped(const held_part& script, const outcome& end) {
    const auto name = name_of(script.what);
    now_.tell("script_not_stopped", name + ' ' + end.how, name);
    if (script.confirmed && !script.wanted) not_stopped_.insert(name);
    stuck_[name] = false;  // if it is still wanted, its next start takes the warning back
}

// A part has gone while the package runs.
void runner::removed(held_part& held, const outcome& end) {
    auto name = name_of(held.what);
    if (held.how() == run_as::process) {
        const bool on_trial = services_.is_on_trial(held.what.name);
        changed_.push_back(name + (on_trial ? " removed" : " halted"));
        if (!on_trial) replaced_ = {.what = held.what, .leaving = true, .halt_timeout = held.halt_timeout};
        services_.forget(now_, held.what.name);
    } else if (held.how() == run_as::script) {
        if (!end.ok) tell_not_stopped(held, end);
        if (!stuck_.contains(name)) changed_.push_back(name + " stopped");
        // If it was put back meanwhile, the next node would start it. So it stays on record until a stop succeeds.
        if (!end.ok && held.wanted) {
            held.stage = part_stage::begun;
            held.leaving = false;
            held.stop_failed = true;
            return;
        }
    } else if (!end.ok) {
        // It is tried again, and once more when the package halts.
        if (gets_stuck(held.what)) now_.tell("address_not_removed", held.what.name + ": " + end.said);
        return;
    } else {
        // Nobody looks at it any more, so an alarm about it is taken back here.
        bool was_missed = (stuck_.erase(name) > 0 || held.was_stuck) && !held.confirmed;
        if (health_.forget(name) || was_missed) now_.tell("resource_seen_again", name + " was removed", name);
        changed_.push_back(name + " removed");
    }
    now_.parts.forget(held.what);
}

// The next node starts a server because this one says that it has stopped, so the plugin's word is checked.
void runner::halted(held_part& held, const outcome& end, effects& out) {
    auto was = std::exchange(held.stage, part_stage::idle);
    held.has_stopped = end.ok;
    bool checks = held.what.kind == part_kind::resource && !mutated(mutation::believe_stop);
    if (was == part_stage::left_over) {
        held.stage = part_stage::cleared;
    } else if (was == part_stage::stopped) {
        if (!end.ok) held.stage = part_stage::left_over;
    } else if (was == part_stage::cleared) {
        if (!end.ok)
            halt_failed(end.verdict, held.what.name + " has stopped, says its plugin, but its status is " + end.how,
                        out);
    } else if (!end.ok && held.gave_up && end.verdict != report::halt_timeout && end.verdict != report::halt_exit_3) {
        // Most likely the script fails at everything on this node. That must not keep the package from the others.
        now_.log_frame("the stop after its failed start has failed too: " + end.said, out);
        if (start_failure_) append_failure(failure_detail_, "its stop failed too");
    } else if (!end.ok && end.verdict == report::halt_exit_1 && (!hurried_.empty() || end.plugin_died) &&
               stopped_again_.insert(name_of(held.what) + (end.plugin_died ? " died" : "")).second) {
        // Most likely its server was killed under the stop, or the plugin itself. Each of these costs one more try.
        now_.log_frame("the stop is repeated: " + end.said, out);
        held.stage = was;
    } else if (!end.ok) {
        halt_failed(end.verdict, end.said, out);  // the rest is halted all the same
        held.gave_up = false;
        halt_stopped_ = end.verdict == report::halt_exit_3;
        if (halt_stopped_) held.stage = was;
    } else if (checks) {
        held.stage = part_stage::stopped;
    } else if (held.what.kind == part_kind::script_address) {
        now_.parts.forget(held.what);
    } else {
        held.command.clear();
    }
}

// A restart in place: stop, end what is left (workers may hold the port), ask whether it is down, start.
void runner::restart_went_on(held_part& held, verb done, const outcome& end, effects& out) {
    if (now_.watches_parts() && end.ok && done != verb::start) {
        held.stage = done == verb::stop       ? part_stage::left_over
                     : done == verb::end_rest ? part_stage::cleared
                                              : part_stage::idle;
        return;
    }
    held.restarting = false;
    held.stage = end.ok && done == verb::start ? part_stage::up : part_stage::begun;
    if (!now_.watches_parts()) return;
    if (end.ok) return health_.look_soon();
    if (done == verb::start && health_.tries_resource_again(now_, held, end.said)) {
        held.stage = part_stage::up;  // so that a halt stops it
        return;
    }
    now_.hurried = true;
    part_failed(words_of(held.what.name + (done == verb::start ? " did not start again" : " did not end"), end.said),
                out);
}

// An address was gone: ask the network whether it is free, then add it.
void runner::putting_back_went_on(held_part& held, verb done, const outcome& end, effects& out) {
    held.check_first = false;
    if (now_.watches_parts() && done == verb::check && !end.refused) return;
    held.restarting = false;
    held.stage = part_stage::up;  // so that a halt stops it, and no change adds it
    if (!now_.watches_parts()) return;
    const auto gone = name_of(held.what) + " is gone";
    if (end.ok)
        return now_.tell("address_put_back",
                         address_of(now_.config, held.what) + "; has a network manager removed it?");
    if (done == verb::start && health_.tries_address_again(name_of(held.what))) return;
    if (!now_.maintained && held.wanted)
        fail(report::service_failed, words_of(gone + " and can't be put back", end.said), false, out);
}

// ---- failures ------------------------------------------------------------------------------------

void runner::judge_services(effects& out) {
    while (auto failure = services_.take_failure()) {
        auto name = "service " + failure->name + ' ';
        if (failure->not_ready) {
            start_failed(*failure->not_ready, name + failure->how, false, out);
            continue;
        }
        now_.hurried = true;
        if (awaits_services() && !failure->fail_fast) {
            start_failed(report::start_exit_2, name + "ended during the start: " + failure->how, false, out);
        } else {
            fail(report::service_failed, name + failure->how, failure->fail_fast, out);
        }
    }
}

void runner::part_failed(const std::string& why, effects& out) {
    if (now_.phase != runner_phase::starting) return fail(report::service_failed, why, false, out);
    if (!start_failure_) start_failed(report::start_exit_2, why, false, out);
}

// What has begun is undone, then the failure is reported.
void runner::start_failed(cluster::report how, std::string detail, bool by_script, effects& out) {
    if (now_.halt_asked) return;
    services_.stop_asking(out);
    // A plugin undoes what it did: a typo in its parameters must not reset one node after the other.
    bool may_reset = by_script || how != report::start_exit_2;
    if (may_reset && cluster::resets_node(now_.config, now_.maintained, how)) return fail_fast(std::move(detail), out);
    start_failure_ = how;
    append_failure(failure_detail_, detail);
}

void runner::halt_failed(cluster::report how, const std::string& detail, effects& out) {
    if (cluster::resets_node(now_.config, now_.maintained, how)) return fail_fast(detail, out);
    // The first failure is reported, unless it is exit 2: that says that the package is down all the same.
    if (!halt_failure_ || halt_failure_ == report::halt_exit_2) halt_failure_ = how;
    append_failure(failure_detail_, detail);
    if (!hurried_.empty())
        failure_detail_ += "; lease_halt_timeout was nearly over, so its server may have been killed";
}

// The package has failed while it ran. With fail fast the node is reset, and no halt script runs (SG 4.9).
void runner::fail(cluster::report how, const std::string& why, bool fail_fast, effects& out) {
    now_.failed = true;
    now_.news.push_back({.report = how, .detail = why, .fail_fast = fail_fast});
    if (!fail_fast && !needed_) halt(out, why);
}

void runner::fail_fast(std::string detail, effects& out) {
    resets_node_ = true;
    now_.log_frame("this node is reset: " + detail, out);
    now_.news.push_back({.report = report::failing_fast, .detail = std::move(detail), .fail_fast = true});
}

void runner::tell_end(effects& out) {
    now_.phase = runner_phase::over;
    ended_ = true;
    auto how = start_failure_.value_or(report::halted);
    if (halt_failure_ && !(start_failure_ && halt_failure_ == report::halt_exit_2)) how = *halt_failure_;
    if (how == report::halted) {
        now_.log_frame("package halt completed", out);
    } else {
        const auto* what = how == start_failure_ ? "package start failed: " : "package halt failed: ";
        now_.log_frame(what + std::string(to_string(how)) + ": " + failure_detail_, out);
    }
    const char* if_halted =
        hurried_.empty() ? "" : "lease_halt_timeout was nearly over, so servers may have been killed";
    now_.news.push_back({.report = how, .detail = how == report::halted ? if_halted : failure_detail_});
}

}  // namespace mainstay::node
