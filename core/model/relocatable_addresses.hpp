// Which addresses move with a package? An ip_address line and a resource of relocatable-ip get the same protection.
#pragma once

#include <string>
#include <vector>

#include "model/config.hpp"
#include "model/parts.hpp"

namespace mainstay {

struct relocatable_address {
    std::string address;
    // The subnet over which clients reach it. For a resource that names its interface, this is a subnet that all nodes
    // of the package have there, or empty.
    std::string subnet;
    std::string part_name;  // as in alarms
    const char* keyword = "ip_address";
    source_position where;
};

[[nodiscard]] std::vector<relocatable_address> relocatable_addresses(const cluster_config& cluster,
                                                                     const package_config& package);

// The parameters of such a resource; empty if not given.
[[nodiscard]] std::string interface_named_for(const plugin_instance& resource, const std::string& node);
[[nodiscard]] std::string subnet_named_by(const plugin_instance& resource);

// The address of a part of either kind; else empty.
[[nodiscard]] std::string address_of(const package_config& package, const part& item);

}  // namespace mainstay
