// Generic resources that a service of their own package sets. Nobody says that it does, but the time of a value shows
// it.
#pragma once

#include <optional>
#include <vector>

#include "cluster/log/commands.hpp"
#include "cluster/state.hpp"

namespace mainstay::policy {

// The value on the package's last node, if it means "up" and was set while the package was there.
[[nodiscard]] std::optional<std::int32_t> value_by_own_monitor(const cluster::state& state, const std::string& instance,
                                                               const generic_resource_config& resource);

// Such a monitor ends with its package. Its last "up" would let the next start on that node end at once, and its first
// honest "down" would then fail the package. So these commands take the "up" back.
[[nodiscard]] std::vector<cluster::resource_set> values_to_take_back(const cluster::state& state);

}  // namespace mainstay::policy
