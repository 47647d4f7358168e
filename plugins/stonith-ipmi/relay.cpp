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
#include "machine/root_port.hpp"

namespace mainstay::ipmi {

namespace {

using packet = std::array<unsigned char, 2048>;

kit::unique_fd udp_socket(int family) {
    return kit::unique_fd(::socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

// Moves the calling thread and its children into a new network namespace, where no user of this machine can reach the
// relay. If namespaces are forbidden, the relay uses the machine's own loopback.
void enter_own_network() {
    if (::unshare(CLONE_NEWNET) != 0) return;
    ifreq loopback{};
    std::string_view("lo").copy(loopback.ifr_name, IFNAMSIZ - 1);
    loopback.ifr_flags = IFF_UP;
    (void)::ioctl(udp_socket(AF_INET).get(), SIOCSIFFLAGS, &loopback);
}

void carry(int client, int bmc, int stop, dialogue& talk) {
    std::array<pollfd, 3> wanted{{{client, POLLIN, 0}, {bmc, POLLIN, 0}, {stop, POLLIN, 0}}};
    while (::poll(wanted.data(), wanted.size(), -1) < 0 || wanted[2].revents == 0) {
        packet data{};
        sockaddr from{};
        socklen_t length = sizeof from;
        if (auto size = ::recvfrom(client, data.data(), data.size(), 0, &from, &length); size > 0) {
            (void)::connect(client, &from, length);
            const datagram request(data.data(), static_cast<std::size_t>(size));
            if (talk.may_send(request)) (void)::send(bmc, request.data(), request.size(), 0);
        }
        if (auto size = ::recv(bmc, data.data(), data.size(), 0); size > 0) {
            const datagram answer(data.data(), static_cast<std::size_t>(size));
            if (talk.may_receive(answer)) (void)::send(client, answer.data(), answer.size(), 0);
        }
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
    dialogue talk(is_welcome);
    std::jthread carrier([&](const std::stop_token& over) {
        const std::stop_callback wake(over, [&stop] { ::eventfd_write(stop.get(), 1); });
        carry(near.get(), bmc, stop.get(), talk);
    });
    auto end = client(std::to_string(ntohs(own.sin_port)));
    carrier.request_stop();
    carrier.join();
    if (end.exited_with(0) && !talk.has_session()) return {.what = kit::command_end::how::timed_out};
    return end;
}

}  // namespace

kit::command_end through_relay(const std::vector<std::string>& addresses, const std::string& port,
                               const guid_check& is_welcome, const relay_client& client) {
    if (addresses.empty()) return {.output = "Address lookup has failed"};
    for (const auto& address : addresses) {
        const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM};
        addrinfo* found = nullptr;
        if (::getaddrinfo(address.c_str(), port.c_str(), &hints, &found) != 0) return {.code = EINVAL};
        const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, ::freeaddrinfo);
        auto bmc = udp_socket(found->ai_family);
        machine::bind_any_port(bmc.get(), found->ai_family);
        if (::connect(bmc.get(), found->ai_addr, found->ai_addrlen) == 0)
            return std::async(std::launch::async, run_with_relay, bmc.get(), is_welcome, client).get();
    }
    return {.code = errno};
}

}  // namespace mainstay::ipmi
