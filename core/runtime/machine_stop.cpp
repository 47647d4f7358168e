#include "runtime/machine_stop.hpp"

#include <unistd.h>

#include <fstream>
#include <string>

namespace mainstay::runtime {

bool machine_is_shutting_down() {
    // cmake/service-steps leaves this mark before it stops the guard.
    if (::access("/run/mainstay-shutdown", F_OK) == 0) return true;
    // `systemctl poweroff -f` stops no unit. systemd becomes systemd-shutdown at once, and that signals all processes.
    std::string first_process;
    std::getline(std::ifstream("/proc/1/comm"), first_process);
    return first_process == "systemd-shutdow";  // Linux keeps 15 characters
}

}  // namespace mainstay::runtime
