// What the status tells an administrator to look at: nodes that are not heard, or are heard and do not belong.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/admin/backend.hpp"

namespace mainstay::runtime {

// Returns one text per hint. `waiting` is shown beside the hints, so they do not repeat it.
[[nodiscard]] std::vector<std::string> status_hints(const admin_backend& backend, const std::vector<link_status>& links,
                                                    std::string_view waiting, time_point now);

// The nodes that are heard and belong to another cluster.
[[nodiscard]] std::vector<std::string> foreign_nodes(const node::view& now);

// Says that another mainstayd is installed than the one that runs, or is empty.
[[nodiscard]] std::string upgrade_hint();

}  // namespace mainstay::runtime
