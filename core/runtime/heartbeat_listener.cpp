#include "runtime/heartbeat_listener.hpp"

#include <netdb.h>
#include <poll.h>

#include <array>
#include <chrono>
#include <memory>

#include "guard/unique_fd.hpp"

namespace mainstay::runtime {

namespace {

guard::unique_fd udp_listener(const std::string& address, const std::string& port) {
    const addrinfo hints{.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_DGRAM};
    addrinfo* found = nullptr;
    if (::getaddrinfo(address.c_str(), port.c_str(), &hints, &found) != 0) return {};
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
    guard::unique_fd socket(::socket(found->ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0) return {};
    return socket;
}

// Takes one datagram. Returns the address of its sender, if that has used `port`.
std::string next_sender(int socket, const std::string& port) {
    sockaddr_storage storage{};
    auto* from = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    std::array<char, NI_MAXHOST> host{};
    std::array<char, NI_MAXSERV> service{};
    bool came = ::recvfrom(socket, nullptr, 0, 0, from, &size) >= 0 &&
                ::getnameinfo(from, size, host.data(), host.size(), service.data(), service.size(),
                              NI_NUMERICHOST | NI_NUMERICSERV) == 0;
    return came && port == service.data() ? host.data() : "";
}

}  // namespace

// Each address has its own socket, so that the broadcasts of a neighbouring cluster don't count.
std::string sender_of_heartbeats(const std::vector<std::string>& addresses, unsigned port) {
    using namespace std::chrono_literals;
    std::vector<guard::unique_fd> sockets;
    std::vector<pollfd> ready;
    for (const auto& own : addresses)
        if (auto socket = udp_listener(own, std::to_string(port)))
            ready.push_back({sockets.emplace_back(std::move(socket)).get(), POLLIN, 0});
    for (auto end = std::chrono::steady_clock::now() + 1200ms;
         !ready.empty() && std::chrono::steady_clock::now() < end;) {
        (void)::poll(ready.data(), ready.size(), 100);
        for (const auto& socket : sockets)
            if (auto from = next_sender(socket.get(), std::to_string(port)); !from.empty()) return from;
    }
    return {};
}

}  // namespace mainstay::runtime
