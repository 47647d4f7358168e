// Finds heartbeat links that leave this machine by one port: VLANs on one card, or a route over the cable of another
// link. One cut cable ends both, so they are no redundancy.
#pragma once

#include <string>
#include <vector>

#include "model/config.hpp"
#include "runtime/host_addresses.hpp"

namespace mainstay::runtime {

struct way_out {
    std::string link;
    std::string peer;
    std::string port;        // the one interface below all others on this way
    bool is_direct = false;  // the port itself has this node's address of the link
};

struct shared_port {
    std::string port;
    std::string peer;
    std::string owner;  // the link that stands for the port
    std::string guest;  // another link that depends on it
};

// Asks the kernel, which may take long. A way is left out if it has no route, or ends in a bond or a bridge with
// several ports.
[[nodiscard]] std::vector<way_out> ways_out(const cluster_config& cluster, const std::string& node,
                                            const std::vector<host_address>& here);

[[nodiscard]] std::vector<shared_port> shared_ports(std::vector<way_out> ways);

// One sentence for each pair of links.
[[nodiscard]] std::vector<std::string> troubles_of_ports(const std::vector<shared_port>& shared);

}  // namespace mainstay::runtime
