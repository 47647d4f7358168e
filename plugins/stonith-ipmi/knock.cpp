#include "knock.hpp"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>

#include "common/text.hpp"
#include "common/unique_fd.hpp"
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

}  // namespace

std::string knock(const std::string& host, const std::string& port, clock::time_point deadline) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_DGRAM;
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
    addrinfo* found = nullptr;
    if (::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) return {};
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> address(found, ::freeaddrinfo);
    const kit::unique_fd socket(::socket(address->ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    machine::bind_any_port(socket.get(), address->ai_family);
    if (!socket || ::connect(socket.get(), address->ai_addr, address->ai_addrlen) != 0) return kit::error_text(errno);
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
