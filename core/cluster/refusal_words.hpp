// The history adds one of these to the text of a command that had no effect. A forecast cuts the text there.
#pragma once

namespace mainstay::cluster {

inline constexpr const char* refused_because = " - refused: ";
inline constexpr const char* no_change_because = " - no change: ";
// The end of the refusal of an entry about a former generation of a package.
inline constexpr const char* is_over_already = " is over already";

}  // namespace mainstay::cluster
