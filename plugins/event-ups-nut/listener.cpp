#include "listener.hpp"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <pwd.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <thread>

namespace mainstay::ups_nut {

namespace {

// /proc/net/tcp6 writes an IPv4 address with this prefix.
constexpr std::string_view mapped = "0000000000000000FFFF0000";

std::string in_hex(unsigned number, int digits) {
    std::array<char, 9> text{};
    (void)std::snprintf(text.data(), text.size(), "%0*X", digits, number);
    return text.data();
}

std::string host_of(const sockaddr& address) {
    if (address.sa_family == AF_INET)
        return std::string(mapped) + in_hex(reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr, 8);
    if (address.sa_family != AF_INET6) return {};
    std::string out;
    for (auto word : reinterpret_cast<const sockaddr_in6&>(address).sin6_addr.s6_addr32) out += in_hex(word, 8);
    return out;
}

struct end_of_connection {
    sockaddr_in6 storage{};
    [[nodiscard]] const sockaddr& address() const { return reinterpret_cast<const sockaddr&>(storage); }
    // The port has the same place in both kinds of address.
    [[nodiscard]] std::string text() const { return host_of(address()) + ':' + in_hex(ntohs(storage.sin6_port), 4); }
};

std::optional<end_of_connection> end_of(int socket, bool own) {
    end_of_connection out;
    auto* address = reinterpret_cast<sockaddr*>(&out.storage);
    socklen_t size = sizeof out.storage;
    if ((own ? ::getsockname(socket, address, &size) : ::getpeername(socket, address, &size)) != 0) return std::nullopt;
    return out;
}

// In doubt, returns true.
bool is_on_this_machine(const end_of_connection& server, const end_of_connection& own) {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) return true;
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(list, ::freeifaddrs);
    const auto host = host_of(server.address());
    for (const auto* item = list; item != nullptr; item = item->ifa_next)
        if (item->ifa_addr != nullptr && host_of(*item->ifa_addr) == host) return true;
    // All of 127.0.0.0/8 is reached from 127.0.0.1.
    const auto from = host_of(own.address());
    return from == host || from == std::string(mapped) + in_hex(htonl(INADDR_LOOPBACK), 8);
}

// Returns nothing until a process has accepted the connection. Before that, some kernels show root as its owner.
std::optional<uid_t> owner_of(const end_of_connection& server, const end_of_connection& own) {
    for (const auto& [table, begin] : {std::pair{"/proc/thread-self/net/tcp", std::string(mapped)},
                                       std::pair{"/proc/thread-self/net/tcp6", std::string()}}) {
        std::ifstream in(table);
        for (std::string line; std::getline(in, line);) {
            std::istringstream words(line);
            std::string other, near, far;
            uid_t user = 0;
            ino_t inode = 0;
            words >> other >> near >> far >> other >> other >> other >> other >> user >> other >> inode;
            if (inode != 0 && begin + near == server.text() && begin + far == own.text()) return user;
        }
    }
    return std::nullopt;
}

bool may_be_upsd(uid_t user) {
    passwd entry{};
    passwd* found = nullptr;
    std::array<char, 4096> text{};
    return user == 0 || (::getpwnam_r("nut", &entry, text.data(), text.size(), &found) == 0 && found != nullptr &&
                         entry.pw_uid == user);
}

}  // namespace

// Checks the other end of this connection, because a different process may be listening on the port by now.
std::string against_listener(int socket, std::chrono::steady_clock::time_point deadline) {
    auto server = end_of(socket, false);
    auto own = end_of(socket, true);
    if (!server || !own) return "nobody listens there any more";
    if (!is_on_this_machine(*server, *own)) return {};
    auto user = owner_of(*server, *own);
    while (!user && std::chrono::steady_clock::now() < deadline) {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));  // pace: an accept is no event at this end
        user = owner_of(*server, *own);
    }
    if (!user) return "no answer in time";
    return may_be_upsd(*user) ? "" : "uid " + std::to_string(*user) + " listens there, who is neither root nor nut";
}

}  // namespace mainstay::ups_nut
