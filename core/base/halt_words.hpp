// The words with which a plugin tells the cluster that a halt would fail.
#pragma once

namespace mainstay {

// The status of a resource ends with them, behind the remedy.
inline constexpr const char* or_halt_fails = ", or the next halt fails";

// In the answer that the daemon gives for a plugin whose process has ended during a stop. How it ended follows.
inline constexpr const char* no_answer_to_stop = ": no answer to 'stop': ";

}  // namespace mainstay
