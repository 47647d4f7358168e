#include "former_addresses.hpp"

#include <sys/socket.h>
#include <sys/stat.h>

#include <charconv>
#include <cstring>
#include <fstream>
#include <set>
#include <sstream>
#include <vector>

namespace mainstay::relocatable_ip {

namespace {

struct listener {
    address host;
    std::uint32_t port = 0;
    std::string uid{};
};

std::uint32_t from_hex(std::string_view text) {
    std::uint32_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number, 16);
    return number;
}

// The kernel writes HOST:PORT, with the host as one or four words of eight digits.
listener parse_listener(std::string_view text) {
    constexpr std::string_view ipv4_in_ipv6 = "0000000000000000FFFF0000";
    constexpr std::size_t digits = 8;
    if (text.starts_with(ipv4_in_ipv6)) text.remove_prefix(ipv4_in_ipv6.size());
    listener found{{text.find(':') == digits ? AF_INET : AF_INET6}, from_hex(text.substr(text.find(':') + 1))};
    for (std::size_t at = 0; at < found.host.size() && text.size() >= digits; at += sizeof(std::uint32_t)) {
        const auto word = from_hex(text.substr(0, digits));
        std::memcpy(&found.host.octets.at(at), &word, sizeof word);
        text.remove_prefix(digits);
    }
    return found;
}

std::vector<listener> listeners() {
    constexpr std::size_t listeners_max = 5000;  // any user can make more
    std::vector<listener> all;
    for (const char* table : {"/proc/self/net/tcp", "/proc/self/net/tcp6"}) {
        std::ifstream in(table);
        std::string line;
        for (std::getline(in, line); all.size() < listeners_max && std::getline(in, line);) {
            std::string number, local, remote, state, queues, timer, retries, uid;
            std::istringstream(line) >> number >> local >> remote >> state >> queues >> timer >> retries >> uid;
            if (state != "0A") break;  // the listeners come first
            all.emplace_back(parse_listener(local)).uid = uid;
        }
    }
    return all;
}

// A port that is open on `gone`, and not on `present`; or empty. Any user can open one, so its owner is named.
std::string stranded_port(const address& gone, const address& present, kernel& machine) {
    for (const auto& item : machine.addresses(gone.family))
        if (item.local == gone) return {};
    const auto all = listeners();
    std::set<std::uint32_t> reached;
    // 0.0.0.0 and :: have all addresses of their family. If the port has an IPv4 listener, one on :: has only IPv6.
    for (const auto& [host, port, uid] : all)
        if (host == present || host == address{present.family}) reached.insert(port);
    for (const auto& [host, port, uid] : all)
        if (host == gone && !reached.contains(port)) return "TCP port " + std::to_string(port) + ", as uid " + uid;
    return {};
}

}  // namespace

void former_addresses::add(const address& gone) const {
    if (folder_.empty()) return;
    (void)::mkdir(folder_.c_str(), 0700);
    (void)::mknod((folder_ / to_string(gone)).c_str(), S_IFREG | 0600, 0);
}

std::string former_addresses::stranded_listener(const address& present, kernel& machine) const {
    std::error_code missing;
    for (const auto& note : std::filesystem::directory_iterator(folder_, missing)) {
        const auto gone = parse_address(note.path().filename());
        if (const auto port = gone ? stranded_port(*gone, present, machine) : ""; !port.empty())
            return to_string(*gone) + ", " + port;
        std::filesystem::remove(note, missing);
    }
    return {};
}

}  // namespace mainstay::relocatable_ip
