// While the heartbeat links change, the former ones stay in use beside the new ones (D15). This file says which links a
// node opens then, and to whom it sends on each. The edge and the simulator both ask here.
#pragma once

#include <string>
#include <vector>

#include "model/config.hpp"

namespace mainstay {

// One end of a link. A node whose address changes has two for a while.
struct link_end {
    std::string node;
    std::vector<parameter> params;
    bool current = true;  // as the first configuration has it
};

struct link_in_use {
    plugin_instance config;  // its name is unique among the links in use
    std::vector<link_end> ends;
    bool current = true;
    bool is_new = true;  // only the first configuration has it
};

// Returns the links that `own` is on, those of the first configuration first. A former link may need the same socket or
// device as a newer one. Then it is not listed, and its other ends join the newer link.
[[nodiscard]] std::vector<link_in_use> links_in_use(const std::vector<cluster_config>& configurations,
                                                    const std::string& own);

// Some node that stays could reach another in a way that is not in `now` any more.
[[nodiscard]] bool links_are_replaced(const cluster_config& former, const cluster_config& now);

// `now`, with the heartbeat links and interfaces that its nodes had in `former`.
[[nodiscard]] cluster_config with_links_of(const cluster_config& former, cluster_config now);

}  // namespace mainstay
