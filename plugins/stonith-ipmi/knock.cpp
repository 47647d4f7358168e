#include "knock.hpp"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <vector>

#include "common/text.hpp"
#include "common/unique_fd.hpp"
#include "dialogue.hpp"
#include "machine/root_port.hpp"

namespace mainstay::ipmi {

namespace {

// "Get Channel Authentication Capabilities". Every login begins with this question, and it needs no password.
constexpr std::array<unsigned char, 23> first_question{
    0x06, 0x00, 0xff, 0x07,                                // RMCP, class IPMI
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,  // no session
    0x09,                                                  // length of the rest
    0x20, 0x18, 0xc8, 0x81, 0x00, 0x38, 0x8e, 0x04, 0xb5};
constexpr std::chrono::milliseconds ask_again{300};

using address_list = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

address_list numeric_address(const std::string& host, const std::string& port) {
    const addrinfo hints{.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_DGRAM};
    addrinfo* found = nullptr;
    return {::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) == 0 ? found : nullptr, ::freeaddrinfo};
}

kit::unique_fd socket_to(const addrinfo& address) {
    kit::unique_fd socket(::socket(address.ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    machine::bind_any_port(socket.get(), address.ai_family);
    if (socket && ::connect(socket.get(), address.ai_addr, address.ai_addrlen) != 0) socket.reset();
    return socket;
}

void send_login_step(int socket, unsigned char type, std::initializer_list<unsigned char> payload) {
    std::vector<unsigned char> data{0x06, 0x00, 0xff, 0x07, 0x06, type};
    data.resize(head + payload.size());
    data[head - 2] = static_cast<unsigned char>(payload.size());
    std::copy(payload.begin(), payload.end(), data.begin() + head);
    (void)::send(socket, data.data(), data.size(), 0);
}

// IPMI 2.0, table 22-20: how a cipher suite checks the password.
unsigned char login_algorithm(int suite) { return suite <= 5 ? 1 : suite <= 14 ? 2 : 3; }

}  // namespace

std::optional<bool> accepts_unsigned(const std::string& host, const std::string& port, int suite) {
    const auto address = numeric_address(host, port);
    const auto socket = address ? socket_to(*address) : kit::unique_fd();
    if (!socket) return std::nullopt;
    const auto login = login_algorithm(suite);
    // Tables 13-9 and 13-10.
    send_login_step(socket.get(), open_session,
                    {0, 3, 0, 0, 1,     0, 0, 0,    // the level "operator", and our number for the session
                     0, 0, 0, 8, login, 0, 0, 0,    // the same login
                     1, 0, 0, 8, 0,     0, 0, 0,    // no signatures
                     2, 0, 0, 8, 0,     0, 0, 0});  // no encryption
    pollfd ready{socket.get(), POLLIN, 0};
    (void)::poll(&ready, 1, static_cast<int>(ask_again.count()));
    std::array<unsigned char, head + 36> answer{};
    const auto size = ::recv(socket.get(), answer.data(), answer.size(), 0);
    if (size < 0) return std::nullopt;
    const auto body = datagram(answer).subspan(head);
    if (size != std::ssize(answer) || answer[5] != open_session + 1 || body[1] != 0) return false;
    // A BMC has few sessions. An error in the last step of the login frees this one.
    send_login_step(socket.get(), rakp_3, {0, 0x0f, 0, 0, body[8], body[9], body[10], body[11]});
    constexpr std::size_t signature_at = 24;
    return body[signature_at] == 0;
}

std::string knock(const std::string& host, const std::string& port, clock::time_point deadline) {
    const auto address = numeric_address(host, port);
    if (!address) return {};
    const auto socket = socket_to(*address);
    if (!socket) return kit::error_text(errno);
    for (auto now = clock::now(); now < deadline; now = clock::now()) {
        if (::send(socket.get(), first_question.data(), first_question.size(), 0) < 0) return kit::error_text(errno);
        auto wait = std::min(std::chrono::ceil<std::chrono::milliseconds>(deadline - now), ask_again);
        pollfd answer{socket.get(), POLLIN, 0};
        if (::poll(&answer, 1, static_cast<int>(wait.count())) <= 0) continue;
        char first = 0;
        if (::recv(socket.get(), &first, 1, 0) >= 0) return {};
        if (errno != EAGAIN) return kit::error_text(errno);
    }
    return "timed out";
}

}  // namespace mainstay::ipmi
