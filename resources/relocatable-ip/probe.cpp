#include "probe.hpp"

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "common/text.hpp"
#include "packets.hpp"

namespace mainstay::relocatable_ip {

namespace {

using clock = std::chrono::steady_clock;
constexpr int questions = 3;
constexpr int packets_at_once = 1024;  // so that a flood can't keep the probe from its end

kit::unique_fd listen_arp(int link_index) {
    kit::unique_fd fd(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    sockaddr_ll name{};
    name.sll_family = AF_PACKET;
    name.sll_protocol = htons(ETH_P_ARP);
    name.sll_ifindex = link_index;
    if (fd && ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0) fd.reset();
    return fd;
}

kit::unique_fd listen_neighbours(int link_index) {
    kit::unique_fd fd(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6));
    icmp6_filter filter{};
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
    // An answer counts only if it comes from this link, and no router has passed it on (RFC 4861, 7.1.2).
    constexpr std::uint32_t hop_limit_at = 7;
    constexpr std::uint32_t not_routed = 255;
    std::array<sock_filter, 6> rules{{
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_IFINDEX)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 3, static_cast<std::uint32_t>(link_index)},
        {BPF_LD | BPF_B | BPF_ABS, 0, 0, static_cast<std::uint32_t>(SKF_NET_OFF) + hop_limit_at},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, not_routed},
        {BPF_RET | BPF_K, 0, 0, UINT32_MAX},
        {BPF_RET | BPF_K, 0, 0, 0},
    }};
    const sock_fprog program{rules.size(), rules.data()};
    if (fd && (::setsockopt(fd.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0 ||
               ::setsockopt(fd.get(), IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter) != 0))
        fd.reset();
    // What has come before the filters were set was not looked at.
    char byte = 0;
    for (int i = 0; fd && i < packets_at_once && ::recv(fd.get(), &byte, 1, 0) >= 0; ++i) {
    }
    return fd;
}

std::optional<mac> read_owner(int fd, const address& who, const mac& own) {
    std::array<std::uint8_t, 2048> buffer{};
    for (int i = 0; i < packets_at_once; ++i) {
        auto size = ::recv(fd, buffer.data(), buffer.size(), 0);
        if (size <= 0) return std::nullopt;
        auto packet = std::span<const std::uint8_t>(buffer).first(static_cast<std::size_t>(size));
        auto owner = who.family == AF_INET ? arp_owner(packet, who, own) : advertised_owner(packet, who, own);
        if (owner) return owner;
    }
    return std::nullopt;
}

}  // namespace

probe_result probe(frame_sender& sender, const address& who, int link_index, const mac& own,
                   std::chrono::milliseconds patience) {
    const auto listener = who.family == AF_INET ? listen_arp(link_index) : listen_neighbours(link_index);
    if (!listener) return {std::nullopt, "no socket to listen for answers: " + kit::error_text(errno)};
    const auto question = probe_frame(who, own);
    for (int i = 0; i < questions; ++i) {
        if (auto problem = sender.send(link_index, question); !problem.empty()) return {std::nullopt, problem};
        const auto deadline = clock::now() + patience / questions;
        while (true) {
            auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - clock::now()).count();
            if (left <= 0) break;
            pollfd readable{listener.get(), POLLIN, 0};
            if (::poll(&readable, 1, static_cast<int>(left)) <= 0) continue;
            if (auto owner = read_owner(listener.get(), who, own)) return {owner, {}};
        }
    }
    return {};
}

}  // namespace mainstay::relocatable_ip
