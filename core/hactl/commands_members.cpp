// Adds and removes the machines of the cluster and the devices that switch them.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "hactl/fields.hpp"
#include "hactl/one_change.hpp"
#include "hactl/render.hpp"
#include "hactl/setting_up.hpp"
#include "model/address.hpp"
#include "model/node_changes.hpp"
#include "model/value.hpp"

namespace mainstay::hactl {

namespace {

// NAME [INTERFACE=]ADDRESS...
result<new_node> node_of_words(const invocation& given) {
    new_node out{given.words.front(), {}, given.bmc};
    if (!is_valid_name(out.name)) return fail(out.name + " is no name of a node: the machine's host name was expected");
    for (const auto& word : std::span(given.words).subspan(1)) {
        auto equals = word.find('=');
        auto written = word.substr(equals == std::string::npos ? 0 : equals + 1);
        auto address = parse_address(written.substr(0, written.find('/')));
        if (!address) return fail(word + " is no address: 10.77.0.3 or eth0=10.77.0.3 was expected");
        out.addresses.push_back({equals == std::string::npos ? "" : word.substr(0, equals), to_string(*address)});
    }
    return out;
}

// NAME PLUGIN [NODE:]PARAMETER=VALUE...
result<stonith_device> device_of_words(const invocation& given) {
    stonith_device out;
    out.name = given.words[0];
    out.plugin = given.words[1];
    out.nodes = names_in(given.node);
    for (const auto& word : given.words)
        if (word.contains('\n')) return fail("a name or a value can't have several lines");
    for (const auto& word : std::span(given.words).subspan(2)) {
        auto equals = word.find('=');
        if (equals == std::string::npos)
            return fail(
                fmt::format("{} is no parameter: NAME=VALUE or NODE:NAME=VALUE was expected. "
                            "hactl plugin info {} lists the names",
                            word, out.plugin));
        auto name = word.substr(0, equals);
        auto colon = name.find(':');
        auto& list = colon == std::string::npos ? out.params : out.node_params[name.substr(0, colon)];
        list.push_back({name.substr(colon == std::string::npos ? 0 : colon + 1), word.substr(equals + 1), {}});
    }
    return out;
}

exit_code finish_with_protection(const context& c, const one_change& change, const std::string& done) {
    if (c.given.plan) return finish_change(c, change, done);
    auto applied = apply_change(c, change);
    if (!applied) return show_result(c, applied);
    if (is_set(*applied, "changed", true)) (*applied)["text"] = done;
    auto status = ask_daemon(c, "status", nlohmann::json::object());
    if (status) (*applied)["protection"] = member(*status, "protection");
    auto code = show_result(c, applied);
    if (status && !c.to.json) c.to.out(protection_note(*status, c.to));
    return code;
}

// The cluster learns only from its silence that a halted node has stopped its service. That takes a moment.
void wait_until_it_has_left(const context& c, const std::string& name, duration member_timeout) {
    using namespace std::chrono_literals;
    auto is_halted = [&](const auto& node) {
        return text_of(node, "name") == name && text_of(node, "state") == "halted";
    };
    auto end = std::chrono::steady_clock::now() + 2 * member_timeout + 1s;
    for (bool first = true; std::chrono::steady_clock::now() < end; first = false) {
        auto status = ask_daemon(c, "status", nlohmann::json::object());
        if (!status || std::none_of(member(*status, "nodes").begin(), member(*status, "nodes").end(), is_halted))
            return;
        if (first && !c.to.json) c.to.line(name + " is halted: waiting to see whether its service has stopped");
        std::this_thread::sleep_for(100ms);  // pace: silence is no event
    }
}

}  // namespace

exit_code node_add(context& c) {
    auto added = node_of_words(c.given);
    if (!added) return report(c, {exit_code::usage, added.error().message, {}});
    auto change = begin_change(c);
    if (!change) return report(c, change.error());
    if (const auto* known = node_named(change->before.cluster, added->name)) {
        auto wrong = against_other_bmc(change->before.cluster, added->name, added->bmc);
        if (!wrong.empty()) return refuse(c, wrong);
        if (has_addresses_of(*added, *known)) return say_nothing_to_do(c, added->name + " is a node already");
        return refuse(c, "there is a node " + added->name + " already, with other addresses: hactl edit changes them");
    }
    if (added->bmc.empty() && wants_bmc(change->before.cluster))
        return refuse(c, "this cluster switches its nodes by their BMCs: add --bmc ADDRESS");
    auto wanted = with_node(change->before, *added);
    if (!wanted) return refuse(c, wanted.error().message);
    change->wanted = std::move(*wanted);
    return finish_with_protection(
        c, *change,
        fmt::format("{} is in the configuration. It gets a vote when it has come in: hactl cluster invite, or copy {} "
                    "there and start its service",
                    added->name, c.around.config_dir));
}

exit_code node_remove(context& c) {
    const auto& name = c.given.words.front();
    auto change = begin_change(c);
    if (!change) return report(c, change.error());
    if (node_named(change->before.cluster, name) == nullptr)
        return say_nothing_to_do(c, "there is no node " + name + ", so nothing was changed");
    if (name == c.around.node)
        return refuse(c, "a node can't remove itself: systemctl stop mainstay here, then this command on another node");
    auto wanted = without_node(change->before, name);
    if (!wanted) return refuse(c, wanted.error().message);
    change->wanted = std::move(*wanted);
    change->remove = {name};
    wait_until_it_has_left(c, name, change->before.cluster.member_timeout);
    return finish_with_protection(
        c, *change,
        name +
            " is removed. On that machine: systemctl disable --now mainstay; hactl node reset; mv /etc/mainstay "
            "/etc/mainstay.old. If it has the key of the cluster, that key works until hactl cluster key new");
}

exit_code stonith_add(context& c) {
    auto device = device_of_words(c.given);
    if (!device) return report(c, {exit_code::usage, device.error().message, {}});
    auto change = begin_change(c);
    if (!change) return report(c, change.error());
    for (const auto& known : change->before.cluster.stonith) {
        if (known.name != device->name) continue;
        if (same_values(known, *device) && known.nodes == device->nodes)
            return say_nothing_to_do(c, "fencing device " + known.name + " was added before");
        return refuse(c, "there is another fencing device " + known.name + " already: hactl edit changes it");
    }
    change->wanted.cluster.stonith.push_back(*device);
    bool unused = change->before.cluster.fencing == cluster_config::fencing_mode::none;
    return finish_change(
        c, *change,
        "fencing device " + device->name + " is added. " +
            (unused ? "It is not used while the cluster has `fencing none`: hactl edit"
                    : "It has not been tested since: hactl node fence NODE --device " + device->name + " tries it"));
}

exit_code stonith_remove(context& c) {
    const auto& name = c.given.words.front();
    auto change = begin_change(c);
    if (!change) return report(c, change.error());
    if (std::erase_if(change->wanted.cluster.stonith, [&name](const auto& item) { return item.name == name; }) == 0)
        return say_nothing_to_do(c, "there is no fencing device " + name + ", so nothing was changed");
    return finish_with_protection(c, *change, "fencing device " + name + " is removed");
}

}  // namespace mainstay::hactl
