// Moments as people write them: 18:30, 2026-12-01 18:30, 2h. Local time; seconds since 1970; an error is a sentence.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>

#include "base/result.hpp"

namespace mainstay::hactl {

// For `--until`: a time of day means today or tomorrow, and a duration counts from now.
[[nodiscard]] result<std::int64_t> moment_to_come(const std::string& text, std::time_t now);
// For `--at` and `--since`: a time of day means today or yesterday, and a duration counts back from now. The caller
// puts its option before an error.
[[nodiscard]] result<std::int64_t> moment_past(const std::string& text, std::time_t now);

}  // namespace mainstay::hactl
