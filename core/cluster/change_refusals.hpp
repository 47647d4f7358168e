// Reasons to refuse a configuration in the present state. The fold decides by them; `cluster check` tells them earlier.
#pragma once

#include <string>
#include <vector>

#include "cluster/state.hpp"
#include "model/config.hpp"
#include "model/problem.hpp"

namespace mainstay::cluster {

// Refuses to remove a node that still runs or has a package. Empty = there is no such node.
[[nodiscard]] std::string against_nodes_going(const state& now, const cluster_config& wanted);

// Finds a node that is to be removed while its service is ending. The change waits until it has left. Empty = none.
[[nodiscard]] std::string leaving_just_now(const state& now, const cluster_config& wanted);
// The same question for one node.
[[nodiscard]] bool leaves_just_now(const state& now, const std::string& node);

// Says why an instance that is active or in maintenance can't be changed: SG 3.11 forbids it, or the change would make
// the instance fail. `after` is `now` with the wanted configuration. Empty = it can be changed.
[[nodiscard]] std::string against_change(const state& now, const std::string& instance, const package_state& item,
                                         const state& after);

// No configuration is accepted while a node is detached. Empty = no node is detached.
[[nodiscard]] std::string against_detached(const state& now);

// Returns all refusals as errors, each with its place in the files of `wanted`. The log has the last word, because the
// state may change before the entry is applied.
[[nodiscard]] problems against_now(const state& now, const configuration& wanted);

// Warns of each package that no file has any more, unless `meant` names it or is `all`. A name in `meant` that is not
// left out is an error.
[[nodiscard]] problems left_out(const state& now, const configuration& wanted, const std::vector<std::string>& meant);

}  // namespace mainstay::cluster
