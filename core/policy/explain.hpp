// Explains why a package is where it is, and where else it could run. `hactl explain` shows all of it, status a
// summary.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/state.hpp"

namespace mainstay::policy {

class plan;

// A node of the package's list, as it stands now.
struct candidate {
    enum class verdict_type { here, next, could, cannot };
    std::string node;
    verdict_type verdict = verdict_type::cannot;
    std::string text;                // the rule or the fact
    std::optional<wall_time> since;  // since when that is true, if the log says so
    std::string remedy;              // the command that would change the verdict; empty = there is none
    // "next: in the cluster, switching on"
    [[nodiscard]] std::string line() const;
};

struct explanation {
    std::string headline;
    std::optional<cluster::pin> pinned;
    std::vector<candidate> nodes;  // in the order of the package's node list
};
[[nodiscard]] explanation explain(const cluster::state& state, const std::string& package,
                                  std::optional<wall_time> now = {}, bool past = false);
// Returns only the first line of the explanation. It uses an existing plan of `state`, so it is fast for many packages.
// The package must be configured. `past`: the state is what a node knew when it last heard a leader.
[[nodiscard]] std::string headline(const cluster::state& state, const plan& made, const std::string& package,
                                   bool past = false);

}  // namespace mainstay::policy
