// Refuses keywords and commands that are too new for some node (D2). An older node would refuse an entry with such a
// keyword, and then run with another configuration than the others. It can't read an entry with such a command at all.
#pragma once

#include <string>

#include "cluster/state.hpp"
#include "model/config.hpp"

namespace mainstay::cluster {

// Why a configuration can't be taken yet: it says something that a node's version does not read. Empty = it can.
[[nodiscard]] std::string against_newer_keywords(const state& now, const configuration& wanted);

// Why a command can't be written down yet: the cluster's feature level is below that of its kind. Empty = it can.
[[nodiscard]] std::string against_newer_command(const state& now, const command_body& asked);

}  // namespace mainstay::cluster
