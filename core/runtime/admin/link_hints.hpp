// Why a node may not be heard, and what to look at: another key and a closed port both look like a cut cable.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/links.hpp"

namespace mainstay::runtime {

// Returns one sentence per hint. `expected`: the nodes that should be there; a node that left in good order is not
// missed. `said` is shown beside the hints, so they do not repeat it.
[[nodiscard]] std::vector<std::string> link_hints(const std::vector<link_status>& links,
                                                  const std::vector<std::string>& expected, std::string_view said,
                                                  time_point now);

// "the heartbeat port (UDP 405)"
[[nodiscard]] std::string heartbeat_port_text(const std::vector<link_status>& links);

}  // namespace mainstay::runtime
