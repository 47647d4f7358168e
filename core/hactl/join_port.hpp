// The TCP port over which a machine joins. Anybody can connect to it, so a client without the token must not block it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "hactl/invitation.hpp"
#include "runtime/own_files.hpp"

namespace mainstay::hactl {

// Listens on IPv6 and IPv4, or on IPv4 alone if the machine has no IPv6.
[[nodiscard]] result<runtime::unique_fd> listen_for_joins(std::uint16_t port);

struct join_handlers {
    // Called for one question at a time, and only if its sender has the token.
    std::function<std::string(const std::string& address, const std::string& question)> answer;
    std::function<void(const std::string& address, const std::string& why)> turned_away;
    std::function<bool()> is_over;  // asked about once a second
};

// A question has to be complete within `question_limit`. Otherwise somebody on the way could pass it on byte by byte,
// and have a machine added long after its `join` has failed.
void serve_joins(int listener, const secret::key& token, const join_handlers& handlers,
                 std::chrono::milliseconds question_limit = std::chrono::seconds(10));

// One question and its answer. The error names the remedy. The limit is long, because the configuration is checked on
// all nodes meanwhile.
[[nodiscard]] result<std::string> ask_inviter(const std::string& host, std::uint16_t port, const secret::key& token,
                                              const std::string& question,
                                              std::chrono::milliseconds answer_limit = std::chrono::minutes(3));

}  // namespace mainstay::hactl
