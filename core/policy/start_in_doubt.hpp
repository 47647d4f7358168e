// Would a package that serves fail its next start? It must not be halted then, unless somebody asks for just that.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::policy {

// Returns such a package among `moved` and those that halt with it, or empty.
[[nodiscard]] std::string start_in_doubt(const cluster::state& state, const std::string& moved);

// True if the move of `moved` to that node is likely to fail, or that of a package which would have to go with it.
[[nodiscard]] bool is_likely_to_fail_on(const cluster::state& state, const std::string& moved, node_id node);

// Returns a package that should run and needs `package` on the same node, directly or not, but is unfit on that node or
// may not start there. Else empty.
[[nodiscard]] std::string stranded_follower(const cluster::state& state, const std::string& package, node_id node);

// A server of the package runs on that node outside the cluster. If it uses a mount point, the start will fail.
[[nodiscard]] bool may_find_mount_point_busy(const cluster::state& state, const std::string& package, node_id node);

// Says which generic resource a start of this running package on that node would wait for in vain; or empty.
[[nodiscard]] std::string awaited_resource(const cluster::state& state, const std::string& package, node_id node);

// Returns an instance that the package would need on that node, and whose restarted service does not answer yet. Or
// empty.
[[nodiscard]] std::string unready_need(const cluster::state& state, const std::string& package, node_id node);

// A service that a change has added is on trial until it has been ready for so long.
inline constexpr duration service_trial{5'000'000};

// A node warns after this time if a part that a change has added is not there yet.
inline constexpr duration slow_in_a_change{1'500'000};

// In the warning change_takes_long, behind a part that has never started yet.
inline constexpr const char* which_is_new = ", which is new";
[[nodiscard]] bool is_adding_a_part(const cluster::state& state, const std::string& package);

// The alarm about such a copy, or empty. A start on that node would not take the copy over, as that of a unit does.
[[nodiscard]] std::string copy_of_service_on(const cluster::state& state, const std::string& package, node_id node);

}  // namespace mainstay::policy
