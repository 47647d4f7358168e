// Several interfaces may have an address in one IPv4 subnet. Linux answers over the first route, even if that has no
// carrier. So the daemon watches that interface, and relocatable-ip puts its address there.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <istream>
#include <sstream>
#include <string>

namespace mainstay {

inline constexpr const char* routes_file = "/proc/thread-self/net/route";

// `network` has four octets. Returns empty if the main table has no direct route for just this subnet.
[[nodiscard]] inline std::string routed_interface(std::istream& routes, const void* network, unsigned prefix) {
    std::uint32_t wanted = 0;
    std::memcpy(&wanted, network, sizeof wanted);
    for (std::string line; std::getline(routes, line);) {
        std::string name;
        std::string skipped;
        std::uint32_t destination = 0;
        std::uint32_t gateway = 0;
        std::uint32_t mask = 0;
        std::istringstream words(line);
        words >> name >> std::hex >> destination >> gateway >> skipped >> skipped >> skipped >> skipped >> mask;
        if (words && destination == (wanted & mask) && static_cast<unsigned>(std::popcount(mask)) == prefix)
            return gateway == 0 ? name : std::string();
    }
    return {};
}

}  // namespace mainstay
