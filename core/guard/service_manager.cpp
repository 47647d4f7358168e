#include "guard/service_manager.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <string_view>

namespace mainstay::guard {

// Not sd_notify: that may block, and the guard has to start even when a library is missing.
service_manager::service_manager() {
    if (const char* given = ::getenv("NOTIFY_SOCKET")) address_ = given;
    ::unsetenv("NOTIFY_SOCKET");
    if (address_.empty() || address_.size() > sizeof(sockaddr_un::sun_path)) return;
    if (address_.front() == '@') address_.front() = '\0';
    socket_.reset(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

void service_manager::tell(bool ready, const std::string& status) {
    if (!socket_) return;
    auto text = (ready ? "READY=1\nSTATUS=" : "STATUS=") + status;
    if (text == told_) return;
    told_ready_ = told_ready_ || ready;
    sockaddr_un to{.sun_family = AF_UNIX};
    address_.copy(to.sun_path, sizeof to.sun_path);
    auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address_.size());
    if (::sendto(socket_.get(), text.data(), text.size(), 0, reinterpret_cast<const sockaddr*>(&to), size) >= 0)
        told_ = text;
}

std::string last_words(std::string output) {
    constexpr std::string_view severity = " error: ";
    constexpr std::size_t length_max = 500;
    output.erase(output.find_last_not_of('\n') + 1);
    output.erase(0, output.rfind('\n') + 1);
    if (auto at = output.find(severity); at != std::string::npos) output.erase(0, at + severity.size());
    // systemd drops a status that is not UTF-8.
    std::replace_if(output.begin(), output.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
    return output.substr(0, length_max);
}

}  // namespace mainstay::guard
