// The cluster.conf that `hactl cluster init` writes. Pure.
#pragma once

#include <string>
#include <vector>

#include "hactl/own_machine.hpp"

namespace mainstay::hactl {

struct first_node {
    std::string cluster;
    std::string name;
    std::vector<own_network> networks;
    own_devices devices;  // written as comments, because we don't know what they are connected to
    std::string fence;    // a command that switches any machine, or empty
    std::string bmc;      // or empty
    std::string bmc_user;
};

[[nodiscard]] std::string first_file(const first_node& node);

}  // namespace mainstay::hactl
