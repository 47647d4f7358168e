// Ports below 1024. No plain user of this machine can send from one, or use them up.
#pragma once

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>

namespace mainstay::machine {

// Port 0 lets the kernel choose.
inline bool bind_port(int socket, int family, std::uint16_t port) {
    sockaddr_in6 own{};  // also serves as the shorter address of IPv4
    own.sin6_family = static_cast<sa_family_t>(family);
    own.sin6_port = htons(port);
    return ::bind(socket, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0;
}

inline bool bind_as_root(int socket, int family) {
    constexpr std::uint16_t lowest = 700;
    for (std::uint16_t port = IPPORT_RESERVED - 1; port >= lowest; --port)
        if (bind_port(socket, family, port)) return true;
    return false;
}

// A server with CAP_NET_BIND_SERVICE can hold the ports of root too. So the guard reserves this UDP port.
inline constexpr std::uint16_t spare_port = 699;

inline void bind_spare_port(int socket, int family) {
    const int yes = 1;
    ::setsockopt(socket, SOL_SOCKET, SO_REUSEPORT, &yes, sizeof yes);
    if (family == AF_INET6) ::setsockopt(socket, IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
    if (!bind_port(socket, family, spare_port)) return;
    // The guard's socket is the first one on this port, and must get none of the answers.
    sock_filter second{BPF_RET | BPF_K, 0, 0, 1};
    const sock_fprog choice{1, &second};
    ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &choice, sizeof choice);
}

// For a client that must work even when a user holds all the usual ports.
inline void bind_any_port(int socket, int family) {
    if (socket >= 0 && !bind_port(socket, family, 0) && !bind_as_root(socket, family)) bind_spare_port(socket, family);
}

}  // namespace mainstay::machine
