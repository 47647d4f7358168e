#include "guard/reserved_port.hpp"

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "machine/root_port.hpp"

namespace mainstay::guard {

namespace {

unique_fd deaf_socket(const sockaddr* address, socklen_t size) {
    unique_fd made(::socket(address->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const int yes = 1;
    sock_filter drop_all{BPF_RET | BPF_K, 0, 0, 0};
    const sock_fprog filter{1, &drop_all};
    if (address->sa_family == AF_INET6) ::setsockopt(made.get(), IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
    bool bound = ::setsockopt(made.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0 &&
                 ::setsockopt(made.get(), SOL_SOCKET, SO_REUSEPORT, &yes, sizeof yes) == 0 &&
                 ::bind(made.get(), address, size) == 0;
    return bound ? std::move(made) : unique_fd();
}

}  // namespace

std::vector<unique_fd> reserve_port(std::uint16_t port) {
    sockaddr_in any_ipv4{};
    sockaddr_in6 any_ipv6{};
    any_ipv4.sin_family = AF_INET;
    any_ipv6.sin6_family = AF_INET6;
    std::vector<unique_fd> out;
    for (const auto each : {port, machine::spare_port}) {
        any_ipv4.sin_port = any_ipv6.sin6_port = htons(each);
        out.push_back(deaf_socket(reinterpret_cast<const sockaddr*>(&any_ipv4), sizeof any_ipv4));
        out.push_back(deaf_socket(reinterpret_cast<const sockaddr*>(&any_ipv6), sizeof any_ipv6));
    }
    std::erase_if(out, [](const unique_fd& socket) { return !socket; });
    return out;
}

}  // namespace mainstay::guard
