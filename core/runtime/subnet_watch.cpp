#include <utility>

#include "runtime/subnet_watch.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <map>
#include <optional>

#include "base/routed_interface.hpp"
#include "model/address.hpp"
#include "runtime/beside.hpp"

namespace mainstay::runtime {

namespace asio = boost::asio;

namespace {

std::optional<ip_address> address_of(const sockaddr* from) {
    if (from == nullptr) return std::nullopt;
    ip_address out;
    if (from->sa_family == AF_INET) {
        std::memcpy(out.octets.data(), &reinterpret_cast<const sockaddr_in*>(from)->sin_addr, 4);
        return out;
    }
    if (from->sa_family != AF_INET6) return std::nullopt;
    out.v6 = true;
    std::memcpy(out.octets.data(), &reinterpret_cast<const sockaddr_in6*>(from)->sin6_addr, 16);
    return out;
}

// Messages about links and addresses; what they say is not read, they are the word to look.
int open_events() {
    int fd = ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (fd < 0) return -1;
    sockaddr_nl own{};
    own.nl_family = AF_NETLINK;
    own.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
    if (::bind(fd, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0) return fd;
    int problem = errno;
    ::close(fd);
    errno = problem;
    return -1;
}

bool avoids_routes_without_carrier(const std::string& interface) {
    for (const auto& name : {std::string("all"), interface})
        if (int on = 0;
            std::ifstream("/proc/sys/net/ipv4/conf/" + name + "/ignore_routes_with_linkdown") >> on && on != 0)
            return true;
    return false;
}

bool is_reached(const ip_subnet& subnet, const ifaddrs* all) {
    std::map<std::string, bool> works;
    for (const auto* item = all; item != nullptr; item = item->ifa_next) {
        const auto address = address_of(item->ifa_addr);
        if (!address || !contains(subnet, *address)) continue;
        const std::string label = item->ifa_name;
        // The kernel's word for carrier, and what a bond or a bridge makes of its parts.
        const bool has_carrier = (item->ifa_flags & IFF_UP) != 0 && (item->ifa_flags & IFF_RUNNING) != 0;
        works[label.substr(0, label.find(':'))] = has_carrier;
        // A package may serve there by a routing rule of its own.
        if (has_carrier && label.ends_with(":ms") && label != "lo:ms") return true;
    }
    if (works.size() > 1) works.erase("lo");
    if (works.size() > 1 && !subnet.network.v6) {
        std::ifstream routes(routes_file);
        const auto routed = works.find(routed_interface(routes, subnet.network.octets.data(), subnet.prefix));
        if (routed != works.end() && !avoids_routes_without_carrier(routed->first)) return routed->second;
    }
    return std::any_of(works.begin(), works.end(), [](const auto& item) { return item.second; });
}

}  // namespace

std::optional<subnet_view> look_at_subnets(const std::vector<std::string>& subnets) {
    subnet_view seen;
    if (subnets.empty()) return seen;
    ifaddrs* all = nullptr;
    if (::getifaddrs(&all) != 0) return std::nullopt;
    for (const auto& text : subnets) {
        auto subnet = parse_subnet(text);
        seen.emplace_back(text, subnet && is_reached(*subnet, all));
    }
    if (all != nullptr) ::freeifaddrs(all);
    return seen;
}

struct subnet_watch::inside {
    inside(asio::io_context& loop, changed_handler on_change, log_handler on_log)
        : events(loop), again(loop), reader(loop), changed(std::move(on_change)), log(std::move(on_log)) {}

    void open() {
        if (events.is_open()) return;
        int fd = open_events();
        if (fd < 0) {
            log("error", std::string("no word of interfaces from the kernel: ") + std::strerror(errno));
            return;
        }
        events.assign(fd);
        wait();
    }

    void wait() {
        events.async_wait(asio::posix::stream_descriptor::wait_read, [this](const boost::system::error_code& error) {
            if (error) return;
            // Lost messages (ENOBUFS) mean the same as messages.
            std::array<char, 16384> ignored;
            while (::recv(events.native_handle(), ignored.data(), ignored.size(), MSG_DONTWAIT) > 0 || errno == EINTR) {
            }
            look();
            wait();
        });
    }

    // Beside the loop: the question waits for the kernel's lock of all networks, which any user can keep busy.
    void look() {
        look_again = looks;
        if (looks) return;
        auto seen = std::make_shared<std::optional<subnet_view>>();
        looks = reader.run([seen, wanted = subnets] { *seen = look_at_subnets(wanted); },
                           [this, seen] {
                               looks = false;
                               looked(*seen);
                               if (look_again) look();
                           });
        if (!looks) looked(std::nullopt);
    }

    void look_later() {
        again.expires_after(std::chrono::seconds(1));
        again.async_wait([this](boost::system::error_code failed) {
            if (!failed) look();
        });
    }

    void looked(const std::optional<subnet_view>& seen) {
        if (!seen) {
            // Not having looked is no word about them: what was told last holds.
            log("error", "the interfaces can't be read");
            return look_later();
        }
        // A subnet may also come back by a change of the routes, and those are too many to listen to.
        if (std::any_of(seen->begin(), seen->end(), [](const auto& item) { return !item.second; })) look_later();
        if (*seen == told) return;
        told = *seen;
        changed(*seen);
    }

    asio::posix::stream_descriptor events;
    asio::steady_timer again;
    beside reader;
    bool looks = false;
    bool look_again = false;  // something has changed during the look
    changed_handler changed;
    log_handler log;
    std::vector<std::string> subnets;
    subnet_view told;
};

subnet_watch::subnet_watch(asio::io_context& loop, changed_handler changed, log_handler log)
    : inside_(std::make_unique<inside>(loop, std::move(changed), std::move(log))) {}
subnet_watch::~subnet_watch() = default;

void subnet_watch::watch(std::vector<std::string> subnets) {
    inside_->subnets = std::move(subnets);
    if (!inside_->subnets.empty()) inside_->open();
    inside_->look();
}

}  // namespace mainstay::runtime
