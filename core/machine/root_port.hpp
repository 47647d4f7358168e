// Ports below 1024. No user of this machine can send from one, or use them up.
#pragma once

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

// For a client that must work even when a user holds all the usual ports.
inline void bind_any_port(int socket, int family) {
    if (socket >= 0 && !bind_port(socket, family, 0)) bind_as_root(socket, family);
}

}  // namespace mainstay::machine
