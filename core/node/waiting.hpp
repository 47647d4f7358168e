// Says what a node without a leader waits for, in words for an administrator at 3 a.m.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/fencing/ties.hpp"

namespace mainstay::node {

// Nodes that count as silent, although something comes from them.
struct not_off {
    std::set<std::string> other_key;       // this node can't read their datagrams
    std::vector<std::string> empty_store;  // they ask to be taken into the cluster
};

// Empty: it waits for nothing.
[[nodiscard]] std::string waiting_for(const view& now, const ties& tied, const std::string& join_refused,
                                      const std::string& store_trouble, const not_off& senders);

}  // namespace mainstay::node
