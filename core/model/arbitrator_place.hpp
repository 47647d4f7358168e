// Does an arbitrator run on a node of the cluster? It is lost with that node then, just when it is needed.
#pragma once

#include <string>

#include "model/config.hpp"

namespace mainstay {

// The node whose name or address is the arbitrator's `host`. Empty if the configuration shows none.
[[nodiscard]] std::string node_of_arbitrator(const cluster_config& cluster, const arbitrator_config& item);

}  // namespace mainstay
