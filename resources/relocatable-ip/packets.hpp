// Ethernet frames of ARP and of IPv6 neighbour discovery, as bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "address.hpp"

namespace mainstay::relocatable_ip {

using frame = std::vector<std::uint8_t>;

// Returns the frames that announce the address `who` at `hardware`. For IPv4 these are a gratuitous ARP as request and
// as reply (some hosts accept only one), for IPv6 an unsolicited neighbour advertisement.
[[nodiscard]] std::vector<frame> announcements(const address& who, const mac& hardware);

// Returns a frame that asks for the address `who` without claiming it: an ARP probe (sender 0.0.0.0), or a neighbour
// solicitation from the unspecified address.
[[nodiscard]] frame probe_frame(const address& who, const mac& hardware);

// If this ARP frame is from another machine that claims the address `who`, returns its hardware address.
[[nodiscard]] std::optional<mac> arp_owner(std::span<const std::uint8_t> packet, const address& who, const mac& own);

// The same for a neighbour advertisement without its IPv6 header (as raw sockets give it).
[[nodiscard]] std::optional<mac> advertised_owner(std::span<const std::uint8_t> message, const address& who,
                                                  const mac& own);

}  // namespace mainstay::relocatable_ip
