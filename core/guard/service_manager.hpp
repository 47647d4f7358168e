// Tells systemd how the service is doing (Type=notify). Without systemd it does nothing.
#pragma once

#include <string>

#include "guard/unique_fd.hpp"

namespace mainstay::guard {

class service_manager {
public:
    // Takes NOTIFY_SOCKET out of the environment.
    service_manager();

    [[nodiscard]] bool is_there() const { return static_cast<bool>(socket_); }
    // True while `systemctl start` waits for this guard.
    [[nodiscard]] bool waits() const { return socket_ && !told_ready_; }
    // Never blocks. Only a change is sent; if systemd has no room for it, the next call tries again.
    void tell(bool ready, const std::string& status);

private:
    unique_fd socket_;
    std::string address_;
    std::string told_;
    bool told_ready_ = false;
};

// The last line of the daemon's output, without date and severity, in plain ASCII.
[[nodiscard]] std::string last_words(std::string output);

}  // namespace mainstay::guard
