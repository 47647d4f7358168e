// Why a node may not be heard, and what to look at: another key and a closed port both look like a cut cable.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/links.hpp"

namespace mainstay::runtime {

// `expected`: nodes that should be there; one that has gone in good order is not missed. `said` stands beside the
// hints; what is in it is not told again. A sentence each.
[[nodiscard]] std::vector<std::string> link_hints(const std::vector<link_status>& links,
                                                  const std::vector<std::string>& expected, std::string_view said,
                                                  time_point now);

}  // namespace mainstay::runtime
