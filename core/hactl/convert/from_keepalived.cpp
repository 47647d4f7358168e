// What keepalived.conf becomes: a package for each sync group, and for each instance outside of one. The file is that
// of one machine, so the others are known by their addresses at most.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "hactl/convert/keepalived_syntax.hpp"
#include "model/value.hpp"

namespace mainstay::hactl::convert {

namespace {

struct idle_settings {
    std::string_view keywords;
    const char* why;
};
constexpr std::array idle_in_keepalived{
    idle_settings{"authentication", "the cluster gets a key of its own"},
    idle_settings{"virtual_router_id version mcast_src_ip native_ipv6 accept strict_mode check_unicast_src debug "
                  "skip_check_adv_addr unicast_ttl router_id vrrp_skip_check_adv_addr vrrp_strict vrrp_version "
                  "vrrp_mcast_group4 vrrp_mcast_group6 vrrp_priority vrrp_no_swap max_auto_priority lvs_id",
                  "it belongs to VRRP or to keepalived's own daemon"},
    idle_settings{"garp_master_delay garp_master_repeat garp_master_refresh garp_master_refresh_repeat garp_interval "
                  "gna_interval vrrp_garp_interval vrrp_gna_interval vrrp_garp_master_delay vrrp_garp_master_repeat "
                  "vrrp_garp_master_refresh vrrp_garp_master_refresh_repeat",
                  "a new address is announced six times in its first second"},
    idle_settings{"notification_email notification_email_from smtp_server smtp_connect_timeout smtp_helo_name "
                  "smtp_alert",
                  "no mail is sent; a notifier with the plugin notify-exec can run a mail program"},
    idle_settings{"enable_script_security", "a script that others than root may change is never run"},
    idle_settings{"rise init_fail", "after a failure, `hactl package enable PACKAGE NODE` lets the package return"},
    idle_settings{"weight", "nodes have no scores; a failed check always moves the package"},
    idle_settings{"preempt_delay", "a package returns as soon as its first node can run it"}};

class keepalived_reader {
public:
    keepalived_reader(const named_text& file, draft& out) : out_(out) {
        out_.write(cluster_file, {"cluster_name keepalived"});
        whole_ = read_blocks(file, out);
    }

    void read() {
        for (const auto* instance : all("vrrp_instance")) learn_network(*instance);
        write_cluster();
        for (const auto* group : all("vrrp_sync_group")) package(*group, members_of(*group));
        for (const auto* instance : all("vrrp_instance"))
            if (!used_.contains(instance)) package(*instance, {instance});
        file_ = cluster_file;
        for (const auto& item : whole_.inside) {
            if (used_.contains(&item)) continue;
            if (item.from.keyword == "vrrp_script") {
                pass_over(item, "no instance tracks it");
            } else if (item.from.keyword == "global_defs") {
                out_.pass_over(item.from, "its lines are judged one by one");
                for (const auto& line : item.inside) other(line);
            } else {
                other(item);
            }
        }
    }

private:
    using blocks = std::vector<const block*>;
    struct vrrp_network {
        std::optional<ip_address> own;
        std::vector<ip_address> peers;
    };

    [[nodiscard]] blocks all(std::string_view keyword, const std::string& name = {}) const {
        blocks found;
        for (const auto& item : whole_.inside)
            if (item.from.keyword == keyword && (name.empty() || item.value() == name)) found.push_back(&item);
        return found;
    }

    // The lines inside a block share its fate.
    void follow(const block& head, fate what) {
        for (const auto& line : head.inside) {
            out_.note(line.from, what, "it belongs to " + head.from.keyword);
            follow(line, what);
        }
    }
    void pass_over(const block& line, const std::string& why) {
        out_.pass_over(line.from, why);
        follow(line, fate::not_needed);
    }
    void refuse(const block& line, const std::string& why, const text_lines& advice = {}) {
        out_.refuse(line.from, file_, why, advice);
        follow(line, fate::refused);
    }
    void translated(const block& line, const std::string& why) { out_.note(line.from, fate::translated, why); }

    void other(const block& line) {
        const auto& keyword = line.from.keyword;
        for (const auto& idle : idle_in_keepalived)
            if (is_among(keyword, idle.keywords)) return pass_over(line, idle.why);
        if (is_among(keyword, "user script_user"))
            return line.value() == "root" ? pass_over(line, "scripts run as root")
                                          : refuse(line, "scripts run as root; put `runuser -u USER --` before them");
        if (is_among(keyword, "virtual_server virtual_server_group"))
            return refuse(line,
                          "Mainstay balances no load. Run a load balancer as a resource of the package; "
                          "keepalived without its VRRP blocks can be that");
        if (is_among(keyword, "virtual_routes virtual_rules"))
            return refuse(line, "add and remove them in a script", {"external_script /etc/mainstay/packages/SCRIPT"});
        if (keyword.starts_with("static_")) return refuse(line, "put them into the machine's own network settings");
        if (is_among(keyword, "use_vmac vmac_xmit_base")) return refuse(line, "there is no virtual MAC address");
        if (keyword == "include") return refuse(line, "join the files into one, and convert that");
        refuse(line, "Mainstay has nothing like it, or the keyword is unknown");
    }

    void learn_network(const block& instance) {
        if (auto time = parse_duration(instance.value_of("advert_int"), bare_number::seconds))
            advert_ = std::min(*time, advert_.value_or(*time));
        auto interface = instance.value_of("interface");
        if (interface.empty()) return;
        auto& network = networks_[interface];
        if (auto own = parse_address(instance.value_of("unicast_src_ip"))) network.own = own;
        if (const auto* peers = instance.find("unicast_peer"); peers != nullptr && network.peers.empty())
            for (const auto& line : peers->inside)
                if (auto address = parse_address(line.from.keyword)) network.peers.push_back(*address);
        // Only a machine that has the file's address, or is on a subnet of the file, lends its name and addresses.
        if (network.own) is_this_machine_ |= out_.is_here(*network.own);
        if (const auto* addresses = instance.find("virtual_ipaddress"); addresses != nullptr && !network.own)
            for (const auto& line : addresses->inside)
                if (auto address = parse_address(split_at(line.from.keyword, "/")[0]))
                    is_this_machine_ |= out_.subnet_here(*address).has_value();
    }

    [[nodiscard]] std::optional<ip_subnet> own_on(const std::string& interface) const {
        auto found = out_.here.interfaces.find(interface);
        return is_this_machine_ && found != out_.here.interfaces.end() ? std::optional(found->second) : std::nullopt;
    }

    void write_cluster() {
        if (advert_) out_.write(cluster_file, {"member_timeout " + duration_text(3 * *advert_)});
        std::size_t others = 1;
        for (auto& [interface, network] : networks_) {
            if (auto first = own_on(interface); first && !network.own) network.own = first->network;
            if (network.own) std::erase(network.peers, *network.own);
            others = std::max(others, network.peers.size());
        }
        for (std::size_t i = 0; i <= others; ++i) {
            nodes_.push_back(i == 0 && is_this_machine_ ? out_.here.name : fmt::format("<node{}>", i + 1));
            out_.write(cluster_file, {"node_name " + nodes_.back() + (i == 0 ? "  # its file was converted" : "")});
            for (const auto& [interface, network] : networks_) {
                auto address = i == 0 ? network.own : std::nullopt;
                if (i > 0 && i <= network.peers.size()) address = network.peers[i - 1];
                out_.write(cluster_file,
                           {"  network_interface " + interface,
                            "    heartbeat_ip " + (address ? out_.with_prefix(*address) : unknown_address)});
            }
        }
    }

    [[nodiscard]] blocks members_of(const block& group) const {
        blocks members;
        if (const auto* list = group.find("group"))
            for (const auto& line : list->inside) {
                auto names = line.values;
                names.insert(names.begin(), line.from.keyword);
                for (const auto& name : names)
                    for (const auto* instance : all("vrrp_instance", name)) members.push_back(instance);
            }
        return members;
    }

    void package(const block& head, const blocks& instances) {
        name_ = out_.new_name("package", head.value());
        file_ = draft::file_of(name_);
        written_.clear();
        auto any = [&instances](auto test) { return std::any_of(instances.begin(), instances.end(), test); };
        auto nodes = nodes_;
        if (!any([](const block* item) { return same_word(item->value_of("state"), "MASTER"); }))
            std::rotate(nodes.begin(), nodes.begin() + 1, nodes.end());
        text_lines lines{"package_name " + name_};
        for (const auto& node : nodes) lines.push_back("node_name " + node);
        if (!any([](const block* item) { return item->find("nopreempt") != nullptr; }))
            lines.emplace_back("failback_policy automatic");
        out_.translate(head.from, file_, lines);
        auto parts = instances;
        parts.insert(parts.begin(), &head);
        for (const auto* part : parts) {
            if (!used_.insert(part).second) continue;
            if (part != &head) translated(*part, "it is a part of the package " + name_);
            for (const auto& line : part->inside) setting(line, *part);
        }
    }

    void setting(const block& line, const block& instance) {
        const auto& keyword = line.from.keyword;
        if (keyword == "interface") return translated(line, "each node has a heartbeat_ip on it");
        if (keyword == "unicast_src_ip") return translated(line, "it is the heartbeat_ip of the first node");
        if (keyword == "state") return translated(line, "a MASTER is the first node of the package, a BACKUP the last");
        if (keyword == "priority")
            return pass_over(line,
                             "the order of the node_name lines counts; compare it with the other machine's priority");
        if (is_among(keyword, "preempt nopreempt")) return translated(line, "it decides the failback_policy");
        if (keyword == "advert_int" && parse_duration(line.value(), bare_number::seconds))
            return translated(line, "member_timeout is three times the shortest of these");
        if (keyword.starts_with("notify")) return notify(line);
        if (!is_among(keyword,
                      "group unicast_peer virtual_ipaddress virtual_ipaddress_excluded track_script "
                      "track_interface"))
            return other(line);
        translated(line, "its lines are judged one by one");
        for (const auto& item : line.inside) entry(keyword, item, instance.value_of("interface"));
    }

    void entry(const std::string& list, const block& line, const std::string& interface) {
        const auto& word = line.from.keyword;
        if (list == "group")
            return all("vrrp_instance", word).empty() ? refuse(line, "there is no such vrrp_instance")
                                                      : translated(line, "it is a part of the package " + name_);
        if (list == "unicast_peer")
            return parse_address(word) ? translated(line, "it is the heartbeat_ip of a node")
                                       : refuse(line, "expected an address");
        if (list.starts_with("virtual_ipaddress")) return address(line, interface);
        if (!written_.emplace(list + ' ' + word, "").second) return pass_over(line, "the package has it already");
        std::string why = line.values.empty() ? "" : "its weight is dropped: a failure always moves the package";
        if (list == "track_script") return tracked_script(line, why);
        out_.translate(line.from, file_, {"monitored_subnet " + out_.use_subnet(own_on(word))}, why);
    }

    // ADDRESS[/PREFIX] [dev INTERFACE] [label LABEL] ...
    void address(const block& line, std::string interface) {
        auto text = split_at(line.from.keyword, "/")[0];
        auto plain = parse_address(text);
        if (!plain) return refuse(line, "expected an address");
        const ip_subnet alone{*plain, plain->v6 ? 128U : 32U};
        auto subnet = parse_subnet(line.from.keyword);
        if (!subnet || *subnet == alone) subnet = out_.subnet_here(*plain);
        if (subnet)
            return out_.translate(
                line.from, file_, {"ip_subnet " + out_.use_subnet(subnet), "  ip_address " + text},
                line.values.empty() ? "" : "its options are dropped: the subnet selects the interface");
        auto dev = std::find(line.values.begin(), line.values.end(), "dev");
        if (line.values.end() - dev > 1) interface = dev[1];
        out_.translate(line.from, file_,
                       {"resource_name " + out_.new_name(file_, "address"), "  resource_plugin relocatable-ip",
                        "  resource_param address " + text, "  resource_param subnet " + to_string(alone),
                        "  resource_param interface " + interface},
                       "it lies in no subnet of this machine, so only its interface is named");
    }

    void tracked_script(const block& line, const std::string& why) {
        auto found = all("vrrp_script", line.from.keyword);
        const auto* command = found.empty() ? nullptr : found[0]->find("script");
        if (command == nullptr) return refuse(line, "there is no such vrrp_script with a script line");
        const auto& script = *found[0];
        auto number = [&script](const char* keyword) {
            return script.value_of(keyword).empty() ? "1" : script.value_of(keyword);
        };
        text_lines lines{"service_name " + out_.new_name("service", script.value()),
                         "  service_cmd /bin/sleep infinity",
                         "  service_check_cmd " + quoted_whole(fmt::format("{}", fmt::join(command->values, " "))),
                         "  service_check_interval " + number("interval"), "  service_check_tries " + number("fall")};
        if (script.find("timeout") != nullptr) lines.push_back("  service_check_timeout " + number("timeout"));
        out_.translate(line.from, file_, lines, why);
        if (!used_.insert(&script).second) return;
        translated(script, "it is a service, which is checked only where its package runs");
        for (const auto& item : script.inside) {
            bool is_read = is_among(item.from.keyword, "script interval fall timeout");
            is_read ? translated(item, "it is a line of that service") : other(item);
        }
    }

    void notify(const block& line) {
        const auto& keyword = line.from.keyword;
        bool is_path = line.values.size() == 1 && line.value().starts_with('/') && words_in(line.value()).size() == 1;
        if (is_path && is_among(keyword, "notify_master notify_backup notify_fault notify_stop")) {
            std::string ours = keyword == "notify_master" ? "run_script" : "halt_script";
            auto [first, fresh] = written_.emplace(ours, line.value());
            if (fresh)
                return out_.translate(line.from, file_, {ours + ' ' + line.value()},
                                      "it runs only when the package starts or halts here, and its exit code counts");
            if (first->second == line.value()) return pass_over(line, "it is the " + ours + " already");
        }
        refuse(line,
               "a package has one script for its start and one for its halt, and passes no arguments of yours. Write "
               "a script that runs this command for start or stop, and exits with 0 for validate",
               {"external_script /etc/mainstay/packages/SCRIPT"});
    }

    draft& out_;
    block whole_;
    std::set<const block*> used_;
    std::map<std::string, vrrp_network> networks_;  // by interface
    std::optional<duration> advert_;
    bool is_this_machine_ = false;
    text_lines nodes_;  // the machine of the file is the first
    // Of the package under way.
    std::string name_;
    std::string file_;
    std::map<std::string, std::string> written_;  // what it may have only once
};

}  // namespace

void from_keepalived(const named_text& file, draft& out) { keepalived_reader(file, out).read(); }

}  // namespace mainstay::hactl::convert
