// Linux does not start a program while somebody has it open for writing, as `cp` has for a moment. That must not fail a
// halt or a fence.
#pragma once

#include <cerrno>
#include <ctime>

namespace mainstay::machine {

// Calls `exec`, and again for ten seconds while the program is being written. It returns only after a failure, with
// errno set. It is safe between fork and exec.
inline void exec_when_written(const auto& exec) {
    constexpr int tries_max = 200;
    constexpr timespec pause{0, 50'000'000};
    exec();
    for (int tries = 0; errno == ETXTBSY && tries < tries_max; ++tries) {
        ::nanosleep(&pause, nullptr);
        exec();
    }
}

}  // namespace mainstay::machine
