#include "kernel.hpp"

#include <linux/if.h>
#include <linux/if_addr.h>
#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <netlink/netlink.h>
#include <netlink/route/link.h>
#include <netlink/route/link/inet.h>
#include <netlink/route/route.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <mainstay/values.hpp>
#include <stdexcept>

#include "common/text.hpp"

namespace mainstay::relocatable_ip {

namespace {

using clock = std::chrono::steady_clock;
// This attribute exists since Linux 5.18; older kernels ignore it. The headers of some build machines lack it.
constexpr int attribute_protocol = 11;

constexpr std::string_view own_label = ":ms";

struct address_dump {
    std::vector<assigned_address> found;
    bool protocols = false;  // this kernel reports protocols; some of its own addresses always have one
};

int take_address(nl_msg* raw, void* out) {
    auto& dump = *static_cast<address_dump*>(out);
    const auto* head = nlmsg_hdr(raw);
    if (head->nlmsg_type != RTM_NEWADDR) return NL_OK;
    const auto* body = static_cast<const ifaddrmsg*>(NLMSG_DATA(head));
    assigned_address item{static_cast<int>(body->ifa_index), {body->ifa_family, {}}, body->ifa_prefixlen, true};
    item.announced = body->ifa_family == AF_INET6 && (body->ifa_flags & IFA_F_PERMANENT) == 0;
    auto* local = nlmsg_find_attr(nlmsg_hdr(raw), sizeof(ifaddrmsg), IFA_LOCAL);
    if (local == nullptr) local = nlmsg_find_attr(nlmsg_hdr(raw), sizeof(ifaddrmsg), IFA_ADDRESS);
    if (local == nullptr) return NL_OK;
    std::memcpy(item.local.octets.data(), nla_data(local),
                std::min<std::size_t>(static_cast<std::size_t>(nla_len(local)), item.local.octets.size()));
    if (auto* label = nlmsg_find_attr(nlmsg_hdr(raw), sizeof(ifaddrmsg), IFA_LABEL)) {
        const std::string_view text(nla_get_string(label));
        item.foreign = !text.ends_with(own_label);
        item.can_be_marked = text.size() + own_label.size() < IFNAMSIZ;
    }
    if (auto* protocol = nlmsg_find_attr(nlmsg_hdr(raw), sizeof(ifaddrmsg), attribute_protocol)) {
        dump.protocols = true;
        if (nla_get_u8(protocol) == own_protocol) item.foreign = false;
    }
    dump.found.push_back(item);
    return NL_OK;
}

address to_address(nl_addr* raw) {
    address result;
    if (raw == nullptr) return result;
    result.family = nl_addr_get_family(raw);
    auto size = std::min<std::size_t>(nl_addr_get_len(raw), result.octets.size());
    std::memcpy(result.octets.data(), nl_addr_get_binary_addr(raw), size);
    return result;
}

void put(nl_msg* request, int type, const address& value) {
    nla_put(request, type, static_cast<int>(value.size()), value.octets.data());
}

// Walks one RTM_NEWADDR: is it `wanted`, and no longer tentative?
bool is_live(const nlmsghdr* head, const assigned_address& wanted) {
    if (head->nlmsg_type != RTM_NEWADDR) return false;
    const auto* body = static_cast<const ifaddrmsg*>(NLMSG_DATA(head));
    if (static_cast<int>(body->ifa_index) != wanted.link_index || body->ifa_family != wanted.local.family) return false;
    std::uint32_t flags = body->ifa_flags;
    bool same = false;
    auto left = static_cast<int>(IFA_PAYLOAD(head));
    for (const auto* item = IFA_RTA(body); RTA_OK(item, left); item = RTA_NEXT(item, left)) {
        if (item->rta_type == IFA_FLAGS) std::memcpy(&flags, RTA_DATA(item), sizeof flags);
        if (item->rta_type == IFA_LOCAL || (item->rta_type == IFA_ADDRESS && wanted.local.family == AF_INET6))
            same |= std::memcmp(RTA_DATA(item), wanted.local.octets.data(), wanted.local.size()) == 0;
    }
    return same && (flags & IFA_F_TENTATIVE) == 0;
}

bool wait_until_live(int events, const assigned_address& wanted, clock::time_point deadline) {
    alignas(nlmsghdr) std::array<char, 16 * 1024> buffer{};
    while (true) {
        auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - clock::now()).count();
        pollfd readable{events, POLLIN, 0};
        if (left <= 0 || (::poll(&readable, 1, static_cast<int>(left)) <= 0 && errno != EINTR)) return false;
        auto size = ::recv(events, buffer.data(), buffer.size(), MSG_DONTWAIT);
        if (size <= 0) continue;
        auto rest = static_cast<unsigned>(size);
        for (const auto* head = reinterpret_cast<const nlmsghdr*>(buffer.data()); NLMSG_OK(head, rest);
             head = NLMSG_NEXT(head, rest))
            if (is_live(head, wanted)) return true;
    }
}

kit::unique_fd open_events() {
    kit::unique_fd fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
    sockaddr_nl name{};
    name.nl_family = AF_NETLINK;
    name.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
    if (fd && ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0) fd.reset();
    return fd;
}

void drain(int fd) {
    std::array<char, 16 * 1024> buffer{};
    while (::recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT) > 0 || errno == ENOBUFS) errno = 0;
}

std::string words(int code) { return nl_geterror(code); }

// Without this setting, removing the first address of a prefix also removes all others of that prefix.
// It is set over netlink, because /proc/sys is read-only in a container.
void keep_others(nl_sock* socket, int link_index) {
    const std::unique_ptr<rtnl_link, void (*)(rtnl_link*)> link(rtnl_link_alloc(), rtnl_link_put);
    if (!link) return;
    rtnl_link_set_ifindex(link.get(), link_index);
    if (rtnl_link_inet_set_conf(link.get(), IPV4_DEVCONF_PROMOTE_SECONDARIES, 1) == 0)
        (void)rtnl_link_change(socket, link.get(), link.get(), 0);
}

}  // namespace

kernel::kernel() : socket_(nl_socket_alloc(), nl_socket_free), events_(open_events()) {
    if (!socket_ || !events_) throw sdk::refused("no netlink socket: " + kit::error_text(errno));
    if (int code = nl_connect(socket_.get(), NETLINK_ROUTE); code < 0)
        throw sdk::refused("can't connect to netlink: " + words(code));
}

std::vector<link> kernel::links() {
    nl_cache* raw = nullptr;
    if (int wrong = rtnl_link_alloc_cache(socket_.get(), AF_UNSPEC, &raw); wrong < 0)
        throw std::runtime_error(std::string("the interfaces can't be read: ") + nl_geterror(wrong));
    const std::unique_ptr<nl_cache, void (*)(nl_cache*)> owner(raw, nl_cache_free);
    std::vector<link> result;
    for (auto* object = nl_cache_get_first(raw); object != nullptr; object = nl_cache_get_next(object)) {
        auto* item = reinterpret_cast<rtnl_link*>(object);
        const auto flags = rtnl_link_get_flags(item);
        link entry{rtnl_link_get_ifindex(item), rtnl_link_get_name(item),    (flags & IFF_UP) != 0,
                   (flags & IFF_LOWER_UP) != 0, (flags & IFF_LOOPBACK) != 0, {}};
        if (auto* hardware = rtnl_link_get_addr(item);
            hardware != nullptr && nl_addr_get_len(hardware) == entry.hardware.size())
            std::memcpy(entry.hardware.data(), nl_addr_get_binary_addr(hardware), entry.hardware.size());
        result.push_back(std::move(entry));
    }
    return result;
}

std::vector<assigned_address> kernel::addresses(int family) {
    address_dump dump;
    int wrong = -NLE_DUMP_INTR;
    // This error means that an address changed while the kernel listed them, so ask again.
    for (int tries = 0; wrong == -NLE_DUMP_INTR && tries < 10; ++tries) {
        dump = {};
        ifaddrmsg body{};
        body.ifa_family = AF_UNSPEC;
        const std::unique_ptr<nl_cb, void (*)(nl_cb*)> calls(nl_cb_alloc(NL_CB_DEFAULT), nl_cb_put);
        nl_cb_set(calls.get(), NL_CB_VALID, NL_CB_CUSTOM, take_address, &dump);
        wrong = nl_send_simple(socket_.get(), RTM_GETADDR, NLM_F_DUMP, &body, sizeof body);
        if (wrong >= 0) wrong = nl_recvmsgs(socket_.get(), calls.get());
    }
    // If the addresses can't be read, answer "unknown", not "no address". An exception does that.
    if (wrong < 0) throw std::runtime_error(std::string("the addresses can't be read: ") + nl_geterror(wrong));
    std::erase_if(dump.found, [family](const auto& item) { return item.local.family != family; });
    // An older kernel does not say who added an IPv6 address.
    if (!dump.protocols && family == AF_INET6)
        for (auto& item : dump.found) item.foreign = false;
    return std::move(dump.found);
}

// 0, or a negative libnl error number.
int kernel::send(message request) {
    // nl_send_sync takes the message over, whatever comes out.
    return nl_send_sync(socket_.get(), request.release());
}

std::string kernel::add(const assigned_address& what, const std::string& link_name,
                        std::chrono::milliseconds patience) {
    drain(events_.get());
    message request(nlmsg_alloc_simple(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL), nlmsg_free);
    ifaddrmsg body{};
    body.ifa_family = static_cast<std::uint8_t>(what.local.family);
    body.ifa_prefixlen = static_cast<std::uint8_t>(what.prefix);
    body.ifa_index = static_cast<unsigned>(what.link_index);
    nlmsg_append(request.get(), &body, sizeof body, NLMSG_ALIGNTO);
    put(request.get(), IFA_LOCAL, what.local);
    put(request.get(), IFA_ADDRESS, what.local);
    // Duplicate address detection would keep an IPv6 address tentative for a second or two. Our probe has already
    // checked for a duplicate.
    if (what.local.family == AF_INET6) {
        nla_put_u32(request.get(), IFA_FLAGS, IFA_F_NODAD);
        // Linux takes the newest address as the source of new connections. Connections of other programs on this node
        // would have this one, and break when the package moves. So the address is marked as not preferred: clients
        // reach it, and the kernel chooses another one as the source.
        constexpr std::uint32_t for_ever = 0xffffffffU;
        const ifa_cacheinfo times{0, for_ever, 0, 0};
        nla_put(request.get(), IFA_CACHEINFO, sizeof times, &times);
    }
    nla_put_u8(request.get(), attribute_protocol, own_protocol);
    if (what.local.family == AF_INET) {
        const auto label = link_name + std::string(own_label);
        // With a long name, only the protocol and the plugin's note tell that the address is ours.
        if (label.size() < IFNAMSIZ) nla_put_string(request.get(), IFA_LABEL, label.c_str());
    }
    const int code = send(std::move(request));
    if (code == -NLE_EXIST) return {};
    if (code < 0) return "can't be added to " + link_name + ": " + words(code);
    if (!wait_until_live(events_.get(), what, clock::now() + patience))
        return "was added to " + link_name + ", but the kernel did not report it as usable";
    return {};
}

std::string kernel::remove(const assigned_address& what) {
    if (what.local.family == AF_INET) keep_others(socket_.get(), what.link_index);
    message request(nlmsg_alloc_simple(RTM_DELADDR, 0), nlmsg_free);
    ifaddrmsg body{};
    body.ifa_family = static_cast<std::uint8_t>(what.local.family);
    body.ifa_prefixlen = static_cast<std::uint8_t>(what.prefix);
    body.ifa_index = static_cast<unsigned>(what.link_index);
    nlmsg_append(request.get(), &body, sizeof body, NLMSG_ALIGNTO);
    put(request.get(), IFA_LOCAL, what.local);
    const int code = send(std::move(request));
    if (code < 0 && code != -NLE_NOADDR && code != -NLE_NODEV) return "can't be removed: " + words(code);
    return {};
}

namespace {
// The metric is not compared: each route took the next free one.
bool is_same(const route& one, const route& other) {
    return one.gateway == other.gateway && one.link_index == other.link_index && one.source == other.source;
}

void fill_default(nl_msg* request, const route& what) {
    rtmsg body{};
    body.rtm_family = static_cast<std::uint8_t>(what.gateway.family);
    body.rtm_table = RT_TABLE_MAIN;
    body.rtm_protocol = own_protocol;
    body.rtm_scope = RT_SCOPE_UNIVERSE;
    body.rtm_type = RTN_UNICAST;
    nlmsg_append(request, &body, sizeof body, NLMSG_ALIGNTO);
    put(request, RTA_GATEWAY, what.gateway);
    nla_put_u32(request, RTA_OIF, static_cast<std::uint32_t>(what.link_index));
    if (what.metric != 0) nla_put_u32(request, RTA_PRIORITY, what.metric);
    if (what.source) put(request, RTA_PREFSRC, *what.source);
}
}  // namespace

// Each package has its own route with the next free metric, so that halting one package keeps the others' routes.
std::string kernel::add_default(route what) {
    constexpr std::uint32_t metric_of_ipv6 = 1024;  // the kernel's default
    if (what.metric == 0 && what.gateway.family == AF_INET6) what.metric = metric_of_ipv6;
    const auto first_metric = what.metric;
    // Another package may take a metric between our look and our request. Only a route that is in the way again and
    // again is the machine's own.
    for (int tries_left = 3; tries_left > 0;) {
        const auto there = own_defaults(what.gateway.family);
        if (std::any_of(there.begin(), there.end(), [&](const auto& item) { return is_same(item, what); })) return {};
        while (std::any_of(there.begin(), there.end(), [&](const auto& item) { return item.metric == what.metric; }))
            ++what.metric;
        message request(nlmsg_alloc_simple(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL), nlmsg_free);
        fill_default(request.get(), what);
        const int code = send(std::move(request));
        if (code >= 0) return {};
        if (code != -NLE_EXIST)
            return "the default route via " + to_string(what.gateway) + " can't be added: " + words(code);
        if (what.metric == first_metric)
            --tries_left;
        else
            ++what.metric;
    }
    return "there is another default route with this metric; set route_metric";
}

std::string kernel::remove_default(const route& what) {
    for (const auto& item : own_defaults(what.gateway.family)) {
        if (!is_same(item, what)) continue;
        message request(nlmsg_alloc_simple(RTM_DELROUTE, 0), nlmsg_free);
        fill_default(request.get(), item);
        const int code = send(std::move(request));
        if (code < 0 && code != -NLE_OBJ_NOTFOUND && code != -NLE_NODEV)
            return "the default route via " + to_string(what.gateway) + " can't be removed: " + words(code);
    }
    return {};
}

bool kernel::has_default(const route& what) {
    const auto there = own_defaults(what.gateway.family);
    return std::any_of(there.begin(), there.end(), [&](const auto& item) { return is_same(item, what); });
}

std::vector<route> kernel::own_defaults(int family) {
    nl_cache* raw = nullptr;
    if (int wrong = rtnl_route_alloc_cache(socket_.get(), family, 0, &raw); wrong < 0)
        throw std::runtime_error(std::string("the routes can't be read: ") + nl_geterror(wrong));
    const std::unique_ptr<nl_cache, void (*)(nl_cache*)> owner(raw, nl_cache_free);
    std::vector<route> out;
    for (auto* object = nl_cache_get_first(raw); object != nullptr; object = nl_cache_get_next(object)) {
        auto* item = reinterpret_cast<rtnl_route*>(object);
        auto* hop = rtnl_route_get_nnexthops(item) > 0 ? rtnl_route_nexthop_n(item, 0) : nullptr;
        if (hop == nullptr || rtnl_route_get_protocol(item) != own_protocol) continue;
        if (nl_addr_get_len(rtnl_route_get_dst(item)) != 0) continue;
        auto& found = out.emplace_back(route{to_address(rtnl_route_nh_get_gateway(hop)),
                                             rtnl_route_nh_get_ifindex(hop),
                                             rtnl_route_get_priority(item),
                                             {}});
        if (auto* source = rtnl_route_get_pref_src(item)) found.source = to_address(source);
    }
    return out;
}

}  // namespace mainstay::relocatable_ip
