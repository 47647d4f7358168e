// What a generation has begun here and not ended, as its record has it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.hpp"

namespace mainstay::node {

// What the control script of a generation has begun with cmrunserv and cmmodnet: nobody else knows it (SG 3.12).
struct script_parts {
    struct service {
        std::string command;
        std::optional<std::uint32_t> restart_max = 0;  // nullopt = unlimited
        std::uint32_t restarts = 0;                    // so far
        bool operator==(const service&) const = default;
        MAINSTAY_FIELDS(command, restart_max, restarts)
    };
    std::map<std::string, service> services;
    std::map<std::string, std::string> addresses;  // address, subnet
    bool operator==(const script_parts&) const = default;
    [[nodiscard]] bool empty() const { return services.empty() && addresses.empty(); }
    MAINSTAY_FIELDS(services, addresses)
};

// What of the configuration's services, addresses, external scripts and storage a generation has begun here and not
// ended, whatever the configuration says by now (SG 3.11): that is what has to be halted.
struct own_parts {
    struct service {
        std::string name;
        std::string command;
        duration halt_timeout{0};
        bool leaving = false;  // on record before it is told to end: its end is no failure
        bool operator==(const service&) const = default;
        MAINSTAY_FIELDS(name, command, halt_timeout, leaving)
    };
    struct ip_address {
        std::string address;
        std::string subnet;
        bool up = true;  // false: to be added, or on its way
        bool operator==(const ip_address&) const = default;
        MAINSTAY_FIELDS(address, subnet, up)
    };
    struct script {
        std::string path;
        bool pre = false;  // an external_pre_script
        bool up = true;    // false: its start is still to end
        bool operator==(const script&) const = default;
        MAINSTAY_FIELDS(path, pre, up)
    };
    // A volume group by its name, or a file system by its directory.
    struct storage {
        std::string name;
        bool group = false;
        bool up = true;  // false: to be added, or on its way
        bool operator==(const storage&) const = default;
        MAINSTAY_FIELDS(name, group, up)
    };
    std::vector<service> services;
    std::vector<ip_address> addresses;
    std::optional<std::vector<script>> scripts;       // nothing: those of the configuration, which can't change
    std::optional<std::vector<storage>> stored = {};  // ... in the order of a start
    // A service or an address, by the name that alarms have for it.
    [[nodiscard]] bool has(const std::string& part) const {
        return std::any_of(services.begin(), services.end(),
                           [&](const auto& item) { return part == "service " + item.name; }) ||
               std::any_of(addresses.begin(), addresses.end(),
                           [&](const auto& item) { return part == "address " + item.address; });
    }
    bool operator==(const own_parts&) const = default;
    MAINSTAY_FIELDS(services, addresses, scripts, stored)
};

}  // namespace mainstay::node
