// The reason of a switching flag that both the cluster and hactl have to recognise.
#pragma once

namespace mainstay {

// A new package with auto_run yes is off for this reason, until somebody enables, disables or halts it.
inline constexpr const char* new_in_running_cluster = "added to a cluster that runs";

}  // namespace mainstay
