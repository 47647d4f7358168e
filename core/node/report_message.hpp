// A question about a node's machine or its logs, or the answer: for `hactl report`. It goes from the edge of one node
// to the edge of another, so it is an input, a datagram and an output. Nothing is decided by it.
#pragma once

#include <cstdint>
#include <string>

#include "base/fields.hpp"

namespace mainstay::node {

struct report_message {
    static constexpr const char* name_ = "report_message";
    std::string from;
    std::string to;
    std::uint64_t id = 0;
    std::string log;  // the name of a file in the log directory; empty asks about the machine
    std::uint64_t offset = 0;
    bool answer = false;
    std::string text;
    MAINSTAY_FIELDS(from, to, id, log, offset, answer, text)
};

}  // namespace mainstay::node
