// Any user may read /proc/PID/cmdline. Linux holds the lock of that process's memory meanwhile, and a reader with the
// lowest priority can keep it for seconds. The process then stands still in its next fork or mmap, whatever its own
// priority. An empty command line is read without that lock.
#pragma once

#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <string>

namespace mainstay::machine {

// Call it before the first thread is started. `argv` stays as it is, and ps shows the program's name in brackets.
// Returns false if the kernel can't do it (it needs CONFIG_CHECKPOINT_RESTORE).
inline bool hide_own_arguments() {
    std::string line;
    std::getline(std::ifstream("/proc/self/stat"), line);
    std::istringstream words(line.substr(line.rfind(')') + 1));
    std::array<std::uint64_t, 52> field{};  // numbered as in proc(5)
    std::string word;
    for (std::size_t i = 3; i < field.size(); ++i) {
        if (!(words >> word)) return false;
        std::istringstream(word) >> field.at(i);
    }
    prctl_mm_map map{.start_code = field[26],
                     .end_code = field[27],
                     .start_data = field[45],
                     .end_data = field[46],
                     .start_brk = field[47],
                     .brk = reinterpret_cast<std::uintptr_t>(::sbrk(0)),
                     .start_stack = field[28],
                     .arg_start = field[48],
                     .arg_end = field[48],
                     .env_start = field[50],
                     .env_end = field[51],
                     .exe_fd = ~0U};
    return ::prctl(PR_SET_MM, PR_SET_MM_MAP, &map, sizeof map, 0) == 0;
}

}  // namespace mainstay::machine
