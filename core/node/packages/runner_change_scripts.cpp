// External scripts of a running package that come and go (SG 3.11): one that is added runs with `start` at once, one
// that is taken out with `stop`. One that is added is on record before it runs: whoever starts here after a crash ends
// what it has begun. When a new script fails the package runs on without it, and the script is tried again later.
#include <algorithm>

#include "node/packages/exit_text.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::node {

namespace {

bool same_script(const own_parts::script& one, const own_parts::script& other) {
    return one.path == other.path && one.pre == other.pre;
}

std::string script_called(const own_parts::script& item) {
    return (item.pre ? "external_pre_script " : "external_script ") + item.path;
}

}  // namespace

bool runner::is_wanted(const own_parts::script& item) const {
    return std::any_of(wanted_scripts_.begin(), wanted_scripts_.end(),
                       [&](const auto& wanted) { return same_script(wanted, item); });
}

std::vector<own_parts::script>::iterator runner::own_script(const own_parts::script& like) {
    return std::find_if(own_.scripts->begin(), own_.scripts->end(),
                        [&](const auto& item) { return same_script(item, like); });
}

// As the configuration has them; what is on its way out comes last, and so is halted first.
void runner::order_scripts() {
    std::vector<own_parts::script> list;
    for (const auto& wanted : wanted_scripts_)
        if (auto found = own_script(wanted); found != own_.scripts->end()) list.push_back(*found);
    for (const auto& item : *own_.scripts)
        if (!is_wanted(item)) list.push_back(item);
    own_.scripts = std::move(list);
    lay_over();
}

// True when none of that kind is left that is not wanted; the last one first.
bool runner::stop_scripts(bool pre, effects& out) {
    order_scripts();
    auto& list = *own_.scripts;
    auto last =
        std::find_if(list.rbegin(), list.rend(), [&](const auto& item) { return item.pre == pre && !is_wanted(item); });
    if (last == list.rend()) return true;
    run_own_script(*last, part_change::stopping_script, out);
    return false;
}

// True when all of that kind that are wanted are up, but for those that are tried again later.
bool runner::start_scripts(bool pre, effects& out) {
    if (condition_failed_) return true;
    for (const auto& wanted : wanted_scripts_) {
        if (wanted.pre != pre || is_stuck(script_called(wanted))) continue;
        auto found = own_script(wanted);
        if (found == own_.scripts->end()) {
            own_.scripts->push_back({wanted.path, pre, false});
            uncalled_script_ = true;
            wants_record_ = true;
            order_scripts();
            return false;
        }
        if (found->up) continue;
        uncalled_script_ = false;
        run_own_script(*found, part_change::starting_script, out);
        return false;
    }
    return true;
}

void runner::run_own_script(const own_parts::script& item, part_change what, effects& out) {
    changing_ = what;
    changing_script_ = item;
    const auto& paths = item.pre ? config_.external_pre_scripts : config_.external_scripts;
    step run;
    run.kind = item.pre ? step::kind_type::pre_script : step::kind_type::external;
    run.index = static_cast<std::size_t>(std::find(paths.begin(), paths.end(), item.path) - paths.begin());
    script(run, what == part_change::starting_script, out);
}

bool runner::script_changed(const process_exited& item, effects& out) {
    bool starting = changing_ == part_change::starting_script;
    if (!starting && changing_ != part_change::stopping_script) return false;
    changing_ = part_change::none;
    bool halt_waits = phase_ == runner_phase::halting;
    starting ? script_started(item) : script_stopped(item);
    change_ended(halt_waits, out);
    return true;
}

// A script whose start failed is not called with `stop`, as at the start of a package. A script that a halt has broken
// off is: it may have done half of its work.
void runner::script_started(const process_exited& item) {
    auto found = own_script(changing_script_);
    if (found == own_.scripts->end()) return;  // a halt that came in between has let it go
    auto name = script_called(*found);
    if (item.code == 0 && !item.timed_out) {
        // The daemon before this one may have said that it does not.
        if (stuck_.erase(name) > 0 || adopted_) tell("step_over", name + " has started", name);
        found->up = true;
        changed_.push_back(script_called(*found) + " started");
        return;
    }
    if (phase_ != runner_phase::running || halt_asked_) return;
    own_.scripts->erase(found);
    lay_over();
    bool told = stuck_.contains(name);
    stuck_[name] = true;
    if (!told)
        tell("script_not_started",
             name + ' ' + how_it_ended(item) + "; the package runs on without it, and its next start would fail", name);
}

// It is not in the configuration any more: nobody could ask for its halt again.
void runner::script_stopped(const process_exited& item) {
    if (item.code != 0 || item.timed_out) {
        tell("script_not_stopped", script_called(changing_script_) + ' ' + how_it_ended(item));
    } else {
        changed_.push_back(script_called(changing_script_) + " stopped");
    }
    // One that never ran is let go of by a halt that comes in between.
    auto found = own_script(changing_script_);
    if (found == own_.scripts->end()) return;
    own_.scripts->erase(found);
    lay_over();
}

void runner::drop_uncalled_script() {
    if (!std::exchange(uncalled_script_, false)) return;
    std::erase_if(*own_.scripts, [](const auto& item) { return !item.up; });
    lay_over();
    begun_ = steps().size();
}

}  // namespace mainstay::node
