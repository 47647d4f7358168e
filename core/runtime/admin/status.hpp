// `status` of the administration API, made from what this node knows.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "runtime/admin/backend.hpp"

namespace mainstay::runtime {

[[nodiscard]] nlohmann::ordered_json status_json(const admin_backend& backend);

}  // namespace mainstay::runtime
