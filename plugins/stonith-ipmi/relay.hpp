// Anybody on the way to the BMC could make ipmitool report "off". So we stand between the two, and pass on only what
// `dialogue` allows.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/run_command.hpp"
#include "dialogue.hpp"

namespace mainstay::ipmi {

// `client` runs in a thread of its own. It gets the port on 127.0.0.1 that leads to the BMC.
using relay_client = std::function<kit::command_end(const std::string& port)>;
[[nodiscard]] kit::command_end through_relay(const std::vector<std::string>& addresses, const std::string& port,
                                             const guid_check& is_welcome, const relay_client& client);

}  // namespace mainstay::ipmi
