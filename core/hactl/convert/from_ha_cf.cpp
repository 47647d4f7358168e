// What Heartbeat's ha.cf and authkeys become: the cluster file.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/limits.hpp"
#include "hactl/convert/draft.hpp"
#include "model/value.hpp"

namespace mainstay::hactl::convert {

namespace {

struct idle_directives {
    std::string_view keywords;
    const char* why;
};
constexpr std::array idle_in_ha_cf{
    idle_directives{"logfile debugfile logfacility use_logd debug syslogmsgfmt conn_logd_time log_badpack coredumps "
                    "record_config_changes record_pengine_inputs",
                    "the logs are in /var/log/mainstay, and `hactl history` shows the events"},
    idle_directives{"warntime", "`hactl status` shows the state of each link"},
    idle_directives{"initdead", "a cluster starts when it has a quorum, and not after a time"},
    idle_directives{"deadping", "there are no ping nodes"},
    idle_directives{"apiauth", "root administers the cluster; user_name gives other users a role"},
    idle_directives{"autojoin uuidfrom", "a node joins with `hactl cluster join`, and is known by its name"},
    idle_directives{"compression compression_threshold traditional_compression msgfmt hopfudge hbgenmethod realtime "
                    "rtprio max_rexmit_delay normalpoll memreserve",
                    "it tunes Heartbeat's own daemon and protocol"}};

class ha_cf_reader {
public:
    ha_cf_reader(const named_text& file, draft& out) : lines_(heartbeat_lines(file)), out_(out) {}

    heartbeat_cluster read() {
        for (const auto& line : lines_)
            if (line.words[0] == "node")
                cluster_.nodes.insert(cluster_.nodes.end(), line.words.begin() + 1, line.words.end());
        out_.write(cluster_file, {"cluster_name " + out_.new_name("cluster", value_of("cluster", "linux-ha"))});
        for (const auto& line : lines_) directive({line.where, line.words[0]}, line.words);
        for (const auto& node : cluster_.nodes) write_node(node);
        out_.write(cluster_file, cables_);
        if (!bmcs_.empty()) out_.write(cluster_file, {"stonith_name bmc", "  stonith_plugin stonith-ipmi"});
        out_.write(cluster_file, bmcs_);
        return cluster_;
    }

private:
    [[nodiscard]] std::string value_of(std::string_view keyword, std::string value) const {
        for (const auto& line : lines_)
            if (line.words[0] == keyword && line.words.size() > 1) value = line.words[1];
        return value;
    }

    void directive(const origin& from, const text_lines& words) {
        const auto& keyword = words[0];
        for (const auto& idle : idle_in_ha_cf)
            if (is_among(keyword, idle.keywords)) return out_.pass_over(from, idle.why);
        if (words.size() < 2) return out_.refuse(from, cluster_file, "it has no value");
        const auto& value = words[1];
        if (keyword == "node") return out_.note(from, fate::translated, "each name is a node_name");
        if (keyword == "cluster") return out_.note(from, fate::translated, "it is the cluster_name");
        if (keyword == "udpport") return out_.translate(from, cluster_file, {"heartbeat_port " + value});
        if (keyword == "watchdog") return out_.note(from, fate::translated, "each node has it as watchdog_device");
        if (keyword == "baud") return out_.note(from, fate::translated, "it is the speed of each serial link");
        if (keyword == "serial") return serial(from, words);
        if (is_among(keyword, "deadtime keepalive")) return timer(from, value);
        if (is_among(keyword, "ucast ucast6 bcast udp mcast mcast6")) return network(from, words);
        if (is_among(keyword, "auto_failback nice_failback")) return failback(from, value);
        if (is_among(keyword, "stonith stonith_host")) return stonith(from, words);
        foreign(from, words);
    }

    void foreign(const origin& from, const text_lines& words) {
        if (is_among(from.keyword, "ping ping_group ping6 hbaping"))
            return out_.refuse(from, cluster_file,
                               "there are no ping nodes. A package leaves a node whose interface is down. To test "
                               "more than that, give the package a service",
                               {"service_name reach", "  service_cmd /bin/sleep infinity",
                                "  service_check_cmd ping -c 1 -w 2 " + words.back()});
        if (from.keyword == "respawn" && words.size() > 2 && words[2].ends_with("ipfail"))
            return out_.pass_over(from, "a package monitors the subnets of its addresses");
        if (from.keyword == "respawn")
            return out_.refuse(from, cluster_file,
                               "if the program works without Heartbeat, make it the service of a package",
                               {"package_name NAME", "package_type multi_node", "service_name NAME",
                                "  service_cmd COMMAND", "  service_restart unlimited"});
        if (!is_among(from.keyword, "crm pacemaker")) return out_.refuse(from, cluster_file, "this keyword is unknown");
        if (!parse_yes_no(words[1]).value_or(true)) return out_.pass_over(from, "the resources are in haresources");
        out_.refuse(from, cluster_file, "the resources are in Pacemaker's CIB, which is not converted; write packages");
    }

    void timer(const origin& from, const std::string& value) {
        auto time = parse_duration(value, bare_number::seconds);
        if (!time) return out_.refuse(from, cluster_file, "expected a time, such as 2 or 500ms");
        if (from.keyword == "deadtime")
            return out_.translate(from, cluster_file, {"member_timeout " + duration_text(*time)});
        auto whole = parse_duration(value_of("deadtime", ""), bare_number::seconds);
        if (!whole || limits::beats_per_timeout_min * *time > *whole)
            return out_.pass_over(from, "eight heartbeats are sent in each member_timeout; this would be too few");
        out_.translate(from, cluster_file, {"heartbeat_interval " + duration_text(*time)});
    }

    void failback(const origin& from, const std::string& value) {
        auto on = value == "legacy" ? std::optional(true) : parse_yes_no(value);
        if (!on) return out_.refuse(from, cluster_file, "expected on, off or legacy");
        cluster_.fails_back = *on == (from.keyword == "auto_failback");
        out_.note(from, fate::translated, "it stands in each package",
                  {cluster_.fails_back ? "failback_policy automatic" : "failback_policy manual"});
    }

    void network(const origin& from, const text_lines& words) {
        std::string why = "each node has a heartbeat_ip on this interface";
        if (from.keyword.starts_with("ucast")) {
            auto address = parse_address(words.back());
            if (address) networks_[words[1]].insert(*address);
            if (!address) why += "; a name is not looked up";
        } else {
            why += "; heartbeats go to these addresses, and not to a group";
        }
        auto last = is_among(from.keyword, "bcast udp") ? words.end() : words.begin() + 2;
        for (auto word = words.begin() + 1; word != last; ++word)
            for (const auto& name : split_at(*word, ","))
                if (!name.empty()) networks_.try_emplace(name);
        out_.note(from, fate::translated, why);
    }

    void serial(const origin& from, const text_lines& words) {
        text_lines lines;
        for (auto device = words.begin() + 1; device != words.end(); ++device)
            lines.insert(lines.end(), {"heartbeat_name " + out_.new_name("link", "serial"),
                                       "  heartbeat_plugin heartbeat-serial", "  heartbeat_param device " + *device,
                                       "  heartbeat_param baud " + value_of("baud", "19200")});
        if (cluster_.nodes.size() != 2)
            return out_.refuse(from, cluster_file,
                               "a cable joins two nodes; write each with two heartbeat_node lines below these", lines);
        cables_.insert(cables_.end(), lines.begin(), lines.end());
        out_.note(from, fate::translated, "", lines);
    }

    // stonith_host FROM external/ipmi NODE ADDRESS USER PASSWORD. No other parameter is shown: any may be a password.
    void stonith(const origin& from, const text_lines& words) {
        if (from.keyword == "stonith" || words.size() < 7 || words[2] != "external/ipmi")
            return out_.refuse(from, cluster_file,
                               "Heartbeat's fencing plugins are not used. Name the device with stonith-ipmi, "
                               "stonith-serial-strip, or a fence agent",
                               {"stonith_name power", "  stonith_plugin stonith-exec",
                                "  stonith_param command fence_DEVICE OPTIONS -n %p -o %a"});
        const text_lines lines{fmt::format("  stonith_node_param {} host {}", words[3], words[4]),
                               fmt::format("  stonith_node_param {} user {}", words[3], words[5])};
        bmcs_.insert(bmcs_.end(), lines.begin(), lines.end());
        out_.note(from, fate::translated, "put the password into /etc/mainstay/ipmi.key on all nodes", lines);
    }

    // The file doesn't say whose an address is. A node knows its own, and so that of its only partner.
    [[nodiscard]] std::string address_of(const std::string& node, const std::string& interface) const {
        auto is_me = [this](const std::string& name) { return same_word(split_at(name, ".")[0], own_name_); };
        text_lines own;
        text_lines others;
        for (const auto& address : networks_.at(interface))
            (out_.is_here(address) ? own : others).push_back(out_.with_prefix(address));
        if (auto first = out_.here.interfaces.find(interface); first != out_.here.interfaces.end())
            own.push_back(to_string(first->second));
        if (is_me(node) && !own.empty()) return own[0];
        const auto& nodes = cluster_.nodes;
        if (!is_me(node) && nodes.size() == 2 && others.size() == 1 && std::any_of(nodes.begin(), nodes.end(), is_me))
            return others[0];
        return others.empty() ? unknown_address
                              : fmt::format("{}  # ucast: {}", unknown_address, fmt::join(others, " "));
    }

    void write_node(const std::string& node) {
        out_.write(cluster_file, {"node_name " + node});
        for (const auto& item : networks_)
            out_.write(cluster_file,
                       {"  network_interface " + item.first, "    heartbeat_ip " + address_of(node, item.first)});
        if (auto device = value_of("watchdog", ""); !device.empty())
            out_.write(cluster_file, {"  watchdog_device " + device});
    }

    std::vector<heartbeat_line> lines_;
    draft& out_;
    std::string own_name_ = split_at(out_.here.name, ".")[0];
    heartbeat_cluster cluster_;
    std::map<std::string, std::set<ip_address>> networks_;  // by interface, with the addresses of its ucast lines
    text_lines cables_;
    text_lines bmcs_;
};

}  // namespace

heartbeat_cluster from_ha_cf(const named_text& file, draft& out) { return ha_cf_reader(file, out).read(); }

void from_authkeys(const named_text& file, draft& out) {
    for (const auto& line : heartbeat_lines(file))
        out.pass_over({line.where, line.words[0] == "auth" ? "auth" : "key"},
                      "the cluster gets a key of its own, from `hactl key new` or `hactl cluster init`");
}

}  // namespace mainstay::hactl::convert
