#include "node/packages/maintenance_check.hpp"

#include <algorithm>
#include <utility>

#include "node/packages/exit_text.hpp"
#include "node/packages/service_watch.hpp"

namespace mainstay::node {
namespace {

constexpr duration longest_pause{10'000'000};

// A refusal says that this "is down".
std::string checked_by(const std::string& service) { return "what service " + service + " checks"; }

}  // namespace

void maintenance_check::ask_anew(effects& out) {
    stop(out);
    awaited_ = true;
    due_ = time_point::min();
}

void maintenance_check::command_runs(request_id process, time_point killed_at) {
    command_ = process;
    due_ = killed_at + longest_pause;
}

void maintenance_check::command_hangs(situation& now, const std::string& service) {
    due_ = never;
    tell(now, service, true, "the check hangs, and SIGKILL does not end it");
}

void maintenance_check::command_ended(situation& now, const service_config& service, const process_exited& exit,
                                      time_point at) {
    command_ = {};
    due_ = at + std::min(service.probes.interval, longest_pause);
    tell(now, service.name, is_failed_check(exit, service.probes.check_command), how_it_ended(exit));
}

// The first success is told too, because a former daemon may have told of a failure.
void maintenance_check::tell(situation& now, const std::string& service, bool fails, const std::string& how) {
    awaited_ = false;
    if (std::exchange(fails_, fails) == fails) return;
    const auto what = checked_by(service);
    fails ? now.tell("resource_down", what + ": " + how, what)
          : now.tell("step_over", "service " + service + " was checked: " + how, what);
}

void maintenance_check::stop(effects& out) {
    if (command_) out.add(kill_process{std::exchange(command_, {}), duration{0}});
    awaited_ = false;
    due_ = never;
}

void maintenance_check::take_back_warning(situation& now, const std::string& service) {
    if (std::exchange(fails_, std::nullopt) == true)
        now.tell("step_over", "service " + service + " is checked as usual", checked_by(service));
}

}  // namespace mainstay::node
