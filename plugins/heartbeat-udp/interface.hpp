// Finds the interface that has an address, and whether it can send.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace mainstay::heartbeat_udp {

struct interface_state {
    std::string name;  // empty: no interface has the address
    bool up = false;
    bool carrier = false;
    bool gone_with_carrier = false;  // the interface that had the address last is up, and has no carrier
};

// May wait for the kernel's lock of all networks, which any user can keep busy. Not for the heartbeat thread.
// Returns nothing if the kernel could not be asked, for lack of files or memory. That says nothing about the link.
// `former` is the interface that had the address last, or empty.
[[nodiscard]] std::optional<interface_state> find_interface(const sockaddr_storage& address, const std::string& former);
// Switches two habits of Linux off for the interface, where the kernel allows it.
// When the carrier is lost, Linux forgets the hardware addresses of the peers. It asks for them only once a second, so
// the node would be silent for up to 1 s longer.
// And it answers ARP for all its addresses on each interface. Two links in one VLAN would then share one cable.
void tune_neighbours(const std::string& interface, int family);
// A cheap check for every beat; it never waits. Returns false if find_interface() is needed to learn more.
[[nodiscard]] bool look_again(int socket, interface_state& known);
// The interface is up, and does not run. This never waits either.
[[nodiscard]] bool lacks_carrier(int socket, const std::string& interface);

// Compares family and address, not ports.
[[nodiscard]] bool same_host(const sockaddr_storage& a, const sockaddr_storage& b);

// "10.0.0.1", "fd00::1", "fe80::1%eth0" with a port. False when it is no numeric address.
[[nodiscard]] bool parse_address(const std::string& text, std::uint16_t port, sockaddr_storage& address);
[[nodiscard]] socklen_t size_of(const sockaddr_storage& address);

// Makes the kernel drop datagrams from other hosts before they take room in the socket's queue. One in eight still
// passes, because a new node may not be in this node's configuration yet. All addresses must be of one family. Returns
// false on failure.
bool prefer(int socket, std::span<const sockaddr_storage> hosts);

}  // namespace mainstay::heartbeat_udp
