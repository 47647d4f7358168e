// Remembers the addresses of host names. A fence or a tie can't wait for a name server. That may be down, and any user
// can keep the resolver from asking it, by holding all ports.
#pragma once

#include <netdb.h>

#include <array>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace mainstay::machine {

class name_memory {
public:
    struct answer {
        int code = 0;  // of getaddrinfo
        std::vector<std::string> addresses;
    };

    // Returns numeric addresses, the best one first. The last good answer stands in for any failure, because some
    // resolvers call a name unknown when they could not ask.
    [[nodiscard]] answer look_up(const std::string& host) {
        auto fresh = ask_resolver(host);
        const std::scoped_lock alone(lock_);
        if (fresh.code == 0) return last_[host] = fresh;
        auto known = last_.find(host);
        return known != last_.end() ? known->second : fresh;
    }

private:
    static answer ask_resolver(const std::string& host) {
        addrinfo wish{};
        wish.ai_socktype = SOCK_DGRAM;
        addrinfo* found = nullptr;
        answer out{::getaddrinfo(host.c_str(), nullptr, &wish, &found), {}};
        if (out.code != 0) return out;
        std::array<char, NI_MAXHOST> text{};
        for (const auto* item = found; item != nullptr; item = item->ai_next)
            if (::getnameinfo(item->ai_addr, item->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) ==
                0)
                out.addresses.emplace_back(text.data());
        ::freeaddrinfo(found);
        return out;
    }

    std::mutex lock_;
    std::map<std::string, answer> last_;
};

}  // namespace mainstay::machine
