// The keywords of the cluster part of a configuration. Every entry also stands in
// docs/reference/configuration.md (a test compares them).
#include <algorithm>
#include <array>

#include "base/limits.hpp"
#include "model/address.hpp"
#include "model/events.hpp"
#include "model/syntax/builder.hpp"
#include "model/syntax/keywords_access.hpp"
#include "model/syntax/keywords_plugin.hpp"

namespace mainstay::parsing {

namespace {

void add_own_address(builder& b, const statement& s, std::vector<std::string>& target) {
    constexpr std::string_view expected = "an address of this node, with its prefix, such as 10.77.0.1/24";
    auto value = b.word(s, expected);
    if (!value) return;
    auto subnet = parse_subnet(*value);
    auto plain = parse_address(*value);
    if (!subnet && !plain) {
        b.error(s, "'" + *value + "' is no address", std::string(expected));
        return;
    }
    auto address = subnet ? subnet->network : *plain;
    if (is_special(address)) {
        b.error(s, to_string(address) + " is no address that other nodes can reach", std::string(expected));
        return;
    }
    target.push_back(subnet ? to_string(*subnet) : to_string(*plain));
}

void add_subnet(builder& b, const statement& s, std::vector<std::string>& subnets) {
    constexpr std::string_view expected = "a subnet with its prefix, such as 10.77.0.0/24 or fd00:77::/64";
    auto value = b.word(s, expected);
    if (!value) return;
    auto parsed = parse_subnet(*value);
    if (!parsed) {
        bool bare = parse_address(*value).has_value();
        b.error(
            s,
            bare ? "'" + *value + "' has no prefix, and classes of networks are gone" : "'" + *value + "' is no subnet",
            std::string(expected));
        return;
    }
    if (network_of(*parsed) != *parsed) {
        b.error(s, "'" + *value + "' is an address in a subnet", to_string(network_of(*parsed)));
        return;
    }
    subnets.push_back(to_string(*parsed));
}

void open_cluster(builder& b, const statement& s) {
    if (b.out.has_cluster) {
        const auto& first = b.cluster().where;
        b.error(s, "a second cluster; the first is in " + to_string(first), "one cluster_name in all files");
        return;
    }
    b.out.has_cluster = true;
    b.cluster().name = b.name(s).value_or("");
    b.cluster().where = s.where;
}

void open_node(builder& b, const statement& s) {
    b.cluster().nodes.push_back({.name = b.name(s).value_or(""), .where = s.where});
}

void add_site(builder& b, const statement& s, std::vector<std::string>& list) {
    auto name = b.name(s).value_or("");
    if (std::ranges::contains(list, name)) return b.error(s, "a second site " + name, "names of sites that are unique");
    if (!name.empty()) list.push_back(std::move(name));
}

void open_interface(builder& b, const statement& s) {
    b.node().interfaces.push_back({.name = b.word(s, "the name of a network interface, such as eth0").value_or("")});
}

void read_interface_switch(builder& b, const statement& s, std::string& known) {
    if (!known.empty()) return b.error(s, "a second switch for this interface", "one network_switch line");
    known = b.name(s).value_or("");
}

void open_heartbeat(builder& b, const statement& s) { open_instance(b, s, b.cluster().heartbeats); }
void open_stonith(builder& b, const statement& s) { open_instance(b, s, b.cluster().stonith); }
void open_arbitrator(builder& b, const statement& s) { open_instance(b, s, b.cluster().arbitrators); }
void open_event(builder& b, const statement& s) { open_instance(b, s, b.cluster().event_sources); }
void open_notifier(builder& b, const statement& s) { open_instance(b, s, b.cluster().notifiers); }

void add_events(builder& b, const statement& s, std::vector<std::string>& events) {
    auto names = split_words(s.rest);
    if (!names || names->empty()) {
        b.error(s, names ? "has no value" : "a quote is left open", "names of events");
        return;
    }
    for (const auto& word : *names)
        if (word == "notified" || word == "notify_failed")
            b.warning(s, "nobody is notified of " + word + ": a call about a call would never end");
    for (const auto& word : *names)
        if (auto near = nearest_event(word); !near.empty())
            b.warning(s, "no event of Mainstay is called " + word + " (" + std::string(near) +
                             "): it can come from a plugin only");
    events.insert(events.end(), names->begin(), names->end());
}

void open_capacity(builder& b, const statement& s) { open_weight(b, s, b.capacity_name); }
void read_capacity(builder& b, const statement& s) { set_weight(b, s, b.capacity_name, b.node().capacities); }
void write_capacities(page& out, const keyword& k) {
    write_weights(out, k, "capacity_value", out.at<node_config>().capacities);
}

void open_default_weight(builder& b, const statement& s) { open_weight(b, s, b.default_weight_name); }
void read_default_weight(builder& b, const statement& s) {
    set_weight(b, s, b.default_weight_name, b.cluster().weight_defaults);
}
void write_default_weights(page& out, const keyword& k) {
    write_weights(out, k, "weight_default", out.at<cluster_config>().weight_defaults);
}

struct probe_interval : time_span<0, one_day> {
    static void read(builder& b, const statement& s, duration& interval) {
        time_span::read(b, s, interval);
        if (interval.count() > 0 && interval < limits::probe_interval_min)
            b.error(s, s.rest + " is too short to ask a device again", "0 (never), or at least 1s");
    }
};

bool halts_at_quorum_loss(const page& out) {
    return out.at<cluster_config>().on_quorum_loss == cluster_config::quorum_loss::halt;
}
bool has_watchdog(const page& out) { return !out.at<node_config>().watchdog_device.empty(); }

constexpr auto longest_wait = limits::member_timeout_max.count();
constexpr auto quorum_loss_words = words("reset", "halt");
constexpr auto fencing_words = words("required", "none");
constexpr auto fence_action_words = words("cycle", "off");
constexpr auto tie_break_words = words("automatic", "none", "arbitrator", "proof");
constexpr auto battery_words = words("halt", "drain");

constexpr std::array cluster_table{
    opener<cluster_config>(section::cluster, "cluster_name", counts::at_once,
                           "begins the cluster part and names the cluster", open_cluster),
    row<&cluster_config::member_timeout,
        time_span<limits::member_timeout_min.count(), longest_wait, bare_number::microseconds>>(
        section::cluster, "member_timeout", counts::at_once,
        "a node is lost when neither the leader nor a majority has heard it for so long"),
    // Not given means T/8, and goes on meaning it when T changes.
    row<&cluster_config::heartbeat_interval,
        time_span<limits::heartbeat_interval_min.count(), longest_wait, bare_number::microseconds>>(
        section::cluster, "heartbeat_interval", counts::at_once,
        "how often a node sends a heartbeat; if not given, it follows from member_timeout")
        .unless_default(),
    row<&cluster_config::daemon_restart_time, time_span<0, longest_wait>>(
        section::cluster, "daemon_restart_time", counts::at_once,
        "how long a node keeps its packages while its mainstayd restarts or stands still"),
    row<&cluster_config::on_quorum_loss, one_of<quorum_loss_words>>(
        section::cluster, "on_quorum_loss", counts::at_once,
        "reset or halt: what a node with packages does when its lease ends"),
    row<&cluster_config::lease_halt_timeout, time_span<0, one_day>>(
        section::cluster, "lease_halt_timeout", counts::at_once,
        "with on_quorum_loss halt: how long the halt may take before the node resets. A lower value shortens a "
        "failover only after hactl cluster halt and hactl cluster run")
        .only_if(halts_at_quorum_loss),
    row<&cluster_config::fencing, one_of<fencing_words>>(
        section::cluster, "fencing", counts::at_once,
        "required or none: whether a lost node must be proven dead before its packages move"),
    row<&cluster_config::fence_action, one_of<fence_action_words>>(
        section::cluster, "fence_action", counts::at_once, "cycle or off: whether a fenced node is powered on again"),
    row<&cluster_config::tie_break, one_of<tie_break_words>>(
        section::cluster, "tie_break", counts::at_once,
        "automatic, none, arbitrator or proof: who decides when exactly half of the voters are left"),
    row<&cluster_config::tie_break_delay, time_span<0, one_day>>(
        section::cluster, "tie_break_delay", counts::at_once,
        "how long the half without the preferred node waits in a tie"),
    row<&cluster_config::tie_break_timeout, time_span<0, one_day>>(
        section::cluster, "tie_break_timeout", counts::at_once, "how long it may take to break a tie"),
    row<&cluster_config::fence_limit, number<0, 1000>>(section::cluster, "fence_limit", counts::at_once,
                                                       "fence at most so often in fence_limit_time; 0 is no limit"),
    row<&cluster_config::fence_limit_time, time_span<one_second, one_day>>(
        section::cluster, "fence_limit_time", counts::at_once, "the time in which fence_limit counts"),
    row<&cluster_config::heartbeat_port, number<1, 65535>>(section::cluster, "heartbeat_port", counts::at_once,
                                                           "the UDP port of the links made from heartbeat_ip"),
    row<&cluster_config::subnets, list_by<add_subnet>>(section::cluster, "subnet", counts::at_once,
                                                       "a network in which packages may have addresses")
        .repeating(),
    row<&cluster_config::sites, list_by<add_site>>(section::cluster, "site_name", counts::at_once,
                                                   "declares a site that nodes may be at")
        .repeating(),
    keyword{section::default_weight, "weight_name", counts::at_once,
            "names the weight that weight_default below is about", open_default_weight, write_default_weights}
        .never_secret()
        .opening()
        .repeating(),
    keyword{section::default_weight, "weight_default", counts::at_once,
            "the weight of packages that give none of that name", read_default_weight, nullptr}
        .repeating(),

    opener<node_config>(section::node, "node_name", counts::at_once, "begins a node", open_node),
    opener<network_interface>(section::interface, "network_interface", counts::at_once,
                              "begins a network interface of the node", open_interface)
        .repeating(),
    row<&network_interface::heartbeat_ip, list_by<add_own_address>>(
        section::interface, "heartbeat_ip", counts::at_once, "the node's address on a network that carries heartbeats")
        .repeating(),
    row<&network_interface::stationary_ip, list_by<add_own_address>>(
        section::interface, "stationary_ip", counts::at_once, "the node's address on a network without heartbeats")
        .repeating(),
    row<&network_interface::network_switch, word_by<read_interface_switch>>(
        section::interface, "network_switch", counts::at_once, "the switch that the interface is plugged into")
        .repeating(),
    row<&node_config::site, valid_name>(section::node, "site", counts::at_once, "the site that the node is at"),
    row<&node_config::power_source, valid_name>(section::node, "power_source", counts::at_once,
                                                "the event source (UPS) that feeds the node"),
    row<&node_config::watchdog_device, absolute_path>(
        section::node, "watchdog_device", counts::at_once,
        "the watchdog that resets the node when the guard stops feeding it"),
    row<&node_config::watchdog_timeout,
        time_span<limits::watchdog_timeout_min.count(), limits::watchdog_timeout_max.count()>>(
        section::node, "watchdog_timeout", counts::at_once, "how long the watchdog waits before it resets the node")
        .only_if(has_watchdog),
    keyword{section::capacity, "capacity_name", counts::at_once,
            "names the capacity that capacity_value below is about", open_capacity, write_capacities}
        .never_secret()
        .opening()
        .repeating(),
    keyword{section::capacity, "capacity_value", counts::at_once,
            "how much the packages on the node may weigh together", read_capacity, nullptr}
        .repeating(),

    opener<plugin_instance>(section::heartbeat, "heartbeat_name", counts::at_once, "begins a heartbeat link",
                            open_heartbeat),
    plugin_row(section::heartbeat, "heartbeat_plugin"),
    param_row(section::heartbeat, "heartbeat_param"),
    nodes_row(section::heartbeat, "heartbeat_node", "the nodes on the link; all if not given"),
    switch_row(section::heartbeat, "heartbeat_switch"),
    node_param_row(section::heartbeat, "heartbeat_node_param"),

    opener<plugin_instance>(section::stonith, "stonith_name", counts::at_once, "begins a fencing device", open_stonith),
    plugin_row(section::stonith, "stonith_plugin"),
    param_row(section::stonith, "stonith_param"),
    nodes_row(section::stonith, "stonith_node", "the nodes that the device can switch off; all if not given"),
    switch_row(section::stonith, "stonith_switch"),
    power_source_row(section::stonith, "stonith_power_source"),
    node_param_row(section::stonith, "stonith_node_param"),
    row<&stonith_device::timeout, time_span<one_ms, longest_wait>>(section::stonith, "stonith_timeout", counts::at_once,
                                                                   "the time limit for one off, on or status"),
    row<&stonith_device::tries, number<1, 100>>(section::stonith, "stonith_tries", counts::at_once,
                                                "how often the device is tried before it has failed"),
    row<&stonith_device::probe_interval, probe_interval>(section::stonith, "stonith_probe_interval", counts::at_once,
                                                         "how often the device is asked for its status; 0s is never")
        .unless_default(),
    row<&stonith_device::level, number<1, 9>>(section::stonith, "stonith_level", counts::at_once,
                                              "devices of one level act together; the lowest level is tried first")
        .unless_default(),

    opener<plugin_instance>(section::arbitrator, "arbitrator_name", counts::at_once,
                            "begins an arbitrator, which breaks ties", open_arbitrator),
    plugin_row(section::arbitrator, "arbitrator_plugin"),
    param_row(section::arbitrator, "arbitrator_param"),
    switch_row(section::arbitrator, "arbitrator_switch"),
    power_source_row(section::arbitrator, "arbitrator_power_source"),
    node_param_row(section::arbitrator, "arbitrator_node_param"),
    row<&arbitrator_config::timeout, time_span<one_ms, longest_wait>>(
        section::arbitrator, "arbitrator_timeout", counts::at_once,
        "the time limit for one question to the arbitrator"),

    opener<plugin_instance>(section::event, "event_name", counts::at_once, "begins an event source, such as a UPS",
                            open_event),
    plugin_row(section::event, "event_plugin"),
    param_row(section::event, "event_param"),
    nodes_row(section::event, "event_node", "the nodes that may read the source; all if not given"),
    node_param_row(section::event, "event_node_param"),
    row<&event_source::on_battery_after, time_span<0, one_day>>(
        section::event, "on_battery_after", counts::at_once,
        "act so long after the mains was lost; if not given, only raise alarms"),
    row<&event_source::on_battery_action, one_of<battery_words>>(
        section::event, "on_battery_action", counts::at_once,
        "halt or drain: what happens to the nodes that are on battery"),

    opener<plugin_instance>(section::notifier, "notifier_name", counts::at_once,
                            "begins a notifier, which tells people of events", open_notifier),
    plugin_row(section::notifier, "notifier_plugin"),
    param_row(section::notifier, "notifier_param"),
    nodes_row(section::notifier, "notifier_node", "the nodes that may send; all if not given"),
    node_param_row(section::notifier, "notifier_node_param"),
    row<&notifier::events, list_by<add_events>>(section::notifier, "notifier_event", counts::at_once,
                                                "the events that the notifier is called for; all alarms if not given")
        .repeating(),

    user_name_row(section::access),
    user_host_row(section::access),
    user_role_row(section::access, "monitor, package_admin or full_admin: what the users may do"),
};

}  // namespace

std::span<const keyword> cluster_keywords() { return cluster_table; }

}  // namespace mainstay::parsing
