// A node has one alarm stray_part for each package. An address or a disk must not hide a server in it.
#pragma once

#include <string>

#include "cluster/unfit_node.hpp"

namespace mainstay::cluster {

// Stands between the words about the address or disk, and those about the server.
inline constexpr const char* and_its_server = " (but first stop its server: ";

[[nodiscard]] inline bool tells_of_server_too(const std::string& alarm) { return alarm.contains(and_its_server); }

[[nodiscard]] inline bool tells_of_stray_server(const std::string& alarm) {
    return !alarm.ends_with(stray_blocks_start) || tells_of_server_too(alarm);
}

// Follows the alarm of a node that is not up.
[[nodiscard]] inline std::string stray_as_last_heard(const std::string& node) {
    return ". That was the last report of " + node +
           ". It counts until Mainstay runs there again. Else: hactl node fence " + node +
           ", or if it is off: hactl cluster run --certify-down " + node;
}

}  // namespace mainstay::cluster
