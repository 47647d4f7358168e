// What `hactl proof`, `hactl timing` and `hactl cluster run --certify-down` show. Text of JSON, so that no
// header has to know the library.
#pragma once

#include <string>

#include "node/node.hpp"

namespace mainstay::runtime {

// Shows how the cluster knows that the package no longer runs on its last node; empty if there is no such package.
[[nodiscard]] std::string proof_json(const node::node& core, const std::string& package);
// One more line for the times, while a former lease still lengthens the wait; else empty.
[[nodiscard]] std::string longer_lease_text(const node::node& core);
// Every time that follows from the configuration, and their sums.
[[nodiscard]] std::string timing_json(const node::node& core);
// R5: what an administrator has to see before certifying: how new this node's log is, and who is heard.
[[nodiscard]] std::string certify_json(const node::node& core, time_point now);

}  // namespace mainstay::runtime
