// Problems of a configuration as the administration API tells them. JSON stays in the .cpp.
#pragma once

#include <string>

#include "model/problem.hpp"

namespace mainstay::runtime {

// Returns an array. Each item has severity, file, line, keyword and message, and may have expected and nearest.
[[nodiscard]] std::string problems_json(const problems& list);

}  // namespace mainstay::runtime
