// D2: nodes of different versions run side by side during an upgrade. The feature level says what all of them can read.
// A new keyword or log command names the next level as its `since`, and is refused until the cluster is at that level.
#pragma once

#include <cstdint>

namespace mainstay {

// What the first release reads. A new cluster begins here.
inline constexpr std::uint32_t first_feature_level = 4;
// What this version reads. Raise it once in each release that has anything new.
inline constexpr std::uint32_t own_feature_level = 4;

}  // namespace mainstay
