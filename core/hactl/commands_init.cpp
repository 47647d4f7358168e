// cluster init: a cluster of this machine alone, which others can join.
#include <fmt/core.h>
#include <sodium.h>
#include <sys/stat.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "hactl/fields.hpp"
#include "hactl/first_file.hpp"
#include "hactl/one_change.hpp"
#include "hactl/setting_up.hpp"
#include "model/value.hpp"
#include "runtime/configuration_files.hpp"
#include "runtime/heartbeat_listener.hpp"
#include "runtime/own_files.hpp"
#include "secret/key.hpp"

namespace mainstay::hactl {

namespace {

using json = nlohmann::json;

void show_findings(const context& c, const first_node& node) {
    if (c.to.json) return;
    c.to.line("This machine is " + node.name + ". It has:");
    for (const auto& item : node.networks)
        c.to.line(fmt::format("  network      {} {}/{}", item.interface, item.address, item.prefix));
    const auto& found = node.devices;
    for (const auto& [what, name] : {std::pair{"BMC", found.bmc}, std::pair{"watchdog", found.watchdog},
                                     std::pair{"serial port", found.serial_port}, std::pair{"UPS", found.ups}})
        if (!name.empty()) c.to.line(fmt::format("  {:<12} {}", what, name));
}

result<void> keep_bmc_password(const context& c, new_files& made) {
    auto place = c.around.config_dir + "/ipmi.key";
    if (c.given.bmc_password_file.empty()) {
        if (is_there(place)) return {};
        auto typed = may_ask(c) ? c.around.ask("Password of that user: ", true) : "";
        return typed.empty() ? fail("the BMC needs a password: --bmc-password-file FILE")
                             : made.add(place, typed + '\n');
    }
    auto given = runtime::read_text(c.given.bmc_password_file);
    if (!given.unreadable.empty()) return fail(given.name + " " + given.unreadable);
    if (is_there(place) && runtime::read_text(place).text != given.text)
        return fail(place + " is there already, with another password: remove it first");
    return made.add(place, given.text);
}

result<void> choose_fencing(const context& c, first_node& node, new_files& made) {
    node.fence = c.given.fence;
    node.bmc = c.given.bmc;
    bool told = !node.fence.empty() || !node.bmc.empty();
    if (!told && may_ask(c)) c.to.line("A lost node has to be switched off before its packages start elsewhere.");
    if (!told && (may_ask(c) || !c.given.bmc_user.empty()))
        node.bmc = option_or_answer(c, "", "Address of this machine's BMC (IPMI), or none", node.devices.bmc);
    if (node.bmc == "none") node.bmc.clear();
    if (node.bmc.empty()) return c.given.bmc_user.empty() ? result<void>() : fail("no BMC was found: --bmc ADDRESS");
    node.bmc_user = option_or_answer(c, c.given.bmc_user, "User on the BMCs of all nodes", "");
    if (node.bmc_user.empty()) return fail("the BMC needs a user: --bmc-user NAME");
    return keep_bmc_password(c, made);
}

// After a reinstall nothing on this machine knows of its cluster. But the other nodes still call it.
result<void> look_for_cluster(const context& c) {
    const auto own = own_addresses();
    std::vector<std::string> addresses(own.size());
    std::transform(own.begin(), own.end(), addresses.begin(), [](const auto& each) { return each.address; });
    const auto peer = runtime::sender_of_heartbeats(addresses, cluster_config().heartbeat_port);
    if (peer.empty()) return {};
    auto text = peer +
                " seems to send heartbeats to this machine. If a cluster has it as a node already, a second one could "
                "run the same packages twice";
    if (!c.given.force)
        return fail(text + ". If that cluster is yours, type hactl cluster invite there, and hactl cluster join " +
                    peer + " here. Or go on with --force");
    c.to.err("hactl: warning: " + text + '\n');
    return {};
}

result<void> write_first_file(const context& c, const std::string& path, new_files& made) {
    first_node node{c.given.words.front(), c.around.node, own_networks(), find_devices()};
    if (node.networks.empty()) return fail("this machine has no address in a network with others");
    std::erase_if(node.networks, [v6 = node.networks.front().v6](const auto& item) { return item.v6 != v6; });
    if (auto alone = look_for_cluster(c); !alone) return alone;
    show_findings(c, node);
    if (auto chosen = choose_fencing(c, node, made); !chosen) return chosen;
    return made.add(path, first_file(node));
}

// The plugin names ipmi.key, but a new one is removed again. So the message names where the password came from.
std::string about_own_bmc(const context& c, std::string wrong, bool had_password) {
    const std::string key = "/etc/mainstay/ipmi.key";
    const auto& file = c.given.bmc_password_file;
    if (auto at = wrong.find(key); at != std::string::npos && !had_password)
        wrong.replace(at, key.size(), file.empty() ? "the password that you typed" : file);
    if (wrong.contains("password")) return wrong;
    return wrong + ". (A machine that shares a port with its BMC can't reach it, but other nodes can.)";
}

// Nothing of it stays if the configuration has an error.
reply<void> write_first_files(const context& c) {
    auto path = c.around.config_dir + "/cluster.conf";
    if (auto wrong = against_this_machine(c); !wrong.empty()) return refusal(wrong);
    if (is_there(c.given.state_dir + "/mainstay.db") && !is_there(path))
        return refusal("this machine has the store of a cluster in " + c.given.state_dir + ". " + how_to_leave(c));
    new_files made;
    bool had_password = is_there(c.around.config_dir + "/ipmi.key");
    if (!is_there(path))
        if (auto written = write_first_file(c, path, made); !written) return refusal(written.error().message);
    auto checked = check_without_daemon(c, read_files(c, {}));
    if (!is_set(checked, "ok"))
        return std::unexpected(call_error{exit_code::refused, "no cluster was made, and nothing was changed",
                                          checked.dump(-1, ' ', false, json::error_handler_t::replace)});
    if (auto wrong = against_fencing(checked); !wrong.empty() && !c.given.force)
        return refusal(c.given.fence.empty() ? about_own_bmc(c, wrong, had_password) : wrong);
    if (auto key = made.add(c.around.config_dir + "/key", secret::new_key_text()); !key)
        return refusal(key.error().message);
    (void)::mkdir((c.around.config_dir + "/packages").c_str(), 0755);
    made.keep();
    return {};
}

bool has_fencing_value(const cluster_config& cluster, const std::string& value) {
    auto holds = [&value](const std::vector<parameter>& list) {
        return std::any_of(list.begin(), list.end(), [&value](const auto& item) { return item.value == value; });
    };
    for (const auto& device : cluster.stonith) {
        if (holds(device.params)) return true;
        for (const auto& [node, list] : device.node_params)
            if (holds(list)) return true;
    }
    return value.empty() || value == "none";
}

// A second init changes nothing, so it must not seem to have taken other options. Empty if it asks for what is there.
std::string against_second_init(const context& c, const cluster_config& cluster) {
    if (cluster.name != c.given.words.front())
        return "this machine belongs to cluster " + cluster.name + ". " + how_to_leave(c);
    for (const auto& value : {c.given.fence, c.given.bmc, c.given.bmc_user})
        if (!has_fencing_value(cluster, value))
            return fmt::format(
                "cluster {} is there already, and none of its fencing devices has '{}'. hactl stonith "
                "add adds a device, hactl edit changes one",
                cluster.name, value);
    return {};
}

// A second node is invited only if there is a fencing device, or none is required.
exit_code show_next_step(const context& c, json made) {
    auto now = begin_change(c);
    if (!now) return report(c, now.error());
    const auto& cluster = now->before.cluster;
    auto head = is_set(made, "changed") ? fmt::format("Cluster {} is formed; its file is {}/cluster.conf.\n",
                                                      cluster.name, c.around.config_dir)
                                        : fmt::format("This machine is a node of {} already.\n", cluster.name);
    if (cluster.nodes.size() > 1) {
        made["text"] = head + "hactl cluster invite lets one more machine join.";
    } else if (auto why = against_second_node(cluster); !why.empty()) {
        made["text"] = head + "It has " + why + '.';
    } else {
        auto invited = open_invitation(c, false);
        if (!invited) return refuse(c, head + invited.error().message);
        made.update(*invited);
        made["text"] = head + text_of(*invited, "text");
    }
    return show_result(c, made);
}

}  // namespace

exit_code cluster_init(context& c) {
    if (!is_valid_name(c.given.words.front()))
        return report(c, {exit_code::usage, "the name of a cluster has 1 to 39 letters, digits, '.', '-' and '_'", {}});
    if (sodium_init() < 0) return refuse(c, "libsodium does not start");
    auto running = begin_change(c);
    auto known = running ? running->before.cluster : runtime::parse_here(read_files(c, {})).config.cluster;
    if (auto wrong = known.name.empty() ? "" : against_second_init(c, known); !wrong.empty()) return refuse(c, wrong);
    if (!running) {
        // A new key would cut a node off from a cluster that it is in.
        if (known.nodes.size() > 1 && !is_there(c.around.config_dir + "/key"))
            return refuse(c, "cluster.conf names several nodes, and there is no key. Copy " + c.around.config_dir +
                                 "/key from one of them, or make the first one with hactl key new");
        if (auto written = write_first_files(c); !written) return report(c, written.error());
        if (auto started = start_daemon(c); !started) return refuse(c, started.error().message);
    }
    if (running || begin_change(c)) return show_next_step(c, {{"changed", false}});
    auto formed = perform(c, "cluster.apply", {{"files", files_json(read_files(c, {}))}});
    return formed ? show_next_step(c, *formed) : report(c, formed.error());
}

}  // namespace mainstay::hactl
