// Says what a node without a leader waits for, in words for an administrator at 3 a.m.
#pragma once

#include <set>
#include <string>

#include "node/fencing/ties.hpp"

namespace mainstay::node {

// Empty: it waits for nothing. The nodes in `other_key` send datagrams that this node can't read, so they are not off.
[[nodiscard]] std::string waiting_for(const view& now, const ties& tied, const std::string& join_refused,
                                      const std::string& store_trouble, const std::set<std::string>& other_key);

}  // namespace mainstay::node
