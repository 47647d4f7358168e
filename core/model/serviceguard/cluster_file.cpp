// The lines of a Serviceguard cluster file whose meaning depends on other lines, or on this machine (SG 2).
#include <algorithm>
#include <array>

#include "base/limits.hpp"
#include "model/serviceguard/chapter.hpp"
#include "model/value.hpp"

namespace mainstay::serviceguard {
namespace {

bool is_node_address(const translated_line& line) {
    return line.from.keyword == "heartbeat_ip" || line.from.keyword == "stationary_ip";
}

// Only the interfaces that the file names for this machine count. Another one may have a wider subnet by chance.
void add_prefixes(chapter_lines lines, std::span<const ip_subnet> here) {
    std::vector<ip_subnet> known;
    for (const auto& line : lines) {
        if (!is_node_address(line)) continue;
        if (auto whole = parse_subnet(value_of(line))) known.push_back(*whole);
        for (const auto& own : here)
            if (own.network == parse_address(value_of(line))) known.push_back(own);
    }
    std::stable_sort(known.begin(), known.end(), [](const auto& a, const auto& b) { return a.prefix > b.prefix; });
    for (auto& line : lines) {
        auto address = parse_address(value_of(line));
        if (!address || (!is_node_address(line) && line.from.keyword != "subnet")) continue;
        auto on = std::find_if(known.begin(), known.end(), [&](const auto& item) { return contains(item, *address); });
        if (on != known.end())
            read_as(line, line.from.keyword, to_string(ip_subnet{*address, on->prefix}),
                    "the prefix is that of " + to_string(*on));
    }
}

// Serviceguard allows two heartbeats in a timeout. We need more, so the interval then follows from the timeout.
void translate_times(chapter_lines lines) {
    auto* timeout = find_line(lines, "node_timeout");
    if (timeout == nullptr) return;
    if (find_line(lines, "member_timeout") != nullptr) return warn_of(*timeout, "member_timeout has replaced it");
    read_as(*timeout, "member_timeout", timeout->from.rest, "that is its present name");
    auto* interval = find_line(lines, "heartbeat_interval");
    if (interval == nullptr) return;
    auto whole = parse_duration(value_of(*timeout), bare_number::microseconds);
    auto each = parse_duration(value_of(*interval), bare_number::microseconds);
    if (whole && each && limits::beats_per_timeout_min * *each > *whole)
        warn_of(*interval, "a few lost heartbeats would look like a dead node, so one is sent every " +
                               duration_text(*whole / 8) + " instead");
}

// Calls `act` with each line of that keyword, and the node that it stands under.
template <class Act>
void each_of_nodes(chapter_lines lines, std::string_view keyword, Act act) {
    std::string node;
    for (auto& line : lines) {
        if (line.from.keyword == "node_name") node = value_of(line);
        if (line.from.keyword == keyword && !node.empty()) act(line, node);
    }
}

void translate_serial(chapter_lines lines) {
    std::vector<std::pair<std::string, std::string>> ends;
    translated_line* last = nullptr;
    each_of_nodes(lines, "serial_device_file", [&](translated_line& line, const std::string& node) {
        ends.emplace_back(node, line.from.rest);
        pass_over(line, "it is an end of the heartbeat link serial");
        line.what = fate::translated;
        last = &line;
    });
    if (last == nullptr) return;
    also_read(*last, "heartbeat_name", "serial");
    also_read(*last, "heartbeat_plugin", "heartbeat-serial");
    for (const auto& [node, device] : ends) {
        also_read(*last, "heartbeat_node", node);
        also_read(*last, "heartbeat_node_param", std::string(node).append(" device ").append(device));
    }
}

void warn_of_standby_interfaces(chapter_lines lines) {
    for (auto line = lines.begin(); line != lines.end(); ++line) {
        bool is_theirs = line->from.written == "NETWORK_INTERFACE";  // our own files may name a switch alone
        if (is_theirs &&
            (line + 1 == lines.end() || (!is_node_address(line[1]) && line[1].from.keyword != "network_switch")))
            warn_of(*line, "addresses do not move to a standby interface; put both interfaces into a bond");
    }
}

std::vector<std::string> arbitrator_lines(chapter_lines lines, const translated_line* server) {
    std::vector<std::string> advice{"tie_break arbitrator", "arbitrator_name tie"};
    advice.emplace_back(server != nullptr ? "  arbitrator_plugin arbitrator-server"
                                          : "  arbitrator_plugin arbitrator-disk");
    if (server != nullptr) advice.push_back("  arbitrator_param host " + value_of(*server));
    each_of_nodes(lines, "cluster_lock_lun", [&advice](const translated_line& line, const std::string& node) {
        advice.push_back("  arbitrator_node_param " + node + " device " + value_of(line));
    });
    if (advice.size() == 3) advice.emplace_back("  arbitrator_param device /dev/disk/by-id/DISK");
    return advice;
}

// Neither is used as it is: the server speaks another protocol, and the disk may hold data.
void lead_to_arbitrator(chapter_lines lines) {
    constexpr std::array keywords{"qs_host",
                                  "qs_addr",
                                  "cluster_lock_lun",
                                  "first_cluster_lock_vg",
                                  "second_cluster_lock_vg",
                                  "first_cluster_lock_pv",
                                  "second_cluster_lock_pv"};
    translated_line* first = nullptr;
    for (auto& line : lines) {
        if (!std::ranges::contains(keywords, line.from.keyword)) continue;
        pass_over(line, "an arbitrator or a fencing device breaks ties here");
        if (first == nullptr) first = &line;
    }
    if (first == nullptr || find_line(lines, "arbitrator_name") != nullptr) return;
    const auto* server = find_line(lines, "qs_host");
    std::string how = server != nullptr ? "install mainstay-arbitrator on " + value_of(*server)
                      : find_line(lines, "cluster_lock_lun") != nullptr
                          ? "prepare the LUN with `hactl arbitrator format DEVICE`"
                          : "prepare a small disk without data (not the lock volume!) with `hactl arbitrator format "
                            "DEVICE`";
    warn_of(*first,
            "the fencing devices break ties here. To let an arbitrator do that, " + how + ", and add these lines",
            arbitrator_lines(lines, server));
}

// A.12 runs a monitor on every node for each of these. That is what a multi-node package does.
void lead_to_monitor_packages(chapter_lines lines) {
    translated_line* head = nullptr;
    for (auto& line : lines) {
        const auto& keyword = line.from.keyword;
        if (keyword == "generic_resource_name") {
            auto name = value_of(line) + "_monitor";
            warn_of(line,
                    "the cluster file starts no monitor, and the resource is unknown until one sets it. Add this "
                    "package, if you have not yet",
                    {"package_name " + name, "package_type multi_node", "service_name " + name});
            head = &line;
        } else if (keyword.starts_with("generic_resource_") && head != nullptr) {
            pass_over(line, "it belongs to the monitor of " + value_of(*head));
            auto rest = keyword.substr(std::string_view("generic_resource_").size());
            if (rest == "cmd" || rest == "restart" || rest == "halt_timeout")
                head->advice.push_back("  service_" + rest + ' ' + line.from.rest +
                                       (rest == "halt_timeout" ? "us" : ""));
        }
    }
}

}  // namespace

void translate_cluster(chapter_lines lines, std::span<const ip_subnet> here) {
    add_prefixes(lines, here);
    translate_times(lines);
    translate_serial(lines);
    warn_of_standby_interfaces(lines);
    lead_to_arbitrator(lines);
    lead_to_monitor_packages(lines);
}

}  // namespace mainstay::serviceguard
