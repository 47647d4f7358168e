// FNV-1a: a hash that is the same on all nodes and in all versions. Use it only where nobody gains by a collision.
#pragma once

#include <cstdint>
#include <string_view>

namespace mainstay::cluster {

[[nodiscard]] inline std::uint64_t hash_of(std::string_view text) {
    std::uint64_t value = 0xcbf29ce484222325U;
    for (char c : text) {
        value ^= static_cast<unsigned char>(c);
        value *= 0x100000001b3U;
    }
    return value;
}

}  // namespace mainstay::cluster
