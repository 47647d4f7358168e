// The services of a generation: started, watched, restarted (SG 4.5, 4.6), ended.
#include <algorithm>
#include <cctype>
#include <cstring>
#include <utility>

#include "base/mutation.hpp"
#include "node/packages/exit_text.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::node {

using cluster::report;

namespace {

// A server that hangs, as a probe has found, does not end by SIGTERM: who waits for it waits in vain.
constexpr duration halt_after_failure_max{10'000'000};

// One program by its path with plain words takes the place of the shell, and its end is told as it was. All else is the
// shell's own to run; the whole tree is ended with it.
std::string for_shell(const std::string& command) {
    auto plain = [](unsigned char c) { return std::isalnum(c) != 0 || std::strchr("_/.,:+@%^-=${} \t", c) != nullptr; };
    bool simple = command.starts_with('/') && command.find('\0') == std::string::npos &&
                  std::all_of(command.begin(), command.end(), plain);
    return simple ? "exec " + command : command;
}

}  // namespace

run_process runner::service_process(std::size_t index, const char* kind, const std::string& command,
                                    effects& out) const {
    const auto& now = services_[index];
    run_process item;
    item.request = out.new_request();
    item.package = config_.name;
    item.label = kind + config_.services[index].name;
    item.argv = {"/bin/sh", "-c", for_shell(command)};
    item.environment = environment_;
    // SG 4.5: so that the service can see that it is a restart.
    item.environment.emplace_back("service_restart", std::to_string(now.restarts));
    item.environment.emplace_back("SERVICE_RESTART_COUNT", std::to_string(now.restarts));
    item.environment.emplace_back("MAINSTAY_SERVICE", config_.services[index].name);
    item.log_file = config_.script_log_file;
    return item;
}

void runner::start_service(std::size_t index, effects& out) {
    auto& now = services_[index];
    const auto& config = config_.services[index];
    auto item = service_process(
        index, "service:", config.by_script() ? parts_.services[config.name].command : config.command, out);
    item.service = true;
    now.process = item.request;
    now.watch.begin(terms_of(index));
    log_step("service " + config.name + ": started" +
                 (now.restarts > 0 ? ", restart " + std::to_string(now.restarts) : std::string()),
             out);
    out.add(std::move(item));
}

// SG restarts at once. So does this, except for a service that dies young again and again: it would
// fill the log and the machine.
void runner::restart_later(std::size_t index, time_point now, effects& out) {
    constexpr duration young{1'000'000};
    constexpr duration back_off_first{100'000};
    constexpr duration back_off_max{5'000'000};
    auto& item = services_[index];
    bool died_young = item.started != time_point::min() && now - item.started < young;
    if (!died_young || item.restarts <= 1) {
        item.back_off = duration{0};
        item.started = now;
        return start_service(index, out);
    }
    item.back_off = std::clamp(item.back_off * 2, back_off_first, back_off_max);
    item.restart_at = now + item.back_off;
}

// One that heals starts anew with the daemon: nobody knows how long it has been well.
void runner::restarts_counted(const std::map<std::string, std::uint32_t>& counts) {
    for (std::size_t i = 0; i < services_.size(); ++i) {
        const auto& config = config_.services[i];
        auto found = counts.find(config.name);
        bool counts_on = found != counts.end() && !config.by_script() && !config.restart_heal;
        if (counts_on) services_[i].restarts = std::max(services_[i].restarts, found->second);
    }
    for (const auto& resource : config_.resources) {
        auto found = counts.find(cluster::restarts_of_resource + resource.name);
        if (found == counts.end()) continue;
        auto& known = seen_[resource.name].restarts;
        known = std::max(known, found->second);
    }
}

void runner::reset_restarts(const std::string& named) {
    for (std::size_t i = 0; i < services_.size(); ++i) {
        const auto& name = config_.services[i].name;
        if (!named.empty() && name != named) continue;
        services_[i].restarts = 0;
        services_[i].back_off = duration{0};
        if (std::exchange(services_[i].steady_at, never) != never)
            tell("step_over", "service " + name + " is counted anew", "service " + name);
        if (auto given = parts_.services.find(name); given != parts_.services.end()) given->second.restarts = 0;
    }
}

// "Running" is what the package is, and nobody is served.
void runner::tell_unsteady(std::size_t index, const std::string& how, time_point at) {
    constexpr std::uint32_t often = 5;
    constexpr duration lives{30'000'000};
    auto& item = services_[index];
    if (item.back_off.count() == 0 || item.restarts < often) return;
    auto part = "service " + config_.services[index].name;
    if (item.steady_at == never)
        tell("service_unsteady", part + " ends again and again, soon after each start: " + how, part);
    item.steady_at = at + item.back_off + lives;
}

void runner::tick(time_point now, effects& out) {
    for (std::size_t i = 0; i < services_.size(); ++i) {
        if (now >= services_[i].steady_at) {
            services_[i].steady_at = never;
            auto part = "service " + config_.services[i].name;
            tell("step_over", part + " stays up", part);
        }
        if (services_[i].restart_at > now) continue;
        services_[i].restart_at = never;
        services_[i].started = now;
        bool runs = phase_ == runner_phase::running || phase_ == runner_phase::starting;
        if (!runs) continue;
        maintained_ ? ended_in_maintenance(i, "was about to be restarted") : start_service(i, out);
    }
    change_later(now, out);
    ask_services(now, out);
    probe_again(now, out);
    look(now, out);
    watch_step(now);
}

void runner::ended_in_maintenance(std::size_t index, const std::string& how) {
    services_[index].watch.take_back_warning("has ended");
    runner_news ended;
    ended.service = config_.services[index].name;
    ended.detail = how;
    ended.ignored = true;
    news_.push_back(std::move(ended));
}

void runner::service_ended(std::size_t index, const process_exited& item, time_point at, effects& out) {
    auto& now = services_[index];
    const auto& config = config_.services[index];
    now.process = request_id{};
    now.watch.stop(out);
    bool halted = !now.halters.empty();
    if (halted) halted_by_script(index, out);
    if (phase_ == runner_phase::undoing || phase_ == runner_phase::halting) {
        if (services_gone(config.by_script()) && !waiting_ && orphans_.empty()) next_undo(out);
        return;
    }
    if (halted || phase_ == runner_phase::over) return;
    if (own_.services[index].leaving) {
        forget_service(index);
        return next_change(out);
    }
    // What the log still has to say may be that all of this is over.
    if (behind_) {
        now.unjudged = true;
        return;
    }
    // SG 4.6: any exit, even 0, is a failure.
    auto text = how_it_ended(item);
    if (item.code == 0 && !item.timed_out && !config.by_script())
        text += ": a service has to stay in the foreground, its end is a failure";
    if (!now.watch.failure().empty()) text = now.watch.failure();
    log_step("service " + config.name + ": " + text, out);
    if (maintained_) return ended_in_maintenance(index, text);
    if (at < unsteady_until_) {
        constexpr duration again{1'000'000};
        log_step("service " + config.name + " is started again, which does not count: what the package needs restarts",
                 out);
        now.restart_at = at + again;
        return;
    }
    bool healed = config.restart_heal && now.started != time_point::min() && at - now.started >= *config.restart_heal;
    if (healed && now.watch.was_ready()) now.restarts = 0;
    auto limit = restart_max(index);
    if (!limit || now.restarts < *limit) {
        ++now.restarts;
        if (config.by_script()) parts_.services[config.name].restarts = now.restarts;
        runner_news again;
        again.service = config.name;
        again.restarts = now.restarts;
        again.detail = text;
        news_.push_back(std::move(again));
        restart_later(index, at, out);
        tell_unsteady(index, text, at);
        return;
    }
    // SG 4.5: one that ends during the run script has failed after the start.
    if (phase_ == runner_phase::starting && waiting_ && config.by_script()) {
        now.failed = text;
        return;
    }
    service_dead(index, text, out);
}

void runner::service_dead(std::size_t index, const std::string& how, effects& out) {
    const auto& config = config_.services[index];
    hurried_ = true;
    if (awaits_services() && !config.fail_fast)
        return failed(report::start_exit_2, "service " + config.name + " ended during the start: " + how, false, out);
    runner_news dead;
    dead.report = report::service_failed;
    dead.detail = "service " + config.name + " " + how;
    dead.fail_fast = config.fail_fast;
    news_.push_back(std::move(dead));
    // SG 4.9: with fail fast the node is reset, no halt script runs.
    if (!config.fail_fast && !needed_) halt(out, "service " + config.name + " " + how);
}

std::vector<living_process> runner::living() const {
    std::vector<living_process> list;
    for (std::size_t i = 0; i < services_.size(); ++i)
        if (services_[i].process)
            list.push_back({services_[i].process, config_.name, "service:" + config_.services[i].name});
    return list;
}

bool runner::services_gone(bool by_script) const {
    for (std::size_t i = 0; i < services_.size(); ++i)
        if (config_.services[i].by_script() == by_script && services_[i].process) return false;
    return true;
}

duration runner::time_to_end(std::size_t index) const {
    if (mutated(mutation::no_time_to_end)) return duration{0};
    auto wanted = config_.services[index].halt_timeout;
    bool has_failed = hurried_ || !services_[index].watch.failure().empty();
    return has_failed ? std::min(wanted, halt_after_failure_max) : wanted;
}

// True when none of them is left.
bool runner::end_services(bool by_script, effects& out) {
    for (std::size_t i = 0; i < services_.size(); ++i)
        if (config_.services[i].by_script() == by_script) services_[i].restart_at = never;
    bool gone = services_gone(by_script);
    for (std::size_t i = 0; i < services_.size() && !gone && !killing_; ++i)
        if (config_.services[i].by_script() == by_script && services_[i].process && !services_[i].leaving)
            out.add(kill_process{services_[i].process, time_to_end(i)});
    killing_ = !gone;
    return gone;
}

}  // namespace mainstay::node
