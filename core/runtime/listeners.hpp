// Which TCP ports are open on this machine, and who has opened them. The kernel names the control group of each
// socket, from Linux 5.9 on and with cgroup v2. So no right to look into other processes is needed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "model/address.hpp"

namespace mainstay::runtime {

struct tcp_port {
    ip_address address;  // all zeros: each address of its family
    std::uint16_t number = 0;
    auto operator<=>(const tcp_port&) const = default;
};

struct listener {
    tcp_port port;
    std::uint32_t uid = 0;
    std::string package;         // if the guard has started its process
    std::string unit;            // if systemd has started it as a service of the system
    bool has_interface = false;  // it listens on one interface only, so another server may have the same port
};

// The `unit` of a port that systemd holds for a .socket unit.
inline constexpr const char* systemd_itself = "init.scope";

// A socket that takes both IPv4 and IPv6 is listed twice. Not for the loop's thread.
[[nodiscard]] std::vector<listener> listeners_here();

}  // namespace mainstay::runtime
