// The leader's word that no node can still have a lease from before the lease was made shorter.
#pragma once

namespace mainstay::cluster {

// Only decisions may depend on it: an earlier build does not note it, and goes on with the longer wait.
inline constexpr const char* former_lease_event = "former_lease_over";

}  // namespace mainstay::cluster
