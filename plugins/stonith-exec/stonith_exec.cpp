// stonith-exec: a node's power switched by commands. Exit codes of `status` are those of the fence
// agents: 0 = on, 2 = off, anything else says nothing. `off` is done when status says off.
#include <mainstay/plugin.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <thread>

#include "base/broken_script.hpp"
#include "common/run_command.hpp"
#include "common/stonith_parameters.hpp"
#include "common/text.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace kit = mainstay::kit;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

class exec_device {
public:
    static constexpr sdk::about about{"stonith-exec", "1.0", "switches a node's power by running a command"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "command",
                   .type = sdk::type::command,
                   .scope = sdk::scope::either,
                   .help = "command for all actions; %a = off, on or status, %n = node, %p = plug; "
                           "status: exit code 0 = on, 2 = off"},
        sdk::param{.name = "off_command",
                   .type = sdk::type::command,
                   .scope = sdk::scope::either,
                   .help = "command that cuts the power, instead of `command`; exit code 0 = done"},
        sdk::param{.name = "on_command",
                   .type = sdk::type::command,
                   .scope = sdk::scope::either,
                   .help = "command that switches the power on, instead of `command`"},
        sdk::param{.name = "status_command",
                   .type = sdk::type::command,
                   .scope = sdk::scope::either,
                   .help = "command that reads the power state back, instead of `command`; exit code 0 = on, 2 = off"},
        sdk::param{.name = "plug",
                   .scope = sdk::scope::node,
                   .help = "the name of the node on the device; default: the node's own name"},
        kit::stonith_timeout,
        kit::stonith_assume_off_after(
            "assume that the node is off this long after `off`; only without a status command. This is a weak proof")};

    explicit exec_device(const sdk::setup& setup) : setup_(setup) {
        for (const auto& node : setup_.nodes) {
            for (std::string_view action : {"off", "on"}) {
                if (pattern(node, action).empty())
                    throw sdk::refused("node " + node.name + ": neither command nor " + std::string(action) +
                                       "_command is given");
            }
            for (std::string_view action : {"off", "on", "status"}) {
                if (!kit::expand(pattern(node, action), placeholders(node, action)))
                    throw sdk::refused("node " + node.name + ": the command '" + pattern(node, action) +
                                       "' has an unknown placeholder, known are %a, %n, %p and %%");
            }
            if (node.params.has("assume_off_after") && !pattern(node, "status").empty())
                throw sdk::refused("node " + node.name +
                                   ": assume_off_after is for devices without a status command, remove one of the two");
        }
    }

    sdk::answer off(std::string_view name) { return act(name, "off", sdk::outcome::off); }
    sdk::answer on(std::string_view name) { return act(name, "on", sdk::outcome::on); }

    sdk::answer status(std::string_view name) {
        const auto* node = setup_.find(name);
        if (node == nullptr) return unknown_node(name);
        if (pattern(*node, "status").empty()) return {sdk::outcome::unknown, "the device has no status command"};
        const auto deadline = clock::now() + node->params.duration("timeout");
        const auto end = run(*node, "status", deadline);
        // A doubt that would fail a fence has to show before that.
        if (auto doubt = end.exited_with(0) ? doubt_about(*node, end, deadline) : std::nullopt) return *doubt;
        return state_in(end, true);
    }

private:
    static std::string pattern(const sdk::node& node, std::string_view action) {
        auto own = node.params.text(std::string(action) + "_command");
        return own.empty() ? node.params.text("command") : own;
    }

    static std::map<char, std::string> placeholders(const sdk::node& node, std::string_view action) {
        return {{'a', std::string(action)}, {'n', kit::shell_word(node.name)}, {'p', kit::shell_word(plug(node))}};
    }

    static std::string command_line(const sdk::node& node, std::string_view action) {
        return kit::expand(pattern(node, action), placeholders(node, action)).value_or("");
    }

    static std::string plug(const sdk::node& node) {
        return node.params.has("plug") ? node.params.text("plug") : node.name;
    }

    static sdk::answer unknown_node(std::string_view name) {
        return {sdk::outcome::failed, "this device does not serve the node " + std::string(name)};
    }

    static kit::command_end run(const sdk::node& node, std::string_view action, clock::time_point deadline) {
        auto left = std::chrono::duration_cast<milliseconds>(deadline - clock::now());
        return kit::run_command({.argv = kit::shell_command(command_line(node, action)),
                                 .environment = {{"MAINSTAY_NODE", node.name},
                                                 {"MAINSTAY_ACTION", std::string(action)},
                                                 {"MAINSTAY_PLUG", plug(node)}},
                                 .timeout = std::max(left, 1ms)});
    }

    // A status often ends with a test. If the device has said nothing, that test lacks a word, and exits with 2.
    static bool ends_with_wrong_test(const std::string& output) {
        const auto last = kit::last_line(output);
        return last.contains(": [: ") || last.contains(": test: ");
    }

    static bool names_the_state(const kit::command_end& status) {
        const auto last = kit::last_line(status.output);
        const auto word = last.substr(last.rfind(' ') + 1);
        return status.exited_with(0) ? word == "on" || word == "ON" : word == "off" || word == "OFF";
    }

    // A broken script may exit with 2 without a message. Then it also does that for this node, which is on.
    [[nodiscard]] std::optional<sdk::answer> doubt_about(const sdk::node& node, const kit::command_end& status,
                                                         clock::time_point deadline) const {
        const auto* own = setup_.find(setup_.own_node);
        if (names_the_state(status) || own == nullptr) return std::nullopt;
        // A command that is the same for both nodes may always ask about the other one.
        if (command_line(*own, "status") == command_line(node, "status")) return std::nullopt;
        // Many machines can't reach their own BMC, so the wait is short. A broken script fails at once.
        const auto end = run(*own, "status", std::min(deadline, clock::now() + 1s));
        if (!end.exited_with(2) || names_the_state(end)) return std::nullopt;
        return sdk::answer{sdk::outcome::unknown, "the status command proves nothing, because it says off for " +
                                                      own->name + ", which is on: " + end.text()};
    }

    // A script that fails may exit with 2 as well. `with_words` shows what it has printed.
    static sdk::answer state_in(const kit::command_end& end, bool with_words = false) {
        if (end.exited_with(0)) return {sdk::outcome::on, "read back: on"};
        if (end.exited_with(2) && !mainstay::is_broken_script(end.output) && !ends_with_wrong_test(end.output))
            return {sdk::outcome::off, with_words ? "status command: " + end.text() : "read back: off"};
        return {sdk::outcome::unknown, "status command: " + end.text()};
    }

    sdk::answer act(std::string_view name, std::string_view action, sdk::outcome wanted) {
        const auto* node = setup_.find(name);
        if (node == nullptr) return unknown_node(name);
        const auto deadline = clock::now() + node->params.duration("timeout");
        auto end = run(*node, action, deadline);
        if (pattern(*node, "status").empty()) return without_read_back(*node, action, end);
        if (clock::now() + 1ms >= deadline)  // no time is left for the status, and that is not its fault
            return {sdk::outcome::unknown, std::string(action) + " command: " + end.text()};
        // Only the state counts, and devices switch with a delay. But after a failed `off`, exit code 2 of `status` may
        // also mean that it could not run.
        bool believed = action != "off" || end.exited_with(0);
        for (auto pause = 20ms;; pause = std::min<milliseconds>(pause * 2, 500ms)) {
            const auto status = run(*node, "status", deadline);
            auto seen = state_in(status);
            if (seen.outcome == wanted && believed)
                return action == "off" ? doubt_about(*node, status, deadline).value_or(seen) : seen;
            if (seen.outcome == wanted)
                return {sdk::outcome::unknown,
                        "status says off, which counts only if off exits with 0, also for a machine that is off "
                        "already; off command: " +
                            end.text()};
            if (clock::now() + pause >= deadline || !end.exited_with(0))
                return {sdk::outcome::unknown, std::string(action) + " command: " + end.text() + "; " + seen.text};
            std::this_thread::sleep_for(pause);
        }
    }

    static sdk::answer without_read_back(const sdk::node& node, std::string_view action, const kit::command_end& end) {
        if (!end.exited_with(0)) return {sdk::outcome::unknown, std::string(action) + " command: " + end.text()};
        if (action != "off" || !node.params.has("assume_off_after"))
            return {sdk::outcome::unknown, "the " + std::string(action) +
                                               " command succeeded, but without a status command nothing is proven"};
        std::this_thread::sleep_for(node.params.duration("assume_off_after"));
        return {sdk::outcome::off_assumed,
                "told to go off " + node.params.text("assume_off_after") + " ago, not read back"};
    }

    sdk::setup setup_;
};

}  // namespace

MAINSTAY_STONITH_PLUGIN(exec_device)
