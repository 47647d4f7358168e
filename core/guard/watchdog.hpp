// The node's watchdog resets the node when the guard has not fed it for `timeout()` (D6). There are two kinds: a device
// with the /dev/watchdog protocol, and the socket of a program that acts as a watchdog for this node.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "base/time.hpp"

namespace mainstay::guard {

class watchdog {
public:
    // Without disarm() the watchdog keeps counting. That is how a node is reset after its guard has died.
    virtual ~watchdog() = default;
    watchdog(const watchdog&) = delete;
    watchdog& operator=(const watchdog&) = delete;

    // W: the longest time that the node can live after the last feed, as the device itself reports it.
    [[nodiscard]] duration timeout() const { return timeout_; }
    [[nodiscard]] virtual result<void> feed() = 0;
    [[nodiscard]] virtual result<void> disarm() = 0;
    // Its program has closed the socket. A new one has to be armed anew.
    [[nodiscard]] bool is_gone() const { return gone_; }

protected:
    watchdog() = default;
    duration timeout_{0};
    bool gone_ = false;
};

// Arms and feeds the watchdog. The device may round `timeout`. A device that can't report its timeout proves nothing,
// and is refused.
[[nodiscard]] result<std::unique_ptr<watchdog>> open_watchdog(const std::string& path, duration timeout);

// Decides when to arm and feed the watchdog, for the guard's loop. It never disarms by itself, because the cluster
// relies on W until this node leaves in good order.
class watchdog_keeper {
public:
    // Names the watchdog to use. It is armed once; a different request after that changes nothing, see trouble().
    void want(const std::string& path, duration timeout);
    // Arms the watchdog if needed, and feeds it. `may_feed` tells whether the node may go on living now. Returns true
    // if timeout() or trouble() has changed.
    bool step(std::int64_t now_us, bool (*may_feed)(void*), void* who);
    [[nodiscard]] std::int64_t next_due_us(bool may_feed) const;
    // Call this when nothing runs here any more. Returns what went wrong, or an empty string.
    [[nodiscard]] std::string disarm();

    [[nodiscard]] duration timeout() const;  // zero when none is armed, or while it can't be fed
    [[nodiscard]] bool is_open() const { return armed_ != nullptr; }
    [[nodiscard]] const std::string& trouble() const { return trouble_; }

private:
    bool arm(std::int64_t now_us);

    std::string path_;
    duration wanted_{0};
    std::unique_ptr<watchdog> armed_;
    std::string armed_path_;
    duration armed_for_{0};
    bool failing_ = false;
    std::string trouble_;
    std::int64_t due_us_ = 0;
};

}  // namespace mainstay::guard
