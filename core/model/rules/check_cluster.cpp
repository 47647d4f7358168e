// Cluster-wide rules: names, number of voters, times, links, fencing.
#include <algorithm>
#include <map>
#include <set>

#include "base/limits.hpp"
#include "model/address.hpp"
#include "model/arbitrator_place.hpp"
#include "model/rules/check.hpp"
#include "model/rules/link_places.hpp"
#include "model/timing.hpp"
#include "model/value.hpp"

namespace mainstay::checking {

namespace {

template <class Item>
void check_unique(const std::vector<Item>& items, const std::string& keyword, const std::string& what,
                  problems& found) {
    std::map<std::string, source_position> seen;
    for (const auto& item : items) {
        auto [first, fresh] = seen.emplace(item.name, item.where);
        if (!fresh && !item.name.empty()) {
            add_error(found, item.where, keyword,
                      "a second " + what + " " + item.name + "; " + "the first is in " + to_string(first->second),
                      "a name of its own for each " + what);
        }
    }
}

// Host names ignore case, so people and fencing devices may take one of these nodes for the other.
void check_alike_nodes(const cluster_config& cluster, problems& found) {
    std::map<std::string, std::string> seen;
    for (const auto& node : cluster.nodes)
        if (const auto& first = seen.emplace(in_lower_case(node.name), node.name).first->second; first != node.name)
            add_warning(found, node.where, "node_name",
                        "the names " + first + " and " + node.name +
                            " differ only in case, so one node may be mistaken for the other");
}

// The nodes that need a proof of their death, and have neither a fencing device nor a watchdog.
std::vector<const node_config*> unfenced_nodes(const cluster_config& cluster) {
    std::vector<const node_config*> list;
    for (const auto& node : cluster.nodes) {
        auto covers = [&node](const stonith_device& device) { return device.covers(node.name); };
        if (cluster.fencing == cluster_config::fencing_mode::required && node.watchdog_device.empty() &&
            std::none_of(cluster.stonith.begin(), cluster.stonith.end(), covers))
            list.push_back(&node);
    }
    return list;
}

void check_voters(const cluster_config& cluster, problems& found) {
    auto count = cluster.nodes.size();
    if (count == 0) {
        add_missing(found, cluster.where, "node_name", "the cluster has no nodes", "at least one node_name");
    } else if (count > limits::nodes) {
        add_error(found, cluster.nodes[limits::nodes].where, "node_name", std::to_string(count) + " nodes",
                  "at most " + std::to_string(limits::nodes) + " nodes");
    } else if (count % 2 == 0 && tie_break_of(cluster) == cluster_config::tie::none) {
        // The fencing device that check_fencing() asks for will break ties too.
        if (cluster.tie_break == cluster_config::tie::automatic && !unfenced_nodes(cluster).empty()) return;
        constexpr const char* remedy =
            "tie_break arbitrator or proof, or an odd number of nodes (a small third one needs no packages)";
        if (count == 2) {
            add_missing(found, cluster.nodes.back().where, "node_name",
                        "two nodes without a tie-break: when one is lost the other may not go on", remedy);
        } else {
            add_warning(found, cluster.nodes.back().where, "node_name",
                        std::to_string(count) +
                            " nodes without a tie-break can split into halves of which neither may go on: one of "
                            "them will have no vote; better is " +
                            remedy);
        }
    }
}

// R4: one kind, and it has to be able to decide.
void check_tie_break(const cluster_config& cluster, problems& found) {
    auto at = [&cluster](const char* keyword) { return position(cluster.lines, keyword, cluster.where); };
    bool fences = cluster.fencing == cluster_config::fencing_mode::required;
    if (cluster.tie_break == cluster_config::tie::proof) {
        if (!fences)
            add_error(found, at("tie_break"), "tie_break",
                      "with fencing none there is no proof of death that could break a tie", "arbitrator or none");
        for (const auto& node : cluster.nodes) {
            if (!fences || !fence_levels(cluster, node.name).empty()) continue;
            add_missing(found, at("tie_break"), "tie_break",
                        "no fencing device can switch off node " + node.name + ", so its half could never be passed by",
                        "a stonith_name section that covers it, or tie_break arbitrator");
        }
    }
    bool asks = cluster.tie_break == cluster_config::tie::arbitrator;
    if (asks && cluster.arbitrators.empty())
        add_missing(found, at("tie_break"), "tie_break", "there is no arbitrator that could be asked",
                    "an arbitrator_name section");
    if (!asks && !cluster.arbitrators.empty())
        add_warning(
            found, cluster.arbitrators.front().where, "arbitrator_name",
            "arbitrator " + cluster.arbitrators.front().name + " is never asked: that needs `tie_break arbitrator`");
    for (const auto& item : cluster.arbitrators)
        if (auto node = node_of_arbitrator(cluster, item); !node.empty())
            add_warning(found, item.where, "arbitrator_name",
                        "arbitrator " + item.name + " runs on node " + node +
                            ", so it breaks no tie when that node is lost; use a machine outside the cluster");
    auto plain = cluster;
    plain.tie_break_delay.reset();
    plain.tie_break_timeout.reset();
    auto least = tie_times_of(plain);
    if (cluster.tie_break_delay && *cluster.tie_break_delay < least.delay)
        add_error(found, at("tie_break_delay"), "tie_break_delay",
                  duration_text(*cluster.tie_break_delay) + " is shorter than the slowest device may take to confirm",
                  "at least " + duration_text(least.delay));
    auto needed = least.timeout - least.delay + cluster.tie_break_delay.value_or(least.delay);
    if (cluster.tie_break_timeout && *cluster.tie_break_timeout < needed)
        add_error(found, at("tie_break_timeout"), "tie_break_timeout",
                  duration_text(*cluster.tie_break_timeout) +
                      " is shorter than all levels of fencing, with their tries, and tie_break_delay together",
                  "at least " + duration_text(needed));
}

void check_times(const cluster_config& cluster, problems& found) {
    auto t = timings_of(cluster);
    auto at = [&cluster](const char* keyword) { return position(cluster.lines, keyword, cluster.where); };
    if (cluster.member_timeout < limits::member_timeout_min) {
        add_error(found, at("member_timeout"), "member_timeout",
                  duration_text(cluster.member_timeout) + " is shorter than pauses that healthy machines make",
                  "at least " + duration_text(limits::member_timeout_min));
    }
    constexpr duration shortest_usual{100'000};
    if (cluster.member_timeout >= limits::member_timeout_min && cluster.member_timeout < shortest_usual) {
        add_warning(found, at("member_timeout"), "member_timeout",
                    "with " + duration_text(cluster.member_timeout) +
                        " a busy node may be taken for dead. A number without a unit means microseconds");
    }
    if (limits::beats_per_timeout_min * t.heartbeat_interval > t.member_timeout) {
        add_error(found, at("heartbeat_interval"), "heartbeat_interval",
                  duration_text(t.heartbeat_interval) + " leaves fewer than " +
                      std::to_string(limits::beats_per_timeout_min) + " beats in a member_timeout of " +
                      duration_text(t.member_timeout) + ", so that a few lost datagrams look like a dead node",
                  "at most " + duration_text(t.member_timeout / limits::beats_per_timeout_min));
    }
    if (cluster.lines.count("lease_halt_timeout") != 0 &&
        cluster.on_quorum_loss == cluster_config::quorum_loss::reset && cluster.lines.count("on_quorum_loss") != 0) {
        add_warning(found, at("lease_halt_timeout"), "lease_halt_timeout",
                    "has no effect with on_quorum_loss reset: nothing is halted, the node resets");
    }
    constexpr duration usual_fence_min = std::chrono::seconds(1);
    for (const auto& device : cluster.stonith)
        if (device.timeout < usual_fence_min)
            add_warning(found, position(device.lines, "stonith_timeout", device.where), "stonith_timeout",
                        duration_text(device.timeout) +
                            " is too short for most devices: a fence that takes longer fails, and packages stay down");
}

void check_node_addresses(const cluster_config& cluster, problems& found) {
    std::map<ip_address, std::string> owner;
    for (const auto& node : cluster.nodes) {
        std::set<std::string> interfaces;
        for (const auto& interface : node.interfaces) {
            if (!interfaces.insert(interface.name).second) {
                add_error(found, position(node.lines, "network_interface " + interface.name, node.where),
                          "network_interface", "interface " + interface.name + " stands twice in node " + node.name);
            }
            auto check = [&](const std::string& text, const char* keyword) {
                auto address = parse_subnet(text);
                if (!address) return;
                auto plain = to_string(address->network);
                auto where = position(node.lines, std::string(keyword) + ' ' + text,
                                      position(node.lines, std::string(keyword) + ' ' + plain, node.where));
                if (is_reserved_in(*address, address->network)) {
                    add_error(found, where, keyword, plain + " names the subnet, not a node in it",
                              "an address inside " + to_string(network_of(*address)));
                }
                auto [first, fresh] = owner.emplace(address->network, node.name);
                if (!fresh) add_error(found, where, keyword, plain + " is already an address of node " + first->second);
            };
            for (const auto& text : interface.heartbeat_ip) check(text, "heartbeat_ip");
            for (const auto& text : interface.stationary_ip) check(text, "stationary_ip");
        }
        if (node.interfaces.size() > limits::interfaces_per_node) {
            add_error(found, node.where, "network_interface", "too many interfaces in node " + node.name,
                      "at most " + std::to_string(limits::interfaces_per_node));
        }
    }
}

void check_power_sources(const cluster_config& cluster, problems& found) {
    std::vector<std::string_view> sources;
    for (const auto& source : cluster.event_sources) sources.push_back(source.name);
    auto check = [&](const auto& item, const std::string& keyword) {
        if (item.power_source.empty()) return;
        if (std::ranges::contains(sources, item.power_source)) return;
        add_missing(found, position(item.lines, keyword, item.where), keyword,
                    "there is no event source " + item.power_source, "the event_name of a UPS");
        found.back().nearest = nearest_word(item.power_source, sources);
    };
    for (const auto& node : cluster.nodes) check(node, "power_source");
    for (const auto& device : cluster.stonith) check(device, "stonith_power_source");
    for (const auto& item : cluster.arbitrators) check(item, "arbitrator_power_source");
}

bool carries(const plugin_instance& link, const std::string& node) {
    return link.nodes.empty() || std::ranges::contains(link.nodes, node);
}

// Rounded up, for people.
std::string milliseconds(duration value) { return duration_text(duration{(value.count() + 999) / 1'000 * 1'000}); }

// D7: a link too slow for the member timeout cannot count; say what would make it count.
void check_link_speed(const cluster_config& cluster, const plugin_instance& link, problems& found) {
    auto speed = timing_of(cluster, link);
    if (speed.counts) return;
    auto where = link.where;
    for (const auto& param : link.params) {
        if (param.name == "baud") where = param.where;
    }
    add_warning(found, where, "heartbeat_param",
                "link " + link.name + " takes " + milliseconds(speed.frame) + " for one beat: with member_timeout " +
                    duration_text(cluster.member_timeout) +
                    " it only vetoes fencing and does not count for quorum; it counts from member_timeout " +
                    milliseconds(speed.member_timeout_min));
}

bool has_heartbeat_on(const node_config& node, const ip_subnet& subnet) {
    auto there = [&subnet](const std::string& text) {
        auto address = parse_subnet(text);
        return address && network_of(*address) == subnet;
    };
    return std::any_of(node.interfaces.begin(), node.interfaces.end(), [&there](const network_interface& item) {
        return std::any_of(item.heartbeat_ip.begin(), item.heartbeat_ip.end(), there);
    });
}

// Heartbeat addresses of the node on subnets where no other node has one: a typing mistake, most of the time.
std::vector<std::string> lone_addresses(const cluster_config& cluster, const node_config& node) {
    std::vector<std::string> list;
    for (const auto& interface : node.interfaces)
        for (const auto& text : interface.heartbeat_ip) {
            auto subnet = parse_subnet(text);
            if (!subnet) continue;
            auto shared = [&](const node_config& other) {
                return other.name != node.name && has_heartbeat_on(other, network_of(*subnet));
            };
            if (std::none_of(cluster.nodes.begin(), cluster.nodes.end(), shared)) list.push_back(text);
        }
    return list;
}

// The links that come from addresses: whoever has one alone is told so, and not the others that they lack it.
void check_heartbeat_subnets(const cluster_config& cluster, std::span<const plugin_instance> links, problems& found) {
    constexpr const char* expected =
        "a heartbeat_ip of every node on every heartbeat subnet (stationary_ip carries no heartbeats)";
    for (const auto& node : cluster.nodes) {
        auto alone = lone_addresses(cluster, node);
        for (const auto& text : alone)
            add_error(found, position(node.lines, "heartbeat_ip " + text, node.where), "heartbeat_ip",
                      "no other node has an address on the subnet of " + text + " of node " + node.name, expected);
        if (!alone.empty()) continue;
        for (const auto& link : links)
            if (link.nodes.size() > 1 && !carries(link, node.name))
                add_missing(found, node.where, "heartbeat_ip",
                            "node " + node.name + " has no heartbeat_ip on heartbeat link " + link.name +
                                ", where other nodes have one",
                            expected);
    }
}

void check_link_nodes(const cluster_config& cluster, const plugin_instance& link, problems& found) {
    auto nodes = link.nodes.empty() ? cluster.nodes.size() : link.nodes.size();
    if (link.plugin == "heartbeat-serial" && nodes != 2) {
        add_missing(found, link.where, "heartbeat_node",
                    "a serial cable joins two nodes, link " + link.name + " has " + std::to_string(nodes),
                    "two heartbeat_node lines");
    } else if (nodes < 2 && cluster.nodes.size() > 1) {
        add_error(found, link.where, "heartbeat_node", "link " + link.name + " has only one node",
                  "two or more, or no heartbeat_node line for all");
    }
}

// A beat tells of every other node, and is never cut into pieces.
void check_beat_fits(const cluster_config& cluster, const plugin_instance& link, problems& found) {
    constexpr std::uint32_t of_a_new_life = 60;
    auto needed = serial_beat_bytes(cluster.nodes.size()) + of_a_new_life;
    for (const auto& param : link.params) {
        auto room = param.name == "mtu" ? parse_integer(param.value) : std::nullopt;
        if (!room || *room >= needed) continue;
        add_error(
            found, param.where, "heartbeat_param",
            "a heartbeat of " + std::to_string(cluster.nodes.size()) + " nodes does not fit an mtu of " + param.value,
            "at least " + std::to_string(needed));
    }
}

}  // namespace

void check_cluster(const configuration& config, problems& found) {
    const auto& cluster = config.cluster;
    if (cluster.name.empty()) {
        auto where = config.packages.empty() ? cluster.where : source_position{config.packages.front().where.file, 0};
        add_error(found, where, "cluster_name",
                  "no file names the cluster: all files of the cluster are wanted together",
                  "cluster.conf, and the files of all packages: a package that is in none would be removed");
        return;
    }
    check_unique(cluster.nodes, "node_name", "node", found);
    check_alike_nodes(cluster, found);
    check_unique(cluster.heartbeats, "heartbeat_name", "heartbeat link", found);
    check_unique(cluster.stonith, "stonith_name", "fencing device", found);
    check_unique(cluster.arbitrators, "arbitrator_name", "arbitrator", found);
    check_unique(cluster.event_sources, "event_name", "event source", found);
    check_unique(cluster.notifiers, "notifier_name", "notifier", found);
    check_voters(cluster, found);
    check_tie_break(cluster, found);
    check_times(cluster, found);
    check_node_addresses(cluster, found);
    check_power_sources(cluster, found);
}

// D5, proof (3): T + L + W after it was last acknowledged nothing runs on a lost node, if its watchdog is armed.
void check_watchdogs(const cluster_config& cluster, problems& found) {
    auto times = timings_of(cluster);
    for (const auto& node : cluster.nodes) {
        auto where = position(node.lines, "watchdog_timeout", node.where);
        bool timed = node.lines.count("watchdog_timeout") != 0;
        if (node.watchdog_device.empty()) {
            if (timed)
                add_missing(found, where, "watchdog_timeout", "node " + node.name + " has no watchdog",
                            "a watchdog_device line above it");
            continue;
        }
        if (!fence_levels(cluster, node.name).empty() || cluster.nodes.size() < 2) continue;
        if (cluster.fencing == cluster_config::fencing_mode::none) continue;
        add_warning(found, position(node.lines, "watchdog_device", node.where), "watchdog_device",
                    "no fencing device can switch off node " + node.name + ": when it is lost, its packages wait " +
                        milliseconds(lease_proof_of(times, node.watchdog_timeout).total()) +
                        " or more for its lease and its watchdog (hactl timing). On a virtual machine that can be "
                        "paused, a watchdog is no proof");
    }
}

void check_links(const cluster_config& cluster, problems& found) {
    if (cluster.name.empty() || cluster.nodes.size() < 2) return;
    auto links = effective_links(cluster);
    if (links.size() > limits::links) {
        add_error(found, cluster.where, "heartbeat_name", std::to_string(links.size()) + " heartbeat links",
                  "at most " + std::to_string(limits::links));
    }
    auto before = found.size();
    for (std::size_t i = 0; i < links.size(); ++i) {
        if (i < cluster.heartbeats.size()) check_link_nodes(cluster, links[i], found);
        check_beat_fits(cluster, links[i], found);
        check_link_speed(cluster, links[i], found);
    }
    if (!cluster.heartbeats.empty()) refuse_shared_link_places({cluster}, found);
    check_heartbeat_subnets(cluster, std::span(links).subspan(cluster.heartbeats.size()), found);
    // What is missing on a link was said; saying it again for each pair would bury it.
    if (has_errors(std::span(found).subspan(before))) return;
    // Every pair needs a way that counts, or one of the two can never be told from a dead node.
    for (const auto& a : cluster.nodes) {
        for (const auto& b : cluster.nodes) {
            if (a.name >= b.name) continue;
            bool joined = std::any_of(links.begin(), links.end(), [&](const plugin_instance& link) {
                return carries(link, a.name) && carries(link, b.name) && timing_of(cluster, link).counts;
            });
            if (!joined) {
                add_missing(found, b.where, "node_name",
                            "no heartbeat link that counts joins " + a.name + " and " + b.name,
                            "heartbeat_ip lines on one subnet, or a heartbeat_name section");
            }
        }
    }
}

void check_fencing(const cluster_config& cluster, problems& found) {
    if (cluster.name.empty()) return;
    if (cluster.fencing == cluster_config::fencing_mode::none) {
        add_warning(found, position(cluster.lines, "fencing", cluster.where), "fencing",
                    "without fencing a package may run on two nodes at once when a node is only cut off; "
                    "never with shared disks");
        return;
    }
    if (cluster.nodes.size() < 2) return;
    auto nodes = unfenced_nodes(cluster);
    if (nodes.empty()) return;
    std::string names;
    std::vector<std::string> example{"stonith_name bmc", "  stonith_plugin stonith-ipmi", "  stonith_param user admin",
                                     "  stonith_param password_file /etc/mainstay/ipmi.key"};
    for (const auto* node : nodes) {
        names += (names.empty() ? "" : ", ") + node->name;
        example.push_back("  stonith_node_param " + node->name + " host ADDRESS_OF_ITS_BMC");
    }
    if (nodes.size() < cluster.nodes.size()) example.push_back("  stonith_node " + names);
    std::erase(example.back(), ',');
    add_missing(found, nodes.front()->where, "node_name",
                "no fencing device can switch off " + names + ", so packages could never move from " +
                    (nodes.size() == 1 ? "it" : "them") +
                    ". Add one; or a watchdog_device for each node; or `fencing none`, with which a package may run "
                    "twice. For example" +
                    lines_to_write(example));
}

}  // namespace mainstay::checking
