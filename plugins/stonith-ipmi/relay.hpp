// ipmitool checks the signature of an answer only if the answer says that it has one. So anybody on the way to the BMC
// could report "off". We stand between the two, and pass on no unsigned answer once the login has begun.
#pragma once

#include <functional>
#include <string>

#include "common/run_command.hpp"

namespace mainstay::ipmi {

// `client` runs in a thread of its own. It gets the port on 127.0.0.1 that leads to the BMC.
using relay_client = std::function<kit::command_end(const std::string& port)>;
// Gets the GUID that the BMC names in the login, where the password signs it. False breaks the login off.
using guid_check = std::function<bool(const std::string& guid)>;
[[nodiscard]] kit::command_end through_relay(const std::string& host, const std::string& port,
                                             const guid_check& is_welcome, const relay_client& client);

}  // namespace mainstay::ipmi
