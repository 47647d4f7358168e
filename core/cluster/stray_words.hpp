// A node has one alarm stray_part for each package. An address or a disk must not hide a server in it.
#pragma once

#include <string>

namespace mainstay::cluster {

// Stands between the words about the address or disk, and those about the server.
inline constexpr const char* and_its_server = " (but first stop its server: ";

[[nodiscard]] inline bool tells_of_server_too(const std::string& alarm) {
    return alarm.find(and_its_server) != std::string::npos;
}

}  // namespace mainstay::cluster
