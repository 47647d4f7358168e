// Questions to a BMC that need no login. ipmitool needs many seconds for them, and does not say what the network said.
#pragma once

#include <chrono>
#include <optional>
#include <string>

namespace mainstay::ipmi {

using clock = std::chrono::steady_clock;

// Returns why no answer came, or an empty text. A host name is not tried, because its lookup has no time limit.
[[nodiscard]] std::string knock(const std::string& host, const std::string& port, clock::time_point deadline);

// Does the BMC open a session with the login of this cipher suite, but without signatures? The login does not cover the
// choice of the suite. So somebody on the way could change ours to such a one, and then use our session.
// Returns nothing if no answer comes in time.
[[nodiscard]] std::optional<bool> accepts_unsigned(const std::string& host, const std::string& port, int suite);

}  // namespace mainstay::ipmi
