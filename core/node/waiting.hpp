// Says what a node without a leader waits for, in words for an administrator at 3 a.m.
#pragma once

#include "node/fencing/ties.hpp"

namespace mainstay::node {

// Empty: it waits for nothing.
[[nodiscard]] std::string waiting_for(const view& now, const ties& tied, const std::string& join_refused,
                                      const std::string& store_trouble);

}  // namespace mainstay::node
