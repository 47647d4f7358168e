// Which interface carries an address, and is it fit to send.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <span>
#include <string>

namespace mainstay::heartbeat_udp {

struct interface_state {
    std::string name;  // empty: no interface has the address
    bool up = false;
    bool carrier = false;
};

// May wait for the kernel's lock of all networks, which any user can keep busy. Not for the heartbeat thread.
[[nodiscard]] interface_state find_interface(const sockaddr_storage& address);
// The cheap question, for every beat; it never waits. False if only find_interface() can tell more.
[[nodiscard]] bool look_again(int socket, interface_state& known);

// Compares family and address, not ports.
[[nodiscard]] bool same_host(const sockaddr_storage& a, const sockaddr_storage& b);

// "10.0.0.1", "fd00::1", "fe80::1%eth0" with a port. False when it is no numeric address.
[[nodiscard]] bool parse_address(const std::string& text, std::uint16_t port, sockaddr_storage& address);
[[nodiscard]] socklen_t size_of(const sockaddr_storage& address);

// From here on the kernel drops what comes from anybody else, before it takes room in the socket's queue; but for one
// of eight datagrams, because a new node of the cluster may not stand in this one's configuration yet. All addresses
// are of one family. False when it can't.
bool prefer(int socket, std::span<const sockaddr_storage> hosts);

}  // namespace mainstay::heartbeat_udp
