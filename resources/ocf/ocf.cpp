// ocf: start, stop and monitor of an OCF resource agent. The exit code of a start is believed only if `monitor` agrees.
#include <mainstay/plugin.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <string>

#include "agent_words.hpp"
#include "base/ocf_agent.hpp"
#include "base/standby_suffix.hpp"
#include "common/run_command.hpp"
#include "common/text.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace kit = mainstay::kit;
namespace ocf = mainstay::ocf;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

enum code { success = 0, bad_arguments = 2, no_permission = 4, not_installed, not_configured, stopped, degraded = 190 };

// The agent can't work on this machine, or not with these parameters.
bool is_unfit(const kit::command_end& end) {
    return end.exited_with(bad_arguments) || end.exited_with(no_permission) || end.exited_with(not_installed) ||
           end.exited_with(not_configured);
}

// Agents name their files after it, so each process of a resource must have the same one.
std::string instance_for_agent(std::string name) {
    if (name.ends_with(mainstay::standby_suffix)) name.erase(name.rfind(':'));
    if (const auto slash = name.find('/'); slash != std::string::npos) name.replace(slash, 1, "__");
    return name;
}

class ocf_resource {
public:
    static constexpr sdk::about about{"ocf", "1.0", "a service driven by an OCF resource agent"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "agent", .required = true, .help = "the agent, such as ocf:heartbeat:nginx, or its path"},
        sdk::param{.name = "parameters",
                   .help = "the agent's own parameters, as words NAME=VALUE; single quotes keep blanks in a value"},
        sdk::param{.name = "secret_parameters",
                   .secret = true,
                   .help = "more of those, which reports and lists of changes leave out"},
        sdk::param{.name = "start_timeout",
                   .type = sdk::type::duration,
                   .fallback = "0s",
                   .minimum = 0,
                   .maximum = 86'400'000,
                   .help = "time limit for `start`; then the agent is killed and the start has failed. 0 = no limit"},
        sdk::param{.name = "stop_timeout",
                   .type = sdk::type::duration,
                   .fallback = "120s",
                   .minimum = 1000,
                   .maximum = 86'400'000,
                   .help = "time limit for `stop`; many agents kill their server shortly before it"},
        sdk::param{.name = "status_timeout",
                   .type = sdk::type::duration,
                   .fallback = "20s",
                   .minimum = 100,
                   .maximum = 25'000,
                   .help = "time limit for `monitor`; then the agent is killed and the resource counts as broken"}};

    explicit ocf_resource(const sdk::setup& setup)
        : params_(setup.params),
          agent_(mainstay::ocf_agent_path(params_.text("agent"))),
          instance_(instance_for_agent(setup.instance)),
          is_on_standby_(setup.instance.ends_with(mainstay::standby_suffix)) {
        if (!agent_.is_absolute())
            throw sdk::refused("agent '" + agent_.string() +
                               "' is neither an absolute path nor like ocf:heartbeat:nginx");
        for (const char* name : {"parameters", "secret_parameters"})
            if (auto wrong = ocf::read_values(params_.text(name), values_); !wrong.empty())
                throw sdk::refused(name + (": " + wrong));
    }

    // The agent would ignore a misspelt name, and start its server with a default.
    sdk::answer prepare() {
        const auto end = run("meta-data", params_.duration("status_timeout"));
        if (!end.exited_with(success)) return {sdk::outcome::unknown, words("meta-data", end)};
        ocf::agent_values secrets;
        (void)ocf::read_values(params_.text("secret_parameters"), secrets);  // the constructor has checked them
        const auto wrong = ocf::against_values(values_, secrets, end.output);
        return wrong.empty() ? sdk::answer{sdk::outcome::ok, {}}
                             : sdk::answer{sdk::outcome::failed, agent_.string() + ' ' + wrong};
    }

    // If the agent can't work here, the answer is not_running. Else a stop would follow, fail, and block the failover.
    sdk::answer start() {
        if (auto described = prepare(); described.outcome != sdk::outcome::ok) return unless_it_runs(described);
        // Not `validate-all`: Pacemaker does not ask it either, and it refuses settings that work.
        if (const auto end = run("monitor", params_.duration("status_timeout")); is_unfit(end))
            return {sdk::outcome::not_running, words("monitor", end)};
        const auto limit = params_.duration("start_timeout");
        const auto end = run("start", limit == 0ms ? milliseconds(7 * 24h) : limit);
        if (!end.exited_with(success)) return {sdk::outcome::failed, words("start", end)};
        auto seen = status();
        if (seen.outcome == sdk::outcome::ok) return seen;
        return {sdk::outcome::failed, "its start has succeeded, but " + seen.text};
    }

    // The daemon asks for the status next. A second `monitor` would only make the halt longer.
    sdk::answer stop() {
        was_running_ = false;
        const auto end = run("stop", params_.duration("stop_timeout"));
        if (end.exited_with(success) || end.exited_with(stopped)) return {sdk::outcome::ok, {}};
        // After a start that was refused for its parameters, the stop is refused too.
        if (is_unfit(end) && status().outcome == sdk::outcome::not_running) return {sdk::outcome::ok, {}};
        return {sdk::outcome::failed, words("stop", end)};
    }

    sdk::answer status() {
        const auto end = run("monitor", params_.duration("status_timeout"));
        if (is_on_standby_ && end.what != kit::command_end::how::timed_out && !end.exited_with(success))
            if (const auto described = prepare(); described.outcome != sdk::outcome::ok)
                return {sdk::outcome::unknown, mainstay::agent_is_unfit + described.text};
        if (end.exited_with(stopped)) return {sdk::outcome::not_running, words("monitor", end)};
        if (end.exited_with(success) || end.exited_with(degraded)) {
            was_running_ = true;
            return {sdk::outcome::ok, {}};
        }
        // A monitor that asks its server hangs together with it. But on a standby, an error does not show that one
        // runs.
        const bool is_blind = is_on_standby_ || end.what == kit::command_end::how::not_started || is_unfit(end) ||
                              end.exited_with(126) || end.exited_with(127);
        return {is_blind ? sdk::outcome::unknown : sdk::outcome::failed, words("monitor", end)};
    }

private:
    // Only `failed` is followed by a stop.
    sdk::answer unless_it_runs(const sdk::answer& described) {
        const auto seen = status().outcome;
        // An agent that can't even describe itself fails at `monitor` too.
        const bool runs =
            seen == sdk::outcome::ok || (seen == sdk::outcome::failed && described.outcome == sdk::outcome::failed);
        return {runs ? sdk::outcome::failed : sdk::outcome::not_running, described.text};
    }

    [[nodiscard]] std::string words(const char* action, const kit::command_end& end) const {
        const auto reason = ocf::exit_reason(end.output);
        const bool has_reason = end.what == kit::command_end::how::exited && !reason.empty();
        return agent_.string() + ' ' + action + ": " +
               (has_reason ? "exit code " + std::to_string(end.code) + ", said: " + reason : end.text());
    }

    [[nodiscard]] kit::command_end run(const std::string& action, milliseconds timeout) const {
        (void)::mkdir("/run/resource-agents", 0755);
        // With the interval 0 it is a probe: the agent then does not expect the package's disks to be mounted.
        const bool is_repeated = action == "monitor" && was_running_;
        kit::command call{.argv = {agent_, action},
                          .environment = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
                                          {"HOME", "/"},
                                          {"LC_ALL", "C"},
                                          {"HA_LOGFACILITY", "none"},
                                          {"OCF_ROOT", mainstay::ocf_root},
                                          {"OCF_RA_VERSION_MAJOR", "1"},
                                          {"OCF_RA_VERSION_MINOR", "1"},
                                          {"OCF_RESOURCE_INSTANCE", instance_},
                                          {"OCF_RESOURCE_PROVIDER", agent_.parent_path().filename()},
                                          {"OCF_RESOURCE_TYPE", agent_.filename()},
                                          {"OCF_RESKEY_CRM_meta_interval", is_repeated ? "10000" : "0"},
                                          {"OCF_RESKEY_CRM_meta_timeout", std::to_string(timeout.count())}},
                          .timeout = timeout,
                          .dies_with_us = false,
                          .keep = action == "meta-data" ? std::size_t{1} << 20U : 4096,
                          .starts_a_server = action == "start"};
        for (const auto& [name, value] : values_) call.environment.emplace_back("OCF_RESKEY_" + name, value);
        return kit::run_command(call);
    }

    sdk::values params_;
    std::filesystem::path agent_;
    std::string instance_;
    bool is_on_standby_;
    ocf::agent_values values_;
    bool was_running_ = false;
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(ocf_resource)
