#include "interface.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/filter.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/ioctl.h>

#include <cstring>
#include <fstream>
#include <memory>
#include <sstream>
#include <vector>

#include "common/unique_fd.hpp"

namespace mainstay::heartbeat_udp {

namespace {

// An address may have a label: eth0:1.
std::string device_of(const std::string& interface) { return interface.substr(0, interface.find(':')); }

std::optional<unsigned> flags_of(int socket, const std::string& name) {
    ifreq asked{};
    if (name.empty() || name.size() >= sizeof asked.ifr_name) return std::nullopt;
    std::memcpy(asked.ifr_name, name.c_str(), name.size() + 1);
    if (::ioctl(socket, SIOCGIFFLAGS, &asked) != 0) return std::nullopt;
    return static_cast<unsigned short>(asked.ifr_flags);
}

// An interface that is "dormant" (it waits for 802.1X, or was set so) does not count as running, and may carry traffic:
// then the driver has the last word.
bool has_carrier(int socket, const std::string& name, unsigned flags) {
    if ((flags & IFF_RUNNING) != 0) return true;
    ifreq asked{};
    if (name.size() >= sizeof asked.ifr_name) return false;
    std::memcpy(asked.ifr_name, name.c_str(), name.size() + 1);
    ethtool_value link{ETHTOOL_GLINK, 0};
    asked.ifr_data = reinterpret_cast<char*>(&link);
    return ::ioctl(socket, SIOCETHTOOL, &asked) == 0 && link.data != 0;
}

}  // namespace

bool same_host(const sockaddr_storage& a, const sockaddr_storage& b) {
    if (a.ss_family != b.ss_family) return false;
    if (a.ss_family == AF_INET)
        return reinterpret_cast<const sockaddr_in&>(a).sin_addr.s_addr ==
               reinterpret_cast<const sockaddr_in&>(b).sin_addr.s_addr;
    return std::memcmp(&reinterpret_cast<const sockaddr_in6&>(a).sin6_addr,
                       &reinterpret_cast<const sockaddr_in6&>(b).sin6_addr, sizeof(in6_addr)) == 0;
}

socklen_t size_of(const sockaddr_storage& address) {
    return address.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
}

bool parse_address(const std::string& text, std::uint16_t port, sockaddr_storage& address) {
    addrinfo hints{};
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
    hints.ai_socktype = SOCK_DGRAM;
    addrinfo* found = nullptr;
    if (::getaddrinfo(text.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return false;
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
    address = {};
    std::memcpy(&address, found->ai_addr, found->ai_addrlen);
    return address.ss_family == AF_INET || address.ss_family == AF_INET6;
}

std::optional<interface_state> find_interface(const sockaddr_storage& address, const std::string& former) {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) return std::nullopt;
    const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(list, ::freeifaddrs);
    const kit::unique_fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    for (const auto* entry = list; entry != nullptr; entry = entry->ifa_next) {
        if (entry->ifa_addr == nullptr || entry->ifa_addr->sa_family != address.ss_family) continue;
        sockaddr_storage candidate{};
        std::memcpy(&candidate, entry->ifa_addr,
                    address.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
        if (!same_host(candidate, address)) continue;
        return interface_state{entry->ifa_name, (entry->ifa_flags & IFF_UP) != 0,
                               has_carrier(socket.get(), entry->ifa_name, entry->ifa_flags)};
    }
    return interface_state{.gone_with_carrier =
                               lacks_carrier(socket.get(), former) && !has_carrier(socket.get(), device_of(former), 0)};
}

namespace {

std::uint32_t bits(const sockaddr* address) { return reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr; }

// A narrower route takes a part of one of these subnets to another interface.
bool has_route_elsewhere(const std::string& device, const std::vector<const ifaddrs*>& own) {
    std::ifstream routes("/proc/thread-self/net/route");
    for (std::string line; std::getline(routes, line);) {
        std::string name;
        std::string skipped;
        std::uint32_t destination = 0;
        std::uint32_t mask = 0;
        std::istringstream words(line);
        words >> name >> std::hex >> destination >> skipped >> skipped >> skipped >> skipped >> skipped >> mask;
        if (!words || name == device || name == "*") continue;  // "*" is a blackhole
        for (const auto* one : own)
            if (ntohl(mask) > ntohl(bits(one->ifa_netmask)) &&
                ((bits(one->ifa_addr) ^ destination) & bits(one->ifa_netmask)) == 0)
                return true;
    }
    return false;
}

// With arp_filter an interface answers only if the way back leads through it. That may not hold in a shared subnet.
bool has_subnets_to_itself(const std::string& device) {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) return false;
    const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(list, ::freeifaddrs);
    std::vector<const ifaddrs*> own;
    std::vector<const ifaddrs*> others;
    for (const auto* entry = list; entry != nullptr; entry = entry->ifa_next)
        if (entry->ifa_addr != nullptr && entry->ifa_netmask != nullptr && entry->ifa_addr->sa_family == AF_INET &&
            (entry->ifa_flags & IFF_LOOPBACK) == 0)
            (device_of(entry->ifa_name) == device ? own : others).push_back(entry);
    for (const auto* one : own)
        for (const auto* other : others)
            if (((bits(one->ifa_addr) ^ bits(other->ifa_addr)) & bits(one->ifa_netmask) & bits(other->ifa_netmask)) ==
                0)
                return false;
    return !has_route_elsewhere(device, own);
}

}  // namespace

void tune_neighbours(const std::string& interface, int family) {
    const auto device = device_of(interface);
    if (device.empty() || device == "lo") return;
    const auto setting = family == AF_INET ? "/proc/sys/net/ipv4/conf/" + device + "/arp_evict_nocarrier"
                                           : "/proc/sys/net/ipv6/conf/" + device + "/ndisc_evict_nocarrier";
    if (std::ifstream(setting).get() == '1') std::ofstream(setting) << "0\n";
    const auto filter = "/proc/sys/net/ipv4/conf/" + device + "/arp_filter";
    if (family == AF_INET && std::ifstream(filter).get() == '0' && has_subnets_to_itself(device))
        std::ofstream(filter) << "1\n";
}

bool lacks_carrier(int socket, const std::string& interface) {
    const auto flags = flags_of(socket, device_of(interface));
    return flags && (*flags & (IFF_UP | IFF_RUNNING)) == IFF_UP;
}

bool look_again(int socket, interface_state& known) {
    const auto flags = flags_of(socket, known.name);
    if (!flags) return false;
    known.up = (*flags & IFF_UP) != 0;
    bool running = (*flags & IFF_RUNNING) != 0;
    known.carrier = known.carrier || running;
    return running == known.carrier;
}

// A program for the kernel's packet filter: the source address is compared word by word with each host's.
bool prefer(int socket, std::span<const sockaddr_storage> hosts) {
    constexpr std::uint32_t source_v4 = 12;  // in the header of the datagram's IP packet
    constexpr std::uint32_t source_v6 = 8;
    const sock_filter accept = BPF_STMT(BPF_RET | BPF_K, 0xffffffffU);
    const sock_filter refuse = BPF_STMT(BPF_RET | BPF_K, 0);
    // An empty datagram would wake the reader for nothing, and the daemon pauses a link that does so often.
    constexpr std::uint32_t udp_header = 8;
    std::vector<sock_filter> program{BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0),
                                     BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, udp_header, 1, 0), refuse};
    // Nodes send from the port that they listen on. If only root can bind that, a user of a node can't speak for it.
    if (!hosts.empty() && ntohs(reinterpret_cast<const sockaddr_in&>(hosts.front()).sin_port) < IPPORT_RESERVED)
        program.insert(program.end(), {BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 0),
                                       BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, IPPORT_RESERVED, 0, 1), refuse});
    for (const auto& host : hosts) {
        bool old = host.ss_family == AF_INET;
        std::uint32_t words[4] = {};
        std::memcpy(words,
                    old ? static_cast<const void*>(&reinterpret_cast<const sockaddr_in&>(host).sin_addr)
                        : &reinterpret_cast<const sockaddr_in6&>(host).sin6_addr,
                    old ? 4 : 16);
        const std::uint8_t count = old ? 1 : 4;
        for (std::uint8_t i = 0; i < count; ++i) {
            auto at = static_cast<std::uint32_t>(SKF_NET_OFF) + (old ? source_v4 : source_v6) + 4U * i;
            auto to_next_host = static_cast<std::uint8_t>(2 * (count - i - 1) + 1);
            program.push_back(BPF_STMT(BPF_LD | BPF_W | BPF_ABS, at));
            program.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohl(words[i]), 0, to_next_host));
        }
        program.push_back(accept);
    }
    constexpr std::uint32_t seven_of_eight = 7;  // a mask of random bits
    program.push_back(BPF_STMT(BPF_LD | BPF_W | BPF_ABS, static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_RANDOM)));
    program.push_back(BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, seven_of_eight, 1, 0));
    program.push_back(accept);
    program.push_back(refuse);
    const sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
    return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0;
}

}  // namespace mainstay::heartbeat_udp
