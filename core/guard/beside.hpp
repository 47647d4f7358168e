// A thread for calls that may never return, such as a write to a disk that hangs or a read of a blocked process. The
// guard looks after all services of the node, so it must not wait for such a call.
#pragma once

#include <functional>

namespace mainstay::guard {

// The thread has a small stack, because the guard's memory is locked, and it does not get the guard's high priority.
// Returns false if no thread could be created; `work` has then not run.
[[nodiscard]] bool run_beside(std::function<void()> work);

}  // namespace mainstay::guard
