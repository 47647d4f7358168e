// The words with which a plugin tells the cluster that a halt would fail.
#pragma once

namespace mainstay {

// The status of a resource ends with them, behind the remedy.
inline constexpr const char* or_halt_fails = ", or the next halt fails";

}  // namespace mainstay
