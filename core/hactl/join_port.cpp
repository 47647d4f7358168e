#include "hactl/join_port.hpp"

#include <fmt/core.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <future>
#include <list>
#include <map>
#include <memory>

#include "machine/root_port.hpp"

namespace mainstay::hactl {

using runtime::unique_fd;

namespace {

constexpr std::size_t visitors_max = 32;
constexpr timeval talk_limit{10, 0};

void limit_waiting(int fd, const timeval& limit) {
    for (int option : {SO_RCVTIMEO, SO_SNDTIMEO}) (void)::setsockopt(fd, SOL_SOCKET, option, &limit, sizeof limit);
}

struct heard_question {
    sealed_talk talk;
    std::string text;
};

result<heard_question> hear_question(int fd, const secret::key& token) {
    auto talk = sealed_talk::begin(fd, token, false);
    auto text = talk ? talk->hear() : std::unexpected(talk.error());
    if (!text) return std::unexpected(text.error());
    return heard_question{*talk, std::move(*text)};
}

// A connection that has not shown the token yet. It is read by a thread of its own.
struct visitor {
    unique_fd socket;
    std::string address;
    std::chrono::steady_clock::time_point came = std::chrono::steady_clock::now();
    std::future<result<heard_question>> question;
    ~visitor() { ::shutdown(socket.get(), SHUT_RD); }  // ends that thread
};

// When there are too many, the address with the most connections loses its oldest.
void accept_visitor(int listener, const secret::key& token, std::list<visitor>& visitors) {
    sockaddr_storage from{};
    socklen_t size = sizeof from;
    unique_fd socket(::accept4(listener, reinterpret_cast<sockaddr*>(&from), &size, SOCK_CLOEXEC));
    if (!socket) return;
    // The port has the same place in both kinds of address.
    if (ntohs(reinterpret_cast<const sockaddr_in&>(from).sin_port) >= IPPORT_RESERVED) return;
    limit_waiting(socket.get(), talk_limit);
    std::array<char, NI_MAXHOST> address{};
    ::getnameinfo(reinterpret_cast<sockaddr*>(&from), size, address.data(), address.size(), nullptr, 0, NI_NUMERICHOST);
    auto& added = visitors.emplace_back();
    added.socket = std::move(socket);
    added.address = address.data();
    added.question = std::async(std::launch::async, hear_question, added.socket.get(), token);
    if (visitors.size() <= visitors_max) return;
    std::map<std::string, int> counts;
    for (const auto& item : visitors) ++counts[item.address];
    visitors.erase(std::max_element(visitors.begin(), visitors.end(), [&counts](const auto& a, const auto& b) {
        return counts[a.address] < counts[b.address];
    }));
}

result<unique_fd> connect_to(const std::string& host, std::uint16_t port) {
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* raw = nullptr;
    int wrong = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &raw);
    if (wrong != 0) return fail(host + ": " + ::gai_strerror(wrong));
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> found(raw, ::freeaddrinfo);
    int problem = 0;
    for (const auto* item = found.get(); item != nullptr; item = item->ai_next) {
        unique_fd out(::socket(item->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
        limit_waiting(out.get(), talk_limit);
        // A user who reads the token in a list of processes can't use it from this machine.
        if (out && !machine::bind_as_root(out.get(), item->ai_family)) return fail("only root may join a cluster");
        if (::connect(out.get(), item->ai_addr, item->ai_addrlen) == 0) return out;
        problem = errno == EINPROGRESS ? ETIMEDOUT : errno;
    }
    if (problem == ECONNREFUSED)
        return fail(fmt::format(
            "{} has no open invitation, or a firewall rejects TCP port {}. A token expires after "
            "an hour, at a reboot, or when a machine has used it: hactl cluster invite there prints a new one",
            host, port));
    return fail(fmt::format("{} is not reached: {}. Is the address right, and is TCP port {} open in its firewall?",
                            host, std::strerror(problem), port));
}

}  // namespace

result<unique_fd> listen_for_joins(std::uint16_t port) {
    for (int family : {AF_INET6, AF_INET}) {
        unique_fd listener(::socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
        if (listener.get() < 0) continue;
        int on = 1;
        int off = 0;
        sockaddr_in6 six{};
        six.sin6_family = AF_INET6;
        six.sin6_port = htons(port);
        sockaddr_in four{};
        four.sin_family = AF_INET;
        four.sin_port = htons(port);
        const auto* any =
            family == AF_INET6 ? reinterpret_cast<const sockaddr*>(&six) : reinterpret_cast<const sockaddr*>(&four);
        (void)::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
        (void)::setsockopt(listener.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
        bool open = ::bind(listener.get(), any, family == AF_INET6 ? sizeof six : sizeof four) == 0 &&
                    ::listen(listener.get(), SOMAXCONN) == 0;
        if (open) return listener;
        if (errno == EADDRINUSE)
            return fail(fmt::format("TCP port {} is in use: hactl cluster invite --port NUMBER takes another", port));
    }
    return fail(fmt::format("TCP port {}: {}", port, std::strerror(errno)));
}

void serve_joins(int listener, const secret::key& token, const join_handlers& handlers,
                 std::chrono::milliseconds question_limit) {
    using namespace std::chrono_literals;
    std::list<visitor> visitors;
    for (auto next_look = std::chrono::steady_clock::now();;) {
        if (auto now = std::chrono::steady_clock::now(); now >= next_look) {
            if (handlers.is_over()) return;
            next_look = now + 1s;
        }
        pollfd one{listener, POLLIN, 0};
        if (::poll(&one, 1, visitors.empty() ? 1000 : 10) > 0) accept_visitor(listener, token, visitors);
        visitors.remove_if([&](visitor& item) {
            // This also holds for a complete question. It may have come while another one was being answered.
            if (std::chrono::steady_clock::now() - item.came > question_limit)
                return handlers.turned_away(item.address,
                                            "its request has not come in time, or has waited behind another"),
                       true;
            if (item.question.wait_for(0s) != std::future_status::ready) return false;
            auto heard = item.question.get();
            if (heard) (void)heard->talk.say(handlers.answer(item.address, heard->text));
            if (!heard) handlers.turned_away(item.address, heard.error().message);
            return true;
        });
    }
}

result<std::string> ask_inviter(const std::string& host, std::uint16_t port, const secret::key& token,
                                const std::string& question, std::chrono::milliseconds answer_limit) {
    auto connected = connect_to(host, port);
    if (!connected) return std::unexpected(connected.error());
    limit_waiting(connected->get(), {});
    auto answer = std::async(std::launch::async, [&]() -> result<std::string> {
        auto talk = sealed_talk::begin(connected->get(), token, true);
        auto said = talk ? talk->say(question) : std::unexpected(talk.error());
        return said ? talk->hear() : std::unexpected(said.error());
    });
    const bool is_late = answer.wait_for(answer_limit) != std::future_status::ready;
    if (is_late) ::shutdown(connected->get(), SHUT_RDWR);  // ends that thread
    auto heard = answer.get();
    if (!heard && is_late) heard = fail("its answer has not come in time");
    if (heard) return heard;
    return fail(host + " did not let this machine in: " + heard.error().message +
                ". Is this the token that the newest hactl cluster invite has shown there? It also ends when a machine "
                "has used it. If the token is right, look at hactl status there: this machine may have been added "
                "already. Then try again");
}

}  // namespace mainstay::hactl
