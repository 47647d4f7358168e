// The administration API writes all JSON here: on one line, and bytes that are not UTF-8 are replaced without an error.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace mainstay::runtime {

[[nodiscard]] std::string dump(const nlohmann::ordered_json& value);

}  // namespace mainstay::runtime
