// cluster join: this machine asks a node for the key and the configuration, and becomes a node itself.
#include <fmt/core.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <thread>

#include "hactl/fields.hpp"
#include "hactl/join_port.hpp"
#include "hactl/letting_in.hpp"
#include "hactl/one_change.hpp"
#include "hactl/own_machine.hpp"
#include "hactl/render.hpp"
#include "hactl/setting_up.hpp"
#include "model/node_changes.hpp"
#include "model/rules/service_copies.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/instance_configs.hpp"
#include "runtime/node_reports.hpp"
#include "runtime/own_files.hpp"
#include "runtime/program_files.hpp"

namespace mainstay::hactl {

using json = nlohmann::json;

namespace {

// It is there from the first request of a join until a join has seen this node come in, or the machine reboots.
std::string secret_file(const context& c) { return run_dir(c) + "-join"; }

// The inviting node knows this machine by it when it asks again.
std::string secret_of_joiner(const context& c) {
    auto path = secret_file(c);
    if (auto kept = runtime::read_text(path).text; !kept.empty() && runtime::against_own_file(path).empty())
        return kept;
    auto made = new_token();
    (void)runtime::replace_file(path, made, 0600);  // without the file, a second try needs a new token
    return made;
}

// As for init, "none" stands for no BMC.
std::string unless_none(const std::string& bmc) { return bmc == "none" ? std::string() : bmc; }

reply<json> ask_once(const context& c, const secret::key& token, const std::string& bmc) {
    json networks = json::array();
    for (const auto& item : own_addresses())
        networks.push_back({{"interface", item.interface}, {"address", item.address}});
    json question{{"name", c.around.node},         {"networks", std::move(networks)},
                  {"secret", secret_of_joiner(c)}, {"bmc", unless_none(bmc)},
                  {"force", c.given.force},        {"facts", runtime::report_of_machine("", "", 0)}};
    auto heard = ask_inviter(c.given.words.front(), join_port_of(c.given), token,
                             question.dump(-1, ' ', false, json::error_handler_t::replace));
    if (!heard) return refusal(heard.error().message);
    return json::parse(*heard, nullptr, false);
}

reply<json> ask_to_be_let_in(const context& c, const secret::key& token) {
    auto answer = ask_once(c, token, c.given.bmc);
    if (answer && is_set(*answer, "needs_bmc"))
        if (auto bmc = option_or_answer(c, "", "Address of this machine's BMC (IPMI)", find_devices().bmc);
            !bmc.empty())
            answer = ask_once(c, token, bmc);
    if (!answer || member(*answer, "files").contains("key")) return answer;
    return std::unexpected(
        call_error{exit_code::refused, text_of(*answer, "error", "the answer has no key"), text_of(*answer, "data")});
}

bool is_plain(const std::string& name) {
    constexpr std::string_view folder = "packages/";
    auto last = name.starts_with(folder) ? name.substr(folder.size()) : name;
    return !last.empty() && last.front() != '.' && !last.contains('/');
}

result<void> take_files(const context& c, const json& files) {
    new_files made;
    for (const auto& [name, text] : files.items())
        if (is_plain(name) && text.is_string())
            if (auto written = made.add(c.around.config_dir + "/" + name, text.get<std::string>()); !written)
                return written;
    (void)::mkdir((c.around.config_dir + "/packages").c_str(), 0755);
    made.keep();
    return {};
}

// A check of the cluster looks for running servers only where a package is new. When this node can be asked, it is in
// the configuration already.
void warn_of_running_servers(const context& c) {
    const auto config = runtime::parse_here(read_files(c, {})).config;
    auto programs = programs_of(config);
    spare_unchanged(programs, {}, config);
    for (auto& item : questions_for_copies({}, config)) programs.push_back(std::move(item));
    const auto paths = where_to_look(programs)[c.around.node];
    const auto seen = runtime::look_at_programs(paths);
    program_looks looks;
    for (std::size_t i = 0; i < seen.size(); ++i) looks[c.around.node].seen[paths[i]] = seen[i];
    for (const auto& item : judge_programs(config, programs, looks))
        if (item.message.contains(" runs already on ")) c.to.err("warning: " + item.message + '\n');
}

// Until the others have taken this node in. After some seconds it shows what the node waits for.
result<void> come_in(const context& c, const std::string& advice = {}) {
    using namespace std::chrono_literals;
    if (auto started = start_daemon(c); !started) return started;
    auto begin = std::chrono::steady_clock::now();
    for (std::string told;; std::this_thread::sleep_for(100ms)) {  // pace: a node outside a cluster has no events
        auto status = ask_daemon(c, "status", json::object()).value_or(json::object());
        auto state = state_of_node(status, c.around.node);
        bool led = is_set(member(status, "quorum"), "have");
        // Old entries of the log may tell of an earlier machine with this name.
        bool caught_up = is_set(member(status, "freshness"), "caught_up", true);
        if (led && (state == "detached" || (caught_up && (state == "running" || state == "halted")))) {
            ::unlink(secret_file(c).c_str());
            return {};
        }
        auto waited = std::chrono::steady_clock::now() - begin;
        auto why = text_of(status, "waiting", joined(member(status, "hints"), "; ").c_str());
        if (why.contains("kept running: restart the machine"))
            return fail("this machine has the key and the configuration, and comes in after a reboot. " + why);
        if (waited > 5s && told.empty() && !why.empty())
            c.to.err("hactl: still waiting: " + (told = why) + advice + '\n');
        if (waited > 60s)
            return fail(
                "this machine is not in the cluster yet. It keeps trying by itself; hactl status says what it waits "
                "for");
    }
}

bool is_node_of(const cluster_config& cluster, const std::string& host) {
    return std::any_of(cluster.nodes.begin(), cluster.nodes.end(), [&host](const auto& node) {
        auto addresses = heartbeat_addresses(node);
        return node.name == host.substr(0, host.find('.')) || std::count(addresses.begin(), addresses.end(), host) > 0;
    });
}

// This machine has the key and the configuration, and its service has not run yet.
exit_code finish_join(context& c, const std::string& cluster_name, const std::string& advice = {}) {
    warn_of_running_servers(c);
    if (auto in = come_in(c, advice); !in) {
        // The administrator may reboot next, and has to know first that a package's server would start by itself.
        // The addresses are in use, of course: their packages run on the other nodes.
        auto found = json::array();
        for (const auto checked = check_without_daemon(c, read_files(c, {}));
             const auto& item : member(checked, "problems"))
            if (text_of(item, "message").find(runtime::while_address_is_taken) == std::string::npos)
                found.push_back(item);
        c.to.err(render_problems(found, c.to));
        return refuse(c, in.error().message);
    }
    // Only now can the machine be asked: it may lack a script, or start a package's server by itself.
    if (auto now = begin_change(c)) {
        if (auto checked = ask_daemon(c, "cluster.check", request_of(c, *now)))
            c.to.err(render_problems(member(*checked, "problems"), c.to));
        const auto& cluster = now->before.cluster;
        if (cluster.nodes.size() == 3 && cluster.on_quorum_loss == cluster_config::quorum_loss::reset)
            c.to.err(
                "note: with three nodes, a node that hears no other one resets itself if it runs packages. Put the "
                "heartbeat links on two switches, or set on_quorum_loss halt\n");
    }
    return say_done(
        c, fmt::format("{} is a node of {}. hactl status shows what the cluster survives", c.around.node, cluster_name),
        true);
}

// A second join only finishes the first one.
exit_code join_again(context& c, const std::string& found) {
    auto cluster = runtime::parse_here(read_files(c, {})).config.cluster;
    bool same = is_node_of(cluster, c.given.words.front()) && node_named(cluster, c.around.node) != nullptr;
    const bool has_files = same && is_there(c.around.config_dir + "/key");
    const bool has_store = is_there(c.given.state_dir + "/mainstay.db");
    // Without a store, the first join was interrupted, or the node was removed and reset.
    if (!has_files || !(has_store || is_there(secret_file(c))))
        return refuse(c, fmt::format("{} is there already: this machine belongs to {}. {}{}", found,
                                     cluster.name.empty() ? "a cluster" : "cluster " + cluster.name,
                                     has_files ? "If it is still a node there: systemctl enable --now mainstay. " : "",
                                     how_to_leave(c)));
    if (auto wrong = against_other_bmc(cluster, c.around.node, unless_none(c.given.bmc)); !wrong.empty())
        return refuse(c, wrong);
    auto advice =
        ". This machine still has the files of an earlier join. If the key was changed since, copy "
        "/etc/mainstay/key from another node and restart the service. If it was removed since, this join waits "
        "in vain. " +
        how_to_leave(c);
    if (!has_store) return finish_join(c, cluster.name, advice);
    if (auto in = come_in(c, advice); !in) return refuse(c, in.error().message + ". " + how_to_leave(c));
    return say_done(c, c.around.node + " is a node of " + cluster.name + " already", false);
}

}  // namespace

std::uint16_t join_port_of(const invocation& given) {
    return std::count(given.options.begin(), given.options.end(), "port") > 0 ? given.port : invitation_port;
}

exit_code cluster_join(context& c) {
    if (sodium_init() < 0) return refuse(c, "libsodium does not start");
    if (!c.given.token.empty() && c.given.token != "-")
        return report(c, {exit_code::usage,
                          "every user can read a command line, so the token may not stand there. Get a new one with "
                          "hactl cluster invite. Then leave --token out, or give it to --token - on standard input",
                          {}});
    auto written =
        c.given.token == "-" ? runtime::read_text("/dev/stdin").text : option_or_answer(c, c.given.token, "Token", "");
    auto token = key_of_token(written.substr(0, written.find('\n')));
    if (!token)
        return report(c, {exit_code::usage,
                          "this needs the token that hactl cluster invite shows, like 7k2p-9xwq-3m4t-h8rs. Without a "
                          "terminal, --token - reads it from standard input",
                          {}});
    const auto& dir = c.around.config_dir;
    for (const auto& file : {dir + "/cluster.conf", dir + "/key", c.given.state_dir + "/mainstay.db"})
        if (is_there(file)) return join_again(c, file);
    if (auto wrong = against_this_machine(c); !wrong.empty()) return refuse(c, wrong);
    auto answer = ask_to_be_let_in(c, *token);
    if (!answer) return report(c, answer.error());
    if (auto taken = take_files(c, member(*answer, "files")); !taken) return refuse(c, taken.error().message);
    c.to.err(text_of(*answer, "notes"));
    return finish_join(c, text_of(*answer, "cluster"));
}

}  // namespace mainstay::hactl
