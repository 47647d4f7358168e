// Only one heartbeat link of a node can have a UDP port on an address, or a serial port.
#pragma once

#include <vector>

#include "model/config.hpp"
#include "model/problem.hpp"

namespace mainstay {

// The first configuration is the wanted one. The links of the others have to stay open beside its links (D15).
void refuse_shared_link_places(const std::vector<cluster_config>& configurations, problems& found);

}  // namespace mainstay
