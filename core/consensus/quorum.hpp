// A quorum is a strict majority of each active voter set; the newest set alone is never enough (R2).
// A voter is always a pair (node, store), so a node that lost its store does not count (R7).
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "consensus/types.hpp"

namespace mainstay::consensus {

using voter_predicate = std::function<bool(const voter&)>;

[[nodiscard]] bool majority(const voter_set& set, const voter_predicate& has);
[[nodiscard]] bool quorum(std::span<const active_set> active, const voter_predicate& has);

// Each member of every active set has a date. Returns the latest time t for which the members with date >= t are a
// quorum, or time_point::min() if there is no such time.
[[nodiscard]] time_point quorum_time(std::span<const active_set> active,
                                     const std::function<time_point(const voter&)>& date);

}  // namespace mainstay::consensus
