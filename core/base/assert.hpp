// MAINSTAY_ASSERT checks an invariant of our own code; never use it for input. It stays on in production builds: a node
// whose logic is broken must stop, and its peers can handle a dead node.
#pragma once

namespace mainstay {

[[noreturn]] void assert_failed(const char* expression, const char* file, int line) noexcept;

}  // namespace mainstay

#define MAINSTAY_ASSERT(expression) \
    ((expression) ? static_cast<void>(0) : ::mainstay::assert_failed(#expression, __FILE__, __LINE__))
