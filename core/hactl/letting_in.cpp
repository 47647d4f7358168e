#include "hactl/letting_in.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>

#include "hactl/fields.hpp"
#include "hactl/one_change.hpp"
#include "hactl/render.hpp"
#include "hactl/setting_up.hpp"
#include "model/node_changes.hpp"
#include "model/value.hpp"
#include "runtime/key_change.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl {

using json = nlohmann::json;

namespace {

json said_no(const std::string& why) { return {{"error", why}}; }

std::string fact_of(const std::string& facts, const std::string& word) {
    auto at = ('\n' + facts).find('\n' + word + ' ');
    if (at == std::string::npos) return {};
    auto rest = facts.substr(at + word.size() + 1);
    return rest.substr(0, rest.find('\n'));
}

// A smaller difference is an alarm in the status.
std::string against_clock(const context& c, const std::string& facts) {
    constexpr std::int64_t allowed_s = 3600;
    constexpr std::int64_t latest_s = std::int64_t{1} << 40U;
    auto theirs = std::clamp<std::int64_t>(parse_integer(fact_of(facts, "clock")).value_or(0), 0, latest_s);
    auto ahead = theirs - ::time(nullptr);
    if (std::abs(ahead) <= allowed_s) return {};
    return fmt::format(
        "the clock of this machine is {} {} that of {}. Set the wrong one (timedatectl set-ntp true), "
        "then try again",
        age_text(std::abs(ahead) * 1'000'000), ahead > 0 ? "ahead of" : "behind", c.around.node);
}

// Clones get the same DHCP leases and the same hardware addresses for their bonds.
std::string against_clone(const context& c, const cluster_config& cluster, const json& question) {
    auto id = fact_of(text_of(question, "facts"), "machine-id");
    for (const auto& node : cluster.nodes) {
        if (id.empty() || node.name == text_of(question, "name")) continue;
        auto told = ask_daemon(c, "node.report", {{"node", node.name}});
        if (told && fact_of(text_of(*told, "text"), "machine-id") == id)
            return "this machine has the same machine id as " + node.name +
                   ", so one is a clone of the other. Give this one its own: "
                   "rm -f /etc/machine-id /var/lib/dbus/machine-id; systemd-machine-id-setup; reboot";
    }
    return {};
}

// A node that is in the configuration and not there may be this machine: it was announced by `node add`, it lost the
// answer to its first try, or it was installed anew.
std::string against_name(const cluster_config& cluster, const json& status, const new_node& asker) {
    if (!is_valid_name(asker.name)) return "the host name of this machine can't name a node";
    const auto* known = node_named(cluster, asker.name);
    if (known == nullptr) return {};
    auto state = state_of_node(status, asker.name);
    bool absent = state == "joining" || state == "lost" || state == "fenced" || state == "left";
    if (absent && has_addresses_of(asker, *known)) return against_other_bmc(cluster, asker.name, asker.bmc);
    return fmt::format(
        "there is a node {0} in the cluster already. Give this machine another name (hostnamectl "
        "set-hostname); or, if it replaces that node, first hactl node remove {0}",
        asker.name);
}

// These words come from the network, and go into the configuration.
bool has_only_plain_words(const new_node& asker) {
    auto all = asker.bmc;
    for (const auto& [interface, address] : asker.addresses) all += interface + address;
    return std::none_of(all.begin(), all.end(), [](unsigned char c) { return c <= ' ' || c == '"' || c == '\\'; });
}

constexpr const char* key_has_changed =
    "the cluster has got a new key meanwhile, which ends this token: hactl cluster invite prints a new one";

// The asker can make the checks take many seconds. So this is asked again before each step that has an effect.
bool has_other_key(const context& c, const std::string& key) {
    return runtime::present_key_text(c.around.config_dir) != key;
}

json welcome(const context& c, const token_use& use, const configuration& config, const std::string& name,
             std::string notes) {
    if (has_other_key(c, use.key)) return said_no(key_has_changed);
    if (auto told = perform(c, "cluster.key_given", {{"name", name + " (asked from " + use.address + ')'}}); !told)
        return said_no("the history can't be told who gets the key: " + told.error().message + ". Try again");
    const auto& dir = c.around.config_dir;
    json files = json::object();
    for (const auto& item : as_written(config, runtime::read_own_files(dir), dir)) {
        auto file = item.file.substr(dir.size() + 1);
        files[file] = files.value(file, "") + item.text;
    }
    for (const char* secret : {"ipmi.key", "arbitrator.key"})
        if (auto file = runtime::read_text(dir + '/' + secret); file.unreadable.empty()) files[secret] = file.text;
    if (has_other_key(c, use.key)) return said_no(key_has_changed);
    files["key"] = use.key;
    std::string without;
    for (const auto& package : config.packages)
        if (!package.may_run_on(name)) without += (without.empty() ? "" : ", ") + package.name;
    if (!without.empty()) notes += name + " is not in the node list of " + without + ": hactl edit PACKAGE adds it.\n";
    if (auto bmc = bmc_of(config.cluster, name); !bmc.empty())
        notes += "The BMC " + bmc + " is to switch " + name + ": hactl node fence " + name + " tries that.\n";
    return {{"cluster", config.cluster.name}, {"files", std::move(files)}, {"notes", notes}};
}

json add_and_welcome(const context& c, const token_use& use, one_change& change, const new_node& asker, bool force) {
    if (asker.bmc.empty() && wants_bmc(change.before.cluster))
        return {{"error", "this cluster switches its nodes by their BMCs: add --bmc ADDRESS"}, {"needs_bmc", true}};
    auto wanted = with_node(change.before, asker);
    if (!wanted) return said_no(wanted.error().message);
    change.wanted = std::move(*wanted);
    auto checked = ask_daemon(c, "cluster.check", request_of(c, change)).value_or(json::object());
    if (auto wrong = against_fencing(checked); !wrong.empty() && !force) return said_no(wrong);
    if (has_other_key(c, use.key)) return said_no(key_has_changed);
    auto applied = apply_change(c, change);
    if (!applied)
        return {
            {"error",
             fmt::format("{0} did not add this machine: {1}. Correct the options, or the cluster: hactl edit on {0}",
                         c.around.node, applied.error().message)},
            {"data", applied.error().data}};
    // The new node could not be asked about its files yet, which is no news.
    json warnings = json::array();
    for (const auto& item : member(*applied, "problems"))
        if (!text_of(item, "message").starts_with("could not look")) warnings.push_back(item);
    auto notes = render_problems(warnings, {});
    auto stay = heartbeat_addresses(change.wanted.cluster.nodes.front());
    for (const auto& address : heartbeat_addresses(change.before.cluster.nodes.front()))
        if (std::count(stay.begin(), stay.end(), address) == 0)
            notes += fmt::format("{} carries no heartbeats, because {} has no address of its own in that network.\n",
                                 address, asker.name);
    return welcome(c, use, change.wanted, asker.name, notes);
}

}  // namespace

std::string state_of_node(const json& status, const std::string& name) {
    for (const auto& node : member(status, "nodes"))
        if (text_of(node, "name") == name) return text_of(node, "state");
    return {};
}

json let_in(const context& c, const token_use& use, const json& question) {
    new_node asker{text_of(question, "name"), {}, text_of(question, "bmc")};
    for (const auto& item : member(question, "networks"))
        asker.addresses.push_back({text_of(item, "interface"), text_of(item, "address")});
    if (!has_only_plain_words(asker))
        return said_no("the BMC, an interface or an address of this machine has a blank, a quote or a line break");
    if (auto wrong = against_clock(c, text_of(question, "facts")); !wrong.empty()) return said_no(wrong);
    auto status = ask_daemon(c, "status", json::object());
    auto change = status ? begin_change(c) : std::unexpected(status.error());
    if (!change) return said_no("on " + c.around.node + ": " + change.error().message);
    if (!is_set(member(*status, "quorum"), "have"))
        return said_no("the cluster has no leader now, so nobody can join. hactl status on " + c.around.node +
                       " says what it waits for. Then try again, with the same token");
    const auto& cluster = change->before.cluster;
    if (auto wrong = against_name(cluster, *status, asker); !wrong.empty()) return said_no(wrong);
    if (auto wrong = against_clone(c, cluster, question); !wrong.empty()) return said_no(wrong);
    if (node_named(cluster, asker.name) != nullptr) return welcome(c, use, change->before, asker.name, "");
    return add_and_welcome(c, use, *change, asker, is_set(question, "force"));
}

}  // namespace mainstay::hactl
