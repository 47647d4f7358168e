// The real heartbeat thread of n1 with heartbeat-udp on loopback, and n2 played by hand with the cluster's key.
// A fuzzer uses this too, so it does not use Catch2: it aborts when n1 does not answer.
#pragma once

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <condition_variable>
#include <cstdlib>

#include "guard/unique_fd.hpp"
#include "model/syntax/parse.hpp"
#include "runtime/clock.hpp"
#include "runtime/links.hpp"

namespace mainstay::test {

class link_peer {
public:
    explicit link_peer(const std::string& plugin_dir)
        : n1_("n1", {}, plugin_dir,
              {[this](const auto& list) { deliver(list); }, [](const auto&) {}, [](const auto&) {},
               [](const auto&, const auto&) {}}) {
        sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK + 1)}};
        socklen_t size = sizeof address;
        auto* any = reinterpret_cast<sockaddr*>(&address);
        if (::bind(socket_.get(), any, size) != 0 || ::getsockname(socket_.get(), any, &size) != 0) std::abort();
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        if (::connect(socket_.get(), any, size) != 0) std::abort();
        std::vector<named_text> files{{"cluster.conf", cluster_text + std::to_string(ntohs(address.sin_port))}};
        n1_.configure({{parse_configuration(files).config.cluster}, {}});
        // n1 greets first. Both know each other when it answers a ping.
        const auto deadline = runtime::boot_now() + patience;
        while (!next_pong(deadline)) send(sealed(runtime::frame_kind::ping, ""));
        pongs();
    }

    [[nodiscard]] bytes sealed(runtime::frame_kind kind, bytes body) {
        return runtime::long_form(n2_.seal(kind, std::move(body)));
    }
    [[nodiscard]] bytes for_n1_alone(std::string_view text) const { return n2_.seal_for("n1", text).value_or(""); }
    [[nodiscard]] bytes session_of_n1() const { return session_ ? bytes(session_->begin(), session_->end()) : bytes(); }
    [[nodiscard]] std::vector<runtime::link_status> status() const { return n1_.status(); }
    void send(std::string_view datagram) const { ::send(socket_.get(), datagram.data(), datagram.size(), 0); }

    // Waits until n1 has read all that was sent. Returns how many pings it has answered since the last call.
    int pongs() {
        const auto mark = secret::name_of(secret::new_key());
        const auto deadline = runtime::boot_now() + patience;
        send(sealed(runtime::frame_kind::ping, mark));
        for (int count = 0;;) {
            auto pong = next_pong(deadline);
            if (pong && pong->ends_with(mark)) return count;
            if (pong) ++count;
        }
    }
    // Waits in the same way. Returns what n1 has passed on to its core since the last call.
    std::vector<bytes> delivered() {
        const auto mark = secret::name_of(secret::new_key());
        send(sealed(runtime::frame_kind::data, mark));
        std::unique_lock lock(mutex_);
        if (!changed_.wait_for(lock, patience, [&] { return std::erase(delivered_, mark) > 0; })) std::abort();
        return std::exchange(delivered_, {});
    }

private:
    static constexpr duration patience{60'000'000};
    static constexpr const char* cluster_text =
        "cluster_name lab\nnode_name n1\nnode_name n2\nheartbeat_name net\nheartbeat_plugin heartbeat-udp\n"
        "heartbeat_node_param n1 address 127.0.0.1\nheartbeat_node_param n2 address 127.0.0.2\nheartbeat_param port ";

    void deliver(const std::vector<node::datagram>& list) {
        const std::lock_guard lock(mutex_);
        for (const auto& item : list) delivered_.push_back(item.data);
        changed_.notify_all();
    }

    // Reads one datagram, and answers it if it is a greeting.
    std::optional<bytes> next_pong(time_point deadline) {
        pollfd readable{socket_.get(), POLLIN, 0};
        while (::poll(&readable, 1, 1000) <= 0 && runtime::boot_now() < deadline) {
        }
        if (runtime::boot_now() >= deadline) std::abort();
        bytes data(2048, '\0');
        data.resize(std::max<ssize_t>(::recv(socket_.get(), data.data(), data.size(), 0), 0));
        if (auto heard = n2_.hear(data, runtime::boot_now()))
            for (const auto& answer : heard->answers) send(answer);
        auto opened = n2_.open(data, session_);
        if (!opened || opened->kind != runtime::frame_kind::pong) return std::nullopt;
        return opened->body;
    }

    guard::unique_fd socket_{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    runtime::seals n2_{{}, runtime::new_session(), "n2"};
    std::optional<runtime::session_id> session_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<bytes> delivered_;
    runtime::links n1_;
};

}  // namespace mainstay::test
