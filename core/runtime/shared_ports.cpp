#include "runtime/shared_ports.hpp"

#include <fmt/format.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <tuple>

#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

namespace {

std::string value_for(const plugin_instance& link, const std::string& node, std::string_view name) {
    if (auto own = link.node_params.find(node); own != link.node_params.end())
        for (const auto& param : own->second)
            if (param.name == name) return param.value;
    const auto common = std::ranges::find(link.params, name, &parameter::name);
    return common == link.params.end() ? std::string() : common->value;
}

// The question of `ip route get TO from FROM`.
std::string route_question(const ip_address& from, const ip_address& to) {
    const std::size_t size = to.v6 ? 16 : 4;
    auto bytes = [](const auto& value) { return std::string(reinterpret_cast<const char*>(&value), sizeof value); };
    auto attribute = [&](unsigned short type, const ip_address& address) {
        return bytes(rtattr{static_cast<unsigned short>(RTA_LENGTH(size)), type}) +
               bytes(address.octets).substr(0, size);
    };
    rtmsg route{};
    route.rtm_family = to.v6 ? AF_INET6 : AF_INET;
    route.rtm_dst_len = route.rtm_src_len = static_cast<unsigned char>(8 * size);
    const auto body = bytes(route) + attribute(RTA_DST, to) + attribute(RTA_SRC, from);
    return bytes(nlmsghdr{static_cast<std::uint32_t>(NLMSG_LENGTH(body.size())), RTM_GETROUTE, NLM_F_REQUEST, 0, 0}) +
           body;
}

// Empty if there is no route. The kernel has answered by the time that send() returns.
std::string interface_towards(const ip_address& from, const ip_address& to) {
    const guard::unique_fd kernel(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
    const auto question = route_question(from, to);
    if (::send(kernel.get(), question.data(), question.size(), 0) < 0) return {};
    alignas(nlmsghdr) std::array<char, 4096> answer{};
    const auto size = ::recv(kernel.get(), answer.data(), answer.size(), MSG_DONTWAIT);
    const auto* head = reinterpret_cast<const nlmsghdr*>(answer.data());
    if (size < 0 || !NLMSG_OK(head, static_cast<std::size_t>(size)) || head->nlmsg_type != RTM_NEWROUTE) return {};
    auto left = static_cast<int>(RTM_PAYLOAD(head));
    for (const auto* item = RTM_RTA(NLMSG_DATA(head)); RTA_OK(item, left); item = RTA_NEXT(item, left)) {
        if (item->rta_type != RTA_OIF) continue;
        unsigned index = 0;
        std::memcpy(&index, RTA_DATA(item), sizeof index);
        std::array<char, IF_NAMESIZE> name{};
        return ::if_indextoname(index, name.data()) == nullptr ? "" : name.data();
    }
    return {};
}

bool has_line(const std::string& interface, const std::string& file, std::string_view wanted) {
    std::ifstream lines("/sys/class/net/" + interface + '/' + file);
    for (std::string line; std::getline(lines, line);)
        if (line == wanted) return true;
    return false;
}

// Empty if the interface has several below it.
std::string port_below(const std::string& interface) {
    if (has_line(interface, "uevent", "DEVTYPE=dsa")) return interface;  // a port of a built-in switch has its cable
    constexpr std::string_view prefix = "lower_";
    std::vector<std::string> lower;
    std::error_code failed;
    for (std::filesystem::directory_iterator at("/sys/class/net/" + interface, failed), end; at != end;
         at.increment(failed))
        if (const std::string name = at->path().filename(); name.starts_with(prefix))
            lower.push_back(name.substr(prefix.size()));
    if (lower.empty()) return interface;
    return lower.size() == 1 ? port_below(lower.front()) : std::string();
}

}  // namespace

std::vector<way_out> ways_out(const cluster_config& cluster, const std::string& node,
                              const std::vector<host_address>& here) {
    std::vector<way_out> ways;
    auto links = effective_links(cluster);
    std::erase_if(links, [&node](const auto& link) {
        return link.plugin != "heartbeat-udp" || (!link.nodes.empty() && !std::ranges::contains(link.nodes, node));
    });
    if (links.size() < 2) return ways;
    for (const auto& link : links) {
        const auto own = parse_address(value_for(link, node, "address"));
        const auto holder = std::ranges::find(here, own, &host_address::address);
        if (holder == here.end()) continue;
        const auto device = holder->label.substr(0, holder->label.find(':'));
        // While a link is down, the default route may take its datagrams. That link has its own alarm.
        if (!has_line(device, "carrier", "1")) continue;
        const auto fixed = value_for(link, node, "interface");
        for (const auto& [peer, params] : link.node_params) {
            const auto other = parse_address(value_for(link, peer, "address"));
            if (peer == node || !other || other->v6 != holder->address.v6) continue;
            const auto interface = fixed.empty() ? interface_towards(holder->address, *other) : fixed;
            const auto port = interface.empty() || interface == "lo" ? std::string() : port_below(interface);
            if (!port.empty()) ways.push_back({link.name, peer, port, port == device});
        }
    }
    return ways;
}

std::vector<shared_port> shared_ports(std::vector<way_out> ways) {
    std::ranges::stable_partition(ways, &way_out::is_direct);
    std::map<std::pair<std::string, std::string>, std::string> owners;
    std::vector<shared_port> shared;
    for (const auto& way : ways)
        if (const auto [owner, is_first] = owners.try_emplace({way.port, way.peer}, way.link); !is_first)
            shared.push_back({way.port, way.peer, owner->second, way.link});
    return shared;
}

std::vector<std::string> troubles_of_ports(const std::vector<shared_port>& shared) {
    std::map<std::tuple<std::string, std::string, std::string>, std::vector<std::string>> peers;
    for (const auto& item : shared) peers[{item.owner, item.guest, item.port}].push_back(item.peer);
    std::vector<std::string> texts;
    for (const auto& [links, names] : peers) {
        const auto& [owner, guest, port] = links;
        texts.push_back(
            fmt::format("this node sends to {} over the port {} on both heartbeat links {} and {}, so one cut cable "
                        "ends both. Look at: ip route, ip link. Give {} a port of its own, or take that link out",
                        fmt::join(names, ", "), port, owner, guest, guest));
    }
    return texts;
}

}  // namespace mainstay::runtime
