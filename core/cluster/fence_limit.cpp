#include "cluster/fence_limit.hpp"

#include <algorithm>

namespace mainstay::cluster {

std::optional<duration> fencing_pause(const state& now, wall_time at, std::size_t more) {
    auto limit = now.config.cluster.fence_limit;
    auto span = now.config.cluster.fence_limit_time.count();
    std::size_t count = more;
    std::int64_t oldest = at.us;
    for (const auto& when : now.fence_times) {
        if (at.us - when.us > span) continue;
        ++count;
        oldest = std::min(oldest, when.us);
    }
    if (limit == 0 || count < limit) return std::nullopt;
    return duration{std::max<std::int64_t>(span - (at.us - oldest), 1'000)};
}

}  // namespace mainstay::cluster
