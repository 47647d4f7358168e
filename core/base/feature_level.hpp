// During an upgrade, nodes of different versions run side by side. The feature level says what all of them can read
// (D2). After the first release, a new keyword or log command names the next level. It is refused until the cluster is
// at that level.
#pragma once

#include <cstdint>

namespace mainstay {

// The level of the first release. A new cluster begins at this level.
inline constexpr std::uint32_t first_feature_level = 4;
// The highest level that this version can read. Raise it once in each release that has anything new.
inline constexpr std::uint32_t own_feature_level = 4;

}  // namespace mainstay
