// How the guard says that it does not know the exit code of a process.
#pragma once

namespace mainstay {

inline constexpr int unseen_exit_code = 255;
// The last line of the output begins so, and goes on with the reason.
inline constexpr const char* nobody_saw_the_end = "nobody saw how it ended: ";

}  // namespace mainstay
