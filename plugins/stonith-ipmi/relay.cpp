#include "relay.hpp"

#include <net/if.h>
#include <netdb.h>
#include <poll.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>

#include <array>
#include <cerrno>
#include <future>
#include <memory>
#include <thread>

#include "common/unique_fd.hpp"
#include "secret/root_port.hpp"

namespace mainstay::ipmi {

namespace {

using packet = std::array<unsigned char, 2048>;

// IPMI 2.0, table 13-8. The questions before the login have the format of version 1.5.
bool is_version_2(const packet& data) { return data[3] == 0x07 && data[4] == 0x06; }

// The three answers of the login prove themselves by the password.
bool may_pass(const packet& data, std::size_t size, const guid_check& is_welcome) {
    constexpr unsigned signed_bit = 0x40;
    constexpr std::size_t status_at = 17;  // table 13-12
    constexpr std::size_t guid_at = 40;
    constexpr std::size_t guid_bytes = 16;
    unsigned type = data[5];
    // ipmitool would fill a short answer up with the bytes of the one before it.
    if (!is_version_2(data) || size <= status_at) return false;
    if (type == 0x13 && data[status_at] == 0 && size < guid_at + guid_bytes) return false;
    if (type == 0x13 && data[status_at] == 0) return is_welcome({&data[guid_at], &data[guid_at + guid_bytes]});
    bool is_command = (type & 0x3fU) == 0;
    return is_command ? (type & signed_bit) != 0 : type == 0x11 || type == 0x13 || type == 0x15;
}

kit::unique_fd udp_socket(int family) {
    return kit::unique_fd(::socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

// For the calling thread and its children. No user of this machine can reach the relay there. Where namespaces are
// forbidden, the machine's own loopback has to do.
void enter_own_network() {
    if (::unshare(CLONE_NEWNET) != 0) return;
    ifreq loopback{};
    std::string_view("lo").copy(loopback.ifr_name, IFNAMSIZ - 1);
    loopback.ifr_flags = IFF_UP;
    (void)::ioctl(udp_socket(AF_INET).get(), SIOCSIFFLAGS, &loopback);
}

void carry(int client, int bmc, int stop, const guid_check& is_welcome) {
    bool logs_in = false;
    std::array<pollfd, 3> wanted{{{client, POLLIN, 0}, {bmc, POLLIN, 0}, {stop, POLLIN, 0}}};
    while (::poll(wanted.data(), wanted.size(), -1) < 0 || wanted[2].revents == 0) {
        packet data{};
        sockaddr from{};
        socklen_t length = sizeof from;
        if (auto size = ::recvfrom(client, data.data(), data.size(), 0, &from, &length); size > 0) {
            (void)::connect(client, &from, length);
            logs_in = logs_in || is_version_2(data);
            (void)::send(bmc, data.data(), static_cast<std::size_t>(size), 0);
        }
        data = {};
        if (auto size = ::recv(bmc, data.data(), data.size(), 0);
            size > 0 &&
            ((!logs_in && !is_version_2(data)) || may_pass(data, static_cast<std::size_t>(size), is_welcome)))
            (void)::send(client, data.data(), static_cast<std::size_t>(size), 0);
    }
}

kit::command_end run_with_relay(int bmc, const guid_check& is_welcome, const relay_client& client) {
    enter_own_network();
    auto near = udp_socket(AF_INET);
    const kit::unique_fd stop(::eventfd(0, EFD_CLOEXEC));
    sockaddr_in own{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof own;
    auto* address = reinterpret_cast<sockaddr*>(&own);
    if (!stop || ::bind(near.get(), address, length) != 0 || ::getsockname(near.get(), address, &length) != 0)
        return {.code = errno};
    const std::jthread carrier([&](const std::stop_token& over) {
        const std::stop_callback wake(over, [&stop] { ::eventfd_write(stop.get(), 1); });
        carry(near.get(), bmc, stop.get(), is_welcome);
    });
    return client(std::to_string(ntohs(own.sin_port)));
}

}  // namespace

kit::command_end through_relay(const std::string& host, const std::string& port, const guid_check& is_welcome,
                               const relay_client& client) {
    const addrinfo hints{.ai_socktype = SOCK_DGRAM};
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) return {.output = "Address lookup has failed"};
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
    for (; found != nullptr; found = found->ai_next) {
        auto bmc = udp_socket(found->ai_family);
        secret::bind_any_port(bmc.get(), found->ai_family);
        if (::connect(bmc.get(), found->ai_addr, found->ai_addrlen) == 0)
            return std::async(std::launch::async, run_with_relay, bmc.get(), is_welcome, client).get();
    }
    return {.code = errno};
}

}  // namespace mainstay::ipmi
