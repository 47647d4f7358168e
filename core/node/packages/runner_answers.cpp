// A service runs when it answers. The runner starts the commands that service_watch asks for, and acts on its verdicts.
#include <algorithm>

#include "cluster/service_warnings.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::node {

using cluster::report;

service_watch::terms runner::terms_of(std::size_t index) const {
    bool failing = hurried_ || condition_failed_;
    return {config_.services[index].probes, config_.run_script_timeout, phase_ == runner_phase::starting,
            !maintained_ && !failing};
}

bool runner::awaits_services() const {
    return phase_ == runner_phase::starting && begun_ > 0 && steps()[begun_ - 1].kind == step::kind_type::services;
}

// A service that has ended in maintenance is not started again, so nobody waits for it.
bool runner::services_ready() const {
    return std::none_of(services_.begin(), services_.end(), [](const auto& item) {
        return item.watch.is_awaited() || (!item.watch.was_ready() && item.restart_at != never);
    });
}

void runner::ask_services(time_point now, effects& out) {
    if (behind_) return;
    for (std::size_t i = 0; i < services_.size(); ++i) {
        if (phase_ != runner_phase::starting && phase_ != runner_phase::running) return;
        act_on(i, services_[i].watch.tick(terms_of(i), now, out), now, out);
    }
    if (!hurried_ && awaits_services() && services_ready()) next_start(out);
}

bool runner::answer_came(const process_exited& item, time_point now, effects& out) {
    for (std::size_t i = 0; i < services_.size(); ++i) {
        auto& watch = services_[i].watch;
        if (watch.command() != item.request) continue;
        act_on(i, watch.command_ended(item, terms_of(i), now), now, out);
        ask_services(now, out);
        return true;
    }
    return false;
}

void runner::act_on(std::size_t index, service_watch::verdict what, time_point now, effects& out) {
    using verdict = service_watch::verdict;
    auto& watch = services_[index].watch;
    const auto& config = config_.services[index];
    if (what == verdict::run_command) {
        auto run = watch.is_awaited() ? service_process(index, "ready:", config.probes.ready_command, out)
                                      : service_process(index, "check:", config.probes.check_command, out);
        run.timeout = config.probes.timeout;
        watch.command_runs(run.request, terms_of(index), now);
        out.add(std::move(run));
    } else if (what == verdict::does_not_end) {
        service_dead(index, watch.failure() + "; SIGKILL does not end it", out);
    } else if (what != verdict::nothing && phase_ == runner_phase::starting) {
        auto how = what == verdict::late ? report::start_timeout : report::start_exit_2;
        hurried_ = fails_fast(how);  // the node is reset, and the start must not go on meanwhile
        failed(how, "service " + config.name + " " + watch.failure(), false, out);
    } else if (what != verdict::nothing) {
        // The rest is as after any other end of the service.
        auto grace = time_to_end(index);
        watch.service_ends(now + grace, out);
        out.add(kill_process{services_[index].process, grace});
    }
    tell_watch(index);
}

void runner::tell_watch(std::size_t index) {
    auto word = services_[index].watch.take_word();
    const auto& name = config_.services[index].name;
    if (word) tell(word->event.c_str(), "service " + name + " " + word->text, cluster::answers_part(name));
}

void runner::stop_asking(effects& out) {
    for (auto& item : services_) item.watch.stop(out);
}

// ---- after a daemon restart ----------------------------------------------------------------------

// If all services run, every step before them has succeeded. A long recovery need not begin again on another node.
bool runner::resume_start() {
    bool awaited = false;
    for (std::size_t i = 0; i < services_.size(); ++i) {
        if (!config_.services[i].by_script() && !services_[i].process) return false;
        awaited = awaited || !config_.services[i].probes.ready_command.empty();
    }
    if (!awaited || !orphans_.empty()) return false;
    phase_ = runner_phase::starting;
    while (begun_ > 0 && !awaits_services()) --begun_;
    return true;
}

void runner::resume_asking(const cluster::state& known) {
    if (!behind_ || halt_asked_) return;
    for (std::size_t i = 0; i < services_.size(); ++i)
        services_[i].watch.resume(terms_of(i), cluster::service_warning(known, config_.name, config_.services[i].name));
    // The next look that finds the part well takes the former daemon's warning back.
    for (const char* event : {"resource_in_doubt", "resource_down"})
        for (const auto& part : cluster::parts_warned_of(known, config_.name, event)) seen_[part].doubt = event;
}

}  // namespace mainstay::node
