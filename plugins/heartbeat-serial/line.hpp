// A serial port behind a thread of its own. Any call to a port can hang, even with O_NONBLOCK: a USB adapter may not
// answer, or another process may hold a lock of the terminal. The heartbeat thread serves all links, so it gets a
// socket in place of the port.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "common/serial_port.hpp"
#include "common/unique_fd.hpp"

namespace mainstay::heartbeat_serial {

class line {
public:
    // Waits at most `patience` for the port, and returns false if it has failed by then. After a later failure the
    // socket reports the end of its stream.
    bool open(const std::string& device, const kit::line_settings& settings, std::chrono::milliseconds patience);
    void close() { socket_.reset(); }

    explicit operator bool() const { return static_cast<bool>(socket_); }
    [[nodiscard]] int socket() const { return socket_.get(); }
    // Why the port can't be used now, or an empty text.
    [[nodiscard]] std::string problem() const;

private:
    class carrier;

    kit::unique_fd socket_;
    std::shared_ptr<carrier> carrier_;
};

}  // namespace mainstay::heartbeat_serial
