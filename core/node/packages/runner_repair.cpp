// A plugin resource that died while its package runs is started again in place, as often as resource_restart allows.
#include <algorithm>

#include "node/packages/exit_text.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::node {

// False when it has been tried as often as that: then the package fails.
bool runner::repair(const std::string& part, const std::string& what, effects& out) {
    bool resource = part.find(' ') == std::string::npos;  // addresses and storage are named by two words
    auto& seen = seen_[part];
    // It may have ended because a package that it needs was restarted. That is no failure of its own.
    bool counts = !looked_unsteady_ && !needed_repairs_;
    if (!resource || (counts && config_.resource_restart && seen.restarts >= *config_.resource_restart)) return false;
    // Something else comes or goes just now, or this daemon does not know yet what has been decided since it was
    // restarted; it is looked at again.
    if (needed_repairs_ || behind_ || waiting_ || changing_ != part_change::none || wants_record_ || record_after_ > 0)
        return look_soon_ = true;
    seen.gone = false;
    seen.broken = 0;
    if (counts) {
        tell("resource_restarted", what + "; restart " + std::to_string(++seen.restarts), part);
    } else {
        log_frame(what + "; it is started again, which does not count: what the package needs has restarted", out);
    }
    changing_resource_ = part;
    call_own_resource(part_change::stopping_resource, "stop", out);
    return true;
}

void runner::call_own_resource(part_change now, const char* verb, effects& out) {
    waiting_ = out.new_request();
    changing_ = now;
    bool looks = now == part_change::checking_resource;
    auto limit =
        looks ? look_patience : call_limit({step::kind_type::resource, 0}, now == part_change::starting_resource);
    out.add(call_plugin{waiting_, config_.name + "/" + changing_resource_, verb, environment_, limit});
}

// True when this is what was waited for.
bool runner::repair_cleared(const package_cleared& item, effects& out) {
    if (changing_ != part_change::clearing_resource) return false;
    changing_ = part_change::none;
    tell_left(item, out);
    if (phase_ != runner_phase::running || halt_asked_) {
        change_ended(phase_ == runner_phase::halting, out);
    } else {
        call_own_resource(part_change::checking_resource, "status", out);
    }
    return true;
}

// Nothing is started beside what has not ended: its plugin is asked. True when more of it is under way.
bool runner::repair_goes_on(part_change ended, const plugin_answer& item, effects& out) {
    if (phase_ != runner_phase::running || halt_asked_) return false;
    auto said = item.text.empty() ? std::string(to_string(item.outcome)) : item.text;
    bool down = item.outcome == call_outcome::not_running;
    if (ended == part_change::stopping_resource && (down || item.outcome == call_outcome::ok)) {
        // Workers may live on without their server, and hold its port.
        waiting_ = out.new_request();
        changing_ = part_change::clearing_resource;
        out.add(clear_package{waiting_, config_.name, changing_resource_});
        return true;
    }
    if (ended == part_change::checking_resource && down) {
        call_own_resource(part_change::starting_resource, "start", out);
        return true;
    }
    if (ended == part_change::starting_resource && item.outcome == call_outcome::ok) {
        look_soon_ = true;
        return false;
    }
    hurried_ = true;
    part_failed(
        changing_resource_ + (ended == part_change::starting_resource ? " did not start again" : " did not end"), said,
        out);
    return false;
}

}  // namespace mainstay::node
