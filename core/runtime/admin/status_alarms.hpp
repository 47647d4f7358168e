// The alarms of the status: those in the log, and those that only this node can see just now.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "policy/protection.hpp"
#include "runtime/admin/backend.hpp"

namespace mainstay::runtime {

// `packages` are as the status shows them.
[[nodiscard]] nlohmann::ordered_json status_alarms(const admin_backend& backend, const policy::standing& standing,
                                                   const nlohmann::ordered_json& packages, time_point now);

}  // namespace mainstay::runtime
