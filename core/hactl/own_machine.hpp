// This machine: its networks, its devices, and the programs that hactl starts on it.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"

namespace mainstay::hactl {

struct own_network {
    std::string interface;
    std::string address;  // 10.77.0.1
    int prefix = 0;
    bool v6 = false;
};

// Returns the addresses of interfaces that lead to other machines, IPv4 first. Interfaces of containers, guests and
// tunnels are left out.
[[nodiscard]] std::vector<own_network> own_networks();
// The same, with the further addresses of each interface.
[[nodiscard]] std::vector<own_network> own_addresses();

// The first of each kind; empty if none was found.
struct own_devices {
    std::string bmc;  // its address
    std::string watchdog;
    std::string serial_port;
    std::string ups;  // its name in NUT
};
// `root`: the directory that holds dev, etc, proc and sys.
[[nodiscard]] own_devices find_devices(const std::string& root = "");

// The address in what `ipmitool lan print` says, or empty.
[[nodiscard]] std::string bmc_address_in(const std::string& lan_print);

[[nodiscard]] bool is_there(const std::string& path);

// $VISUAL, $EDITOR, or the machine's usual one.
[[nodiscard]] result<void> run_editor(const std::string& path);

// `systemctl enable --now mainstay`. An error where there is no systemd, or it fails.
[[nodiscard]] result<void> start_service();

}  // namespace mainstay::hactl
