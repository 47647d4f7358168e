#include "listener.hpp"

#include <netdb.h>
#include <pwd.h>
#include <sys/socket.h>

#include <array>
#include <fstream>
#include <sstream>

namespace mainstay::ups_nut {

namespace {

struct end_of_connection {
    std::string host;
    unsigned long port = 0;
};

end_of_connection end_of(int socket, bool own) {
    sockaddr_storage storage{};
    auto* address = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    std::array<char, NI_MAXHOST> host{};
    if ((own ? ::getsockname(socket, address, &size) : ::getpeername(socket, address, &size)) != 0) return {};
    ::getnameinfo(address, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
    // The port has the same place in both kinds of address.
    return {host.data(), ntohs(reinterpret_cast<const sockaddr_in&>(storage).sin_port)};
}

bool may_be_upsd(uid_t user) {
    passwd entry{};
    passwd* found = nullptr;
    std::array<char, 4096> text{};
    return user == 0 || (::getpwnam_r("nut", &entry, text.data(), text.size(), &found) == 0 && found != nullptr &&
                         entry.pw_uid == user);
}

}  // namespace

std::string against_listener(int socket) {
    auto server = end_of(socket, false);
    bool local = server.host.empty() || server.host.starts_with("127.") || server.host == end_of(socket, true).host;
    if (!local) return {};
    // A user's listener beside the real one, on another address, can't be told from it here: then neither is believed.
    bool any = false;
    for (const char* table : {"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"}) {
        std::ifstream in(table);
        for (std::string line; std::getline(in, line);) {
            std::istringstream words(line);
            std::string other, place, state;
            uid_t user = 0;
            if (!(words >> other >> place >> other >> state >> other >> other >> other >> user)) continue;
            bool listens = state == "0A";
            if (!listens || std::stoul(place.substr(place.find(':') + 1), nullptr, 16) != server.port) continue;
            if (!may_be_upsd(user))
                return "uid " + std::to_string(user) + " listens there, who is neither root nor nut";
            any = true;
        }
    }
    return any ? "" : "nobody listens there any more";
}

}  // namespace mainstay::ups_nut
