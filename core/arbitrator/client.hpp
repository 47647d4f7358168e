// Asks a mainstay-arbitrator and waits for the answer. For plugins and hactl.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "arbitrator/message.hpp"
#include "machine/name_memory.hpp"

namespace mainstay::arbitrator {

struct server_place {
    // Names or addresses of one server, separated by blanks. All are asked, and the first answer counts.
    std::string hosts;
    std::uint16_t port = port_default;
    secret::key key{};
    std::chrono::milliseconds resend{200};  // the delay that a lost datagram causes
    std::shared_ptr<machine::name_memory> names = std::make_shared<machine::name_memory>();
};

// The function sets `asked.id` itself. The error says that no answer came, and names possible reasons.
[[nodiscard]] result<reply> ask(const server_place& where, question asked, std::chrono::milliseconds patience);

}  // namespace mainstay::arbitrator
