// A plan says where a package will be in the end. It does not say that the package halts meanwhile, because one that it
// needs moves. And a package may not be able to start again on a node where it could have stayed.
#pragma once

#include <set>
#include <string>

#include "policy/plan.hpp"

namespace mainstay::policy {

// For a copy of the state that a plan is made from.
void take_as_halted(cluster::package_state& item);

// The packages that keep their node in this plan, but have to halt and start again.
[[nodiscard]] std::set<std::string> restarted_in(plan made);
// Those of them that would not have to in the plan `before`.
[[nodiscard]] std::set<std::string> restarted_in(const plan& after, const plan& before);

// The state after all halts and starts, if each succeeds. One plan may lead to the next: a failback follows a move, or
// a package that was down takes the room of one that has halted.
[[nodiscard]] cluster::state played_out(cluster::state state);

}  // namespace mainstay::policy
