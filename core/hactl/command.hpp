// One command of hactl, and what all commands share.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string_view>

#include "hactl/cli.hpp"
#include "model/syntax/parse.hpp"

namespace mainstay::hactl {

struct context {
    const invocation& given;
    const surroundings& around;
    const console& to;  // of `around`, with --json taken into account
};

struct command {
    std::string_view name;       // "package move", or one word
    std::string_view arguments;  // for people: "PACKAGE [NODE]"
    std::string_view help;
    std::size_t words_min;
    std::size_t words_max;
    std::string_view options;  // their names, separated by blanks; --socket, --json and --help always work
    exit_code (*run)(context&);
    std::string_view example;  // its arguments and options
};

[[nodiscard]] std::span<const command> commands();

// Splits a comma-separated list.
[[nodiscard]] std::vector<std::string> names_in(const std::string& list);

// Reports on stderr (or as JSON on stdout) and gives the exit code back.
exit_code report(const context& c, const call_error& error);
exit_code refuse(const context& c, std::string why);

template <class T>
using reply = std::expected<T, call_error>;
[[nodiscard]] std::unexpected<call_error> refusal(std::string why);

// The directory of the administration socket.
[[nodiscard]] std::string run_dir(const context& c);

// Sends a request that only reads. Prints nothing.
[[nodiscard]] reply<nlohmann::json> ask_daemon(const context& c, const std::string& method,
                                               const nlohmann::json& params);
// Sends a request that changes something. Prints its steps as they come, but not its result.
[[nodiscard]] reply<nlohmann::json> perform(const context& c, const std::string& method, nlohmann::json params);
// Prints the `problems` and `changes` of a result.
void show_changes(const context& c, const nlohmann::json& answer);
// Ends a command: prints the problems, changes and `text` of the result, or the error.
exit_code show_result(const context& c, const reply<nlohmann::json>& answer);
exit_code say_done(const context& c, const std::string& text, bool changed);
// Asks at the terminal. Without a terminal the answer is no.
[[nodiscard]] bool says_yes(const context& c, const std::string& question);
exit_code show_plan(const context& c, const nlohmann::json& plan);

// Sends a request, and prints its result as JSON or hands it to `show`. The exit code comes from `show`; with --json it
// comes from `verdict`, if that is set.
exit_code read(const context& c, const std::string& method, const nlohmann::json& params,
               const std::function<exit_code(const nlohmann::json&)>& show,
               const std::function<exit_code(const nlohmann::json&)>& verdict = {});
// Sends a request that changes something, prints its steps as they come, and prints its `text` at the end. With --plan
// it only shows what would change.
exit_code act(const context& c, const std::string& method, nlohmann::json params);

// In commands_quorum.cpp.
exit_code proof(context& c);
exit_code timing(context& c);
exit_code node_fence(context& c);
exit_code cluster_run(context& c);

// In commands_simulate.cpp.
exit_code simulate(context& c);

// In commands_condition.cpp.
exit_code resource_set(context& c);
exit_code resource_get(context& c);
exit_code resource_list(context& c);
exit_code package_maintenance(context& c);
exit_code package_pin(context& c);
exit_code package_unpin(context& c);

// In commands_node.cpp, commands_cluster.cpp, commands_key.cpp and commands_arbitrator.cpp.
exit_code node_reset(context& c);
exit_code cluster_check(context& c);
exit_code cluster_apply(context& c);
// Reads the usual files if `names` is empty. For a file that can't be read, the entry holds the reason.
[[nodiscard]] std::vector<named_text> read_files(const context& c, const std::vector<std::string>& names);
[[nodiscard]] nlohmann::json files_json(const std::vector<named_text>& files);
exit_code key_new(context& c);
// The result of cluster.check, from this machine alone.
[[nodiscard]] nlohmann::json check_without_daemon(const context& c, const std::vector<named_text>& files);
exit_code arbitrator_status(context& c);
exit_code arbitrator_format(context& c);

// In commands_files.cpp and commands_members.cpp.
exit_code cluster_get(context& c);
exit_code package_add(context& c);
exit_code package_change(context& c);
exit_code package_remove(context& c);
exit_code edit(context& c);
exit_code node_add(context& c);
exit_code node_remove(context& c);
exit_code stonith_add(context& c);
exit_code stonith_remove(context& c);

// In commands_init.cpp, commands_invite.cpp and commands_join.cpp.
exit_code cluster_init(context& c);
exit_code cluster_invite(context& c);
exit_code cluster_join(context& c);
// Returns host, token and text. An open invitation is used again, unless `anew` is set.
[[nodiscard]] reply<nlohmann::json> open_invitation(const context& c, bool anew);
[[nodiscard]] std::uint16_t join_port_of(const invocation& given);

// In commands_convert.cpp.
exit_code convert_command(context& c);

// In commands_plugins.cpp and commands_plugin_try.cpp.
exit_code plugin_try(context& c);
exit_code plugin_list(context& c);
exit_code plugin_info(context& c);

// In commands_report.cpp.
exit_code write_report(context& c);

}  // namespace mainstay::hactl
