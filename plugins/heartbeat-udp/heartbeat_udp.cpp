// heartbeat-udp: one nonblocking UDP socket, bound to the node's own address, unicast to each peer.
#include <mainstay/plugin.hpp>

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <future>
#include <string>
#include <vector>

#include "common/text.hpp"
#include "common/unique_fd.hpp"
#include "interface.hpp"

namespace {

namespace sdk = mainstay::sdk;
namespace kit = mainstay::kit;
namespace udp = mainstay::heartbeat_udp;

constexpr std::int64_t check_period_us = 500'000;
constexpr std::int64_t check_in_doubt_us = 25'000;
constexpr std::int64_t first_back_off_us = 50'000;
constexpr std::int64_t last_back_off_us = 2'000'000;
constexpr int queue_bytes = 1 << 20;  // beats wait here while somebody floods the link

class udp_link {
public:
    static constexpr sdk::about about{"heartbeat-udp", "1.0", "heartbeats as UDP datagrams, unicast to each peer"};
    static constexpr auto parameters = std::array{
        sdk::param{.name = "address",
                   .type = sdk::type::address,
                   .scope = sdk::scope::node,
                   .required = true,
                   .help = "the node's own IPv4 or IPv6 address on this link"},
        sdk::param{.name = "port",
                   .type = sdk::type::integer,
                   .fallback = "405",
                   .minimum = 1,
                   .maximum = 65535,
                   .help = "UDP port, the same on all nodes; links that share an address need different ports"},
        sdk::param{.name = "interface",
                   .scope = sdk::scope::either,
                   .help = "send and receive through this interface only; by default the routing table decides"},
        sdk::param{.name = "dscp",
                   .type = sdk::type::integer,
                   .fallback = "48",
                   .minimum = 0,
                   .maximum = 63,
                   .help = "DSCP mark of the datagrams (48 = network control)"},
        sdk::param{.name = "mtu",
                   .type = sdk::type::integer,
                   .unit = "bytes",
                   .fallback = "1400",
                   .minimum = 512,
                   .maximum = 65000,
                   .help = "size of the largest datagram; it must fit the network without fragmentation"},
        sdk::param{.name = "direct_cable",
                   .type = sdk::type::boolean,
                   .fallback = "no",
                   .help = "yes if a cable without a switch joins the two nodes; a lost carrier is then no local "
                           "fault, because the peer may have died"}};

    explicit udp_link(const sdk::setup& setup) : params_(setup.params), host_(setup.host), own_(setup.own_index) {
        if (setup.find(setup.own_node) == nullptr)
            throw sdk::refused("this link does not serve the node " + setup.own_node);
        auto port = static_cast<std::uint16_t>(params_.integer("port"));
        for (const auto& node : setup.nodes) {
            peer entry;
            entry.name = node.name;
            if (!udp::parse_address(node.params.text("address"), port, entry.address))
                throw sdk::refused("node " + node.name + ": address '" + node.params.text("address") +
                                   "' is neither an IPv4 nor an IPv6 address");
            peers_.push_back(std::move(entry));
        }
        for (const auto& entry : peers_)
            if (entry.address.ss_family != peers_[own_].address.ss_family)
                throw sdk::refused("node " + entry.name +
                                   ": its address is of another IP version; one link has one version");
        interface_ = setup.nodes[own_].params.text("interface");
        own_text_ = setup.nodes[own_].params.text("address");
        if (params_.boolean("direct_cable") && peers_.size() != 2)
            throw sdk::refused("direct_cable joins two nodes, this link has " + std::to_string(peers_.size()));
    }

    sdk::answer open(std::int64_t now) {
        next_check_ = now;
        auto problem = open_socket();
        if (problem.empty()) {
            back_off_ = first_back_off_us;
            problem_.clear();
            return {sdk::outcome::ok, {}};
        }
        retry_at_ = now + back_off_;
        back_off_ = std::min(back_off_ * 2, last_back_off_us);
        if (problem != problem_) host_.log(sdk::severity::warning, problem);
        problem_ = problem;
        return {sdk::outcome::failed, std::move(problem)};
    }

    void close() {
        socket_.reset();
        for (auto& each : peers_) each.own_socket.reset();
    }
    [[nodiscard]] int fd() const { return socket_.get(); }
    [[nodiscard]] static bool wants_write() { return false; }

    std::int64_t tick(std::int64_t now) {
        if (!socket_ && now >= retry_at_) open(now);
        auto due = look_at_interface(now);
        return socket_ ? due : std::min(due, retry_at_);
    }

    bool send(std::int64_t now, std::uint32_t to, sdk::send_kind /*kind*/, std::span<const std::uint8_t> data) {
        if (!socket_ || data.size() > mtu()) return false;
        if (to != sdk::all_peers) return to < peers_.size() && send_one(now, peers_[to], data);
        bool any = false;
        for (std::size_t i = 0; i < peers_.size() && socket_; ++i)
            if (i != own_) any |= send_one(now, peers_[i], data);
        return any;
    }

    std::size_t receive(std::int64_t /*now*/, std::span<std::uint8_t> buffer) {
        // Skip unusable datagrams, but only a limited number per call.
        for (int i = 0; socket_ && i < 64; ++i) {
            sockaddr_storage from{};
            socklen_t length = sizeof from;
            auto size = ::recvfrom(socket_.get(), buffer.data(), buffer.size(), MSG_TRUNC,
                                   reinterpret_cast<sockaddr*>(&from), &length);
            if (size == 0 || (size < 0 && errno == EINTR)) continue;
            if (size < 0) return 0;
            if (static_cast<std::size_t>(size) > buffer.size()) {
                ++too_long_;
                continue;
            }
            auto known = std::find_if(peers_.begin(), peers_.end(),
                                      [&](const peer& each) { return udp::same_host(each.address, from); });
            bool listed = known != peers_.end();
            if (listed) ++received_;
            sender_ = listed ? static_cast<std::uint32_t>(known - peers_.begin()) : sdk::all_peers;
            return static_cast<std::size_t>(size);
        }
        return 0;
    }

    [[nodiscard]] std::uint32_t sender() const { return sender_; }
    [[nodiscard]] std::size_t mtu() const { return static_cast<std::size_t>(params_.integer("mtu")); }
    [[nodiscard]] static std::int64_t frame_time_us(std::size_t /*size*/) { return 0; }
    [[nodiscard]] bool is_point_to_point() const { return params_.boolean("direct_cable"); }

    [[nodiscard]] sdk::link_report link_state() const {
        sdk::link_report report{sdk::link::ok, fault(), {}};
        if (!report.text.empty()) report.state = sdk::link::local_fault;
        report.counters = {{"sent", std::to_string(sent_)},
                           {"received", std::to_string(received_)},
                           {"send_errors", std::to_string(send_errors_)},
                           {"too_long", std::to_string(too_long_)}};
        return report;
    }

private:
    struct peer {
        std::string name;
        sockaddr_storage address{};
        int last_error = 0;         // of the newest send to it
        kit::unique_fd own_socket;  // opened when the common socket was full
    };

    // Checks the interface at every beat, because a node whose own interface is down must not take the others for dead.
    // Returns when to check again.
    std::int64_t look_at_interface(std::int64_t now) {
        if (finding_.valid() && finding_.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
            carrier_ = finding_.get().value_or(carrier_);
        if (!carrier_.name.empty()) last_interface_ = carrier_.name;
        bool known = socket_ && udp::look_again(socket_.get(), carrier_);
        if (!known && !carrier_.name.empty()) next_check_ = std::min(next_check_, checked_ + check_in_doubt_us);
        if (now >= next_check_ && !finding_.valid()) {
            finding_ = std::async(std::launch::async, [own = peers_[own_].address, former = last_interface_] {
                auto found = udp::find_interface(own, former);
                if (found) udp::tune_neighbours(found->name, own.ss_family);
                return found;
            });
            checked_ = now;
            next_check_ = now + check_period_us;
        }
        return finding_.valid() && !known ? now + check_in_doubt_us / 5
                                          : std::max(next_check_, now + check_in_doubt_us);
    }

    static int set(const kit::unique_fd& socket, int level, int option, int value) {
        return ::setsockopt(socket.get(), level, option, &value, sizeof value);
    }

    [[nodiscard]] kit::unique_fd marked_socket() const {
        auto family = peers_[own_].address.ss_family;
        kit::unique_fd made(::socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
        if (!made) return made;
        const int mark = static_cast<int>(params_.integer("dscp")) << 2;
        if (family == AF_INET) {
            set(made, IPPROTO_IP, IP_TOS, mark);
        } else {
            set(made, IPPROTO_IPV6, IPV6_TCLASS, mark);
            set(made, IPPROTO_IPV6, IPV6_V6ONLY, 1);
        }
        set(made, SOL_SOCKET, SO_PRIORITY, 6);
        return made;
    }

    [[nodiscard]] bool use_interface(const kit::unique_fd& socket) const {
        return interface_.empty() || ::setsockopt(socket.get(), SOL_SOCKET, SO_BINDTODEVICE, interface_.data(),
                                                  static_cast<socklen_t>(interface_.size())) == 0;
    }

    // The guard may have reserved the port. Linux then lets only the same user bind it, and only with SO_REUSEPORT.
    [[nodiscard]] bool bind_own_address(const kit::unique_fd& socket) const {
        const auto& own = peers_[own_].address;
        set(socket, SOL_SOCKET, SO_REUSEPORT, 1);
        if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&own), udp::size_of(own)) != 0) return false;
        set(socket, SOL_SOCKET, SO_REUSEPORT, 0);  // a later socket must not get a share of our datagrams
        return true;
    }

    // This socket has our address and port. It is connected to itself, so all input still goes to the common socket.
    [[nodiscard]] kit::unique_fd sending_socket() const {
        const auto* own = reinterpret_cast<const sockaddr*>(&peers_[own_].address);
        auto size = udp::size_of(peers_[own_].address);
        auto made = marked_socket();
        if (!made) return made;
        auto share_port = [&](int yes) {
            set(made, SOL_SOCKET, SO_REUSEADDR, yes);
            set(socket_, SOL_SOCKET, SO_REUSEADDR, yes);
            for (const auto& each : peers_) set(each.own_socket, SOL_SOCKET, SO_REUSEADDR, yes);
        };
        share_port(1);
        bool ready = use_interface(made) && bind_own_address(made) && ::connect(made.get(), own, size) == 0;
        share_port(0);
        return ready ? std::move(made) : kit::unique_fd();
    }

    // Datagrams for a machine that is off wait for an ARP answer for seconds, and fill their socket meanwhile. That
    // must not make this node silent for the others.
    ssize_t send_to(peer& to, std::span<const std::uint8_t> data) {
        auto by = [&](const kit::unique_fd& socket) {
            return ::sendto(socket.get(), data.data(), data.size(), MSG_NOSIGNAL,
                            reinterpret_cast<const sockaddr*>(&to.address), udp::size_of(to.address));
        };
        // Anybody on any network can give a connected socket an error, by a forged ICMP message. So only the errors of
        // the common socket are believed.
        if (to.own_socket) {
            if (auto size = by(to.own_socket); size >= 0 || errno == EAGAIN) return size;
            to.own_socket.reset();
        }
        if (auto size = by(socket_); size >= 0 || errno != EAGAIN) return size;
        to.own_socket = sending_socket();
        auto size = to.own_socket ? by(to.own_socket) : -1;
        if (size < 0) errno = EAGAIN;
        return size;
    }

    std::string open_socket() {
        close();
        socket_ = marked_socket();
        if (!socket_) return "no socket: " + kit::error_text(errno);
        if (set(socket_, SOL_SOCKET, SO_RCVBUFFORCE, queue_bytes) != 0)
            set(socket_, SOL_SOCKET, SO_RCVBUF, queue_bytes);
        std::vector<sockaddr_storage> hosts;
        for (const auto& each : peers_) hosts.push_back(each.address);
        // Set the filter before the bind, so that strangers can't fill the queue.
        if (!udp::prefer(socket_.get(), hosts)) return drop("can't filter: " + kit::error_text(errno));
        if (!use_interface(socket_)) return drop("can't use interface " + interface_ + ": " + kit::error_text(errno));
        if (!bind_own_address(socket_))
            return drop(errno == EADDRNOTAVAIL ? "this node does not have its heartbeat address " + own_text_
                                               : "can't bind to the node's own address " + own_text_ + ", port " +
                                                     params_.text("port") + ": " + kit::error_text(errno));
        return {};
    }

    std::string drop(std::string problem) {
        socket_.reset();
        return problem;
    }

    bool send_one(std::int64_t now, peer& to, std::span<const std::uint8_t> data) {
        if (send_to(to, data) >= 0) {
            to.last_error = 0;
            ++sent_;
            return true;
        }
        ++send_errors_;
        // A full queue says nothing about the link, and a neighbour that does not answer is the
        // peer's matter.
        if (errno == EAGAIN || errno == ENOBUFS || errno == EHOSTUNREACH) return false;
        const int error = errno;
        if (follows_from_lost_carrier(error)) return false;
        to.last_error = error;
        // The interface that the socket was bound to has been replaced, or the address is gone.
        // EINVAL also comes from a blackhole route to one peer, and that must not close the socket for all.
        bool address_gone = error == EADDRNOTAVAIL || (error == EINVAL && carrier_.name.empty());
        if (error == ENODEV || error == ENXIO || address_gone) {
            problem_ = "can't send: " + kit::error_text(error);
            host_.log(sdk::severity::warning, problem_);
            socket_.reset();
            retry_at_ = now + back_off_;
        }
        return false;
    }

    // A peer that dies takes the carrier of a direct cable with it. A network manager then removes our address and its
    // route. If that counted as our own fault, this node would never fence the peer.
    [[nodiscard]] bool follows_from_lost_carrier(int error) const {
        return is_point_to_point() && (error == ENETUNREACH || error == EADDRNOTAVAIL || error == EINVAL) &&
               udp::lacks_carrier(socket_.get(), last_interface_);
    }

    // What is wrong on this node, empty = nothing.
    [[nodiscard]] std::string fault() const {
        if (is_point_to_point() && carrier_.gone_with_carrier) return {};
        if (!socket_) return problem_.empty() ? "not open" : problem_;
        if (carrier_.name.empty()) return "this node does not have its heartbeat address " + own_text_;
        if (!carrier_.up) return "interface " + carrier_.name + " is set down";
        if (!carrier_.carrier && !is_point_to_point()) return "interface " + carrier_.name + " has no carrier";
        int error = 0;
        for (std::size_t i = 0; i < peers_.size(); ++i) {
            if (i == own_) continue;
            if (peers_[i].last_error == 0) return {};
            error = peers_[i].last_error;
        }
        return error == 0 ? std::string{} : "no datagram can be sent: " + kit::error_text(error);
    }

    sdk::values params_;
    sdk::host host_;
    std::size_t own_;
    std::vector<peer> peers_;
    std::string interface_;
    std::string own_text_;
    kit::unique_fd socket_;
    std::string problem_;
    std::uint32_t sender_ = sdk::all_peers;  // of the newest datagram
    udp::interface_state carrier_{"?", true, true};
    std::string last_interface_;  // it has the own address, or had it last
    std::int64_t back_off_ = first_back_off_us;
    std::int64_t retry_at_ = 0;
    std::int64_t checked_ = 0;
    std::int64_t next_check_ = 0;
    std::future<std::optional<udp::interface_state>> finding_;
    std::uint64_t sent_ = 0, received_ = 0, send_errors_ = 0, too_long_ = 0;
};

}  // namespace

MAINSTAY_HEARTBEAT_PLUGIN(udp_link)
