// Addresses that this machine has apart from the cluster: a control script's cmmodnet may not touch them (SG 3.12).
#pragma once

#include <string>
#include <vector>

#include "model/address.hpp"
#include "node/io.hpp"
#include "node/packages/runner.hpp"

namespace mainstay::runtime {

struct host_address {
    std::string label;  // eth0; eth0:ms of an IPv4 address that relocatable-ip has added
    ip_address address;
    unsigned prefix = 0;
    bool is_hidden = false;  // the machine does not answer for it on its network, so another one can use it
};

// Returns the addresses of all interfaces. The list is also empty if the kernel does not answer.
[[nodiscard]] std::vector<host_address> host_addresses();

// Sets `is_hidden`. The servers behind a load balancer have its address on lo, and set arp_ignore.
void mark_hidden(std::vector<host_address>& all, int arp_ignore);

// Returns the same addresses as `here` for parse_files().
[[nodiscard]] std::vector<ip_subnet> host_networks();

// True if relocatable-ip has added the address. IPv6 addresses have no such mark, and count as the machine's.
[[nodiscard]] bool is_of_package(const host_address& item);

// Returns why this call must be refused; empty if it is allowed or is not about an address. An address that a package
// has started on this node belongs to that package, whoever has added it.
[[nodiscard]] std::string against_host_address(const node::script_call& asked, const std::vector<host_address>& here,
                                               const std::map<std::string, node::runner>& runners);

}  // namespace mainstay::runtime
