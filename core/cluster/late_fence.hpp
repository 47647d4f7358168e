// A fence has ended without a result. The device may have got the command, and may still switch the node off.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

inline constexpr const char* late_fence_event = "fence_given_up";
// This is shorter than the time for which the stop of another node waits.
inline constexpr duration late_fence_time{15'000'000};

[[nodiscard]] inline cluster_event late_fence_warning(node_id self, const std::string& target, fence_outcome outcome) {
    std::string said = outcome == fence_outcome::cancelled ? "its fence was cancelled" : "its fence had no result";
    said += ", but the device may still switch it off in the next seconds";
    return {self, "", late_fence_event, "alarm", {{"target", target}, {"said", said}}};
}

[[nodiscard]] inline bool has_fresh_unknown_fence(const state& now, node_id target, wall_time present) {
    const auto fence = now.fences.find(target);
    return fence != now.fences.end() && fence->second.done && fence->second.result.outcome == fence_outcome::unknown &&
           duration{present.us - fence->second.confirmed.us} < late_fence_time;
}

}  // namespace mainstay::cluster
