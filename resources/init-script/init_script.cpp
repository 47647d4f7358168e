// init-script: the exit codes of `status` are 0 = running; 1, 2 and 3 = not running (1 and 2 left a file behind);
// others = unknown. The exit codes of start and stop are believed only if `status` agrees.
#include <mainstay/plugin.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "base/broken_script.hpp"
#include "base/halt_words.hpp"
#include "common/processes.hpp"
#include "common/run_command.hpp"
#include "common/text.hpp"
#include "guard/writers.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace kit = mainstay::kit;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds no_limit = 7 * 24h;

bool says_running(const std::string& output) {
    std::string lower = output;
    for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    if (lower.contains("not running")) return false;
    return lower.contains("running") || output.contains("OK");
}

class init_script {
public:
    static constexpr sdk::about about{"init-script", "1.0", "a service driven by its init script"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "script",
                   .required = true,
                   .help = "path of the script, or its name in /etc/init.d; the node must not start it at boot"},
        sdk::param{.name = "arguments",
                   .help = "words that the script gets before start, stop or status, as Heartbeat's scripts do"},
        sdk::param{.name = "status_by",
                   .type = sdk::type::choice,
                   .fallback = "exit_code",
                   .choices = "exit_code|output",
                   .help = "output: the service runs if `status` prints running or OK, and not `not running`; "
                           "Heartbeat's scripts answer like that"},
        sdk::param{
            .name = "start_timeout",
            .type = sdk::type::duration,
            .fallback = "0s",
            .minimum = 0,
            .maximum = 86'400'000,
            .help = "time limit for `start`; then the script is killed and the start has failed. 0 = no limit, because "
                    "a database may need long to recover and would have to begin again on the next node"},
        sdk::param{.name = "stop_timeout",
                   .type = sdk::type::duration,
                   .fallback = "60s",
                   .minimum = 100,
                   .maximum = 86'400'000,
                   .help = "time limit for `stop`, until `status` says not running"},
        sdk::param{.name = "status_timeout",
                   .type = sdk::type::duration,
                   .fallback = "10s",
                   .minimum = 100,
                   .maximum = 3'600'000,
                   .help = "time limit for `status`; then the script is killed and the state is unknown"},
        sdk::param{.name = "settle_time",
                   .type = sdk::type::duration,
                   .fallback = "3s",
                   .minimum = 0,
                   .maximum = 600'000,
                   .help = "how long after `start` the status may still say not running"}};

    explicit init_script(const sdk::setup& setup) : params_(setup.params), script_(params_.text("script")) {
        if (!script_.contains('/')) script_ = "/etc/init.d/" + script_;
        if (script_.front() != '/')
            throw sdk::refused("script '" + script_ + "' is neither an absolute path nor a name in /etc/init.d");
    }

    sdk::answer start() {
        if (auto text = script_problem(); !text.empty()) return {sdk::outcome::not_running, text};
        const auto before = run("status", params_.duration("status_timeout"));
        if (is_broken(before) || !missing_daemon(before).empty())
            return {sdk::outcome::not_running, state_in(before).text};
        if (state_in(before).outcome == sdk::outcome::ok) return {sdk::outcome::ok, script_ + " was already running"};
        const auto limit = params_.duration("start_timeout");
        auto end = run("start", limit == 0ms ? no_limit : limit);
        if (!end.exited_with(0)) return {sdk::outcome::failed, script_ + " start: " + end.text()};
        auto seen = wait_for(sdk::outcome::ok, params_.duration("settle_time"));
        if (seen.outcome == sdk::outcome::not_running)
            return {sdk::outcome::failed, script_ + " start succeeded, but its status says: " + seen.text};
        // If the script has no usable status, we believe its start.
        return {sdk::outcome::ok, seen.outcome == sdk::outcome::ok ? "" : "not verified: " + seen.text};
    }

    sdk::answer stop() {
        if (auto text = script_problem(); !text.empty()) return {sdk::outcome::unknown, text};
        const bool is_restarted = wait_for_restart_by_hand();
        const auto deadline = clock::now() + params_.duration("stop_timeout");
        auto end = run("stop", params_.duration("stop_timeout"));
        if (is_restarted) {
            kit::end_with_descendants(restarts_by_hand(), 2s);
            // It may have started the server during our stop.
            if (wait_for(sdk::outcome::ok, params_.duration("settle_time")).outcome == sdk::outcome::ok)
                end = run("stop", params_.duration("stop_timeout"));
        }
        // Dead processes may count as alive until somebody has reaped them.
        auto seen = wait_for(sdk::outcome::not_running,
                             std::max(1ms, std::chrono::duration_cast<milliseconds>(deadline - clock::now())));
        if (seen.outcome == sdk::outcome::not_running) return {sdk::outcome::ok, {}};
        if (seen.outcome == sdk::outcome::ok)
            return {sdk::outcome::failed, script_ + " is still running after stop (" + end.text() + ")"};
        return {sdk::outcome::unknown, script_ + " stop: " + end.text() + "; " + seen.text};
    }

    sdk::answer status() {
        if (auto text = script_problem(); !text.empty()) return {sdk::outcome::unknown, text};
        const auto end = run("status", params_.duration("status_timeout"));
        if (!is_broken(end) || !mainstay::has_syntax_error(end.output)) return state_in(end);
        // Mainstay believes these last words only in a text without the output of a script.
        return {sdk::outcome::unknown,
                script_ + " status: exit 2 with a syntax error. Repair the script" + mainstay::or_halt_fails};
    }

private:
    [[nodiscard]] std::vector<kit::process> restarts_by_hand() const {
        std::vector<std::string> call{script_};
        std::istringstream arguments(params_.text("arguments"));
        for (std::string word; arguments >> word;) call.push_back(word);
        return kit::restarts_by_hand(call);
    }

    // In the middle of such a restart the server looks dead, and it would come back after the failover. True if there
    // is one.
    bool wait_for_restart_by_hand() {
        if (restarts_by_hand().empty()) return false;
        const auto deadline = clock::now() + std::min<milliseconds>(params_.duration("stop_timeout"), 15s);
        while (clock::now() < deadline && status().outcome != sdk::outcome::ok && !restarts_by_hand().empty())
            std::this_thread::sleep_for(200ms);
        return true;
    }

    static bool is_broken(const kit::command_end& end) {
        return end.exited_with(2) && mainstay::may_be_broken_script(end.output);
    }

    // Debian keeps the script when its server is removed. It then exits with 0 and without a word, also for `status`.
    [[nodiscard]] std::string missing_daemon(const kit::command_end& end) const {
        if (!end.exited_with(0) || !end.output.empty()) return {};
        std::ifstream script(script_);
        std::string program;
        for (std::string line; std::getline(script, line);) {
            std::erase(line, '"');
            if (line.starts_with("DAEMON=")) program = line.substr(line.find('=') + 1);
            if (!line.contains(" $DAEMON ") || !line.ends_with("|| exit 0")) continue;
            const bool is_path = program.starts_with('/') && program.find_first_of("$`'; \t") == std::string::npos;
            return is_path && ::access(program.c_str(), X_OK) != 0 ? program : "";
        }
        return {};
    }

    [[nodiscard]] sdk::answer state_in(const kit::command_end& end) const {
        auto text = script_ + " status: " + end.text();
        if (is_broken(end)) return {sdk::outcome::unknown, text};
        if (auto program = missing_daemon(end); !program.empty())
            return {sdk::outcome::unknown, script_ + " does nothing, because " + program + " is missing"};
        // With 126 and 127 the shell says that it could not run something.
        if (params_.text("status_by") == "output" && end.what == kit::command_end::how::exited && end.code < 126)
            return says_running(end.output) ? sdk::answer{sdk::outcome::ok, {}}
                                            : sdk::answer{sdk::outcome::not_running, text};
        if (end.exited_with(0)) return {sdk::outcome::ok, {}};
        if (end.exited_with(1) || end.exited_with(2) || end.exited_with(3)) return {sdk::outcome::not_running, text};
        return {sdk::outcome::unknown, text};
    }

    [[nodiscard]] std::string script_problem() const {
        struct stat info{};
        if (::stat(script_.c_str(), &info) != 0) return script_ + ": " + kit::error_text(errno);
        if (!S_ISREG(info.st_mode)) return script_ + " is not a file";
        if (::access(script_.c_str(), X_OK) != 0) return script_ + " is not executable";
        if (info.st_size == 0) return script_ + " is empty";
        return mainstay::guard::against_running({script_});
    }

    [[nodiscard]] kit::command_end run(const char* action, milliseconds timeout) const {
        std::vector<std::string> argv{script_};
        std::istringstream arguments(params_.text("arguments"));
        for (std::string word; arguments >> word;) argv.push_back(word);
        argv.emplace_back(action);
        return kit::run_command(
            {.argv = argv,
             // Debian's scripts would hand the call on to systemd, which would own
             // the service then.
             .environment = {{"SYSTEMCTL_SKIP_REDIRECT", "1"},
                             {"_SYSTEMCTL_SKIP_REDIRECT", "1"},  // pg_ctlcluster knows only this name
                             {"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
                             {"HOME", "/"},
                             {"LC_ALL", "C"}},
             .timeout = timeout,
             .dies_with_us = false,
             .starts_a_server = std::string_view(action) == "start"});
    }

    // Asks until the state is the wanted one, or cannot be known, or the time is over.
    sdk::answer wait_for(sdk::outcome wanted, milliseconds patience) {
        const auto deadline = clock::now() + patience;
        for (auto pause = 20ms;; pause = std::min<milliseconds>(pause * 2, 500ms)) {
            auto seen = status();
            if (seen.outcome == wanted || seen.outcome == sdk::outcome::unknown) return seen;
            if (clock::now() + pause >= deadline) return seen;
            std::this_thread::sleep_for(pause);
        }
    }

    sdk::values params_;
    std::string script_;
};

}  // namespace

MAINSTAY_RESOURCE_PLUGIN(init_script)
