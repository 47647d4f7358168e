// Addresses, links and routes of this network namespace, over netlink. One thread. Errors are
// sentences; empty = done.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "address.hpp"
#include "common/unique_fd.hpp"

struct nl_sock;
struct nl_msg;

namespace mainstay::relocatable_ip {

// Marks addresses and routes as ours (`ip addr` shows it as proto 0x4d, `ip route` as proto 77).
inline constexpr std::uint8_t own_protocol = 77;

struct link {
    int index = 0;
    std::string name;
    bool up = false;
    bool carrier = false;
    bool loopback = false;
    mac hardware{};
};

struct assigned_address {
    int link_index = 0;
    address local;
    unsigned prefix = 0;
    bool foreign = false;       // surely not added by this plugin
    bool announced = false;     // made from a router advertisement, which anybody on that network can send
    bool can_be_marked = true;  // false if the name of its interface leaves no room for our label
};

struct route {
    address gateway;
    int link_index = 0;
    std::uint32_t metric = 0;
    std::optional<address> source;
};

class kernel {
public:
    kernel();  // throws sdk::refused when netlink is not there

    [[nodiscard]] std::vector<link> links();
    [[nodiscard]] std::vector<assigned_address> addresses(int family);

    // Adds the address and waits until the kernel says that it is live. It is no error if it exists already.
    std::string add(const assigned_address& what, const std::string& link_name, std::chrono::milliseconds patience);
    // It is no error if the address does not exist.
    std::string remove(const assigned_address& what);

    std::string add_default(route what);  // no error if the route exists already
    std::string remove_default(const route& what);
    [[nodiscard]] bool has_default(const route& what);

private:
    using message = std::unique_ptr<nl_msg, void (*)(nl_msg*)>;
    int send(message request);
    [[nodiscard]] std::vector<route> own_defaults(int family);

    std::unique_ptr<nl_sock, void (*)(nl_sock*)> socket_;
    kit::unique_fd events_;  // RTM_NEWADDR of both families
};

}  // namespace mainstay::relocatable_ip
