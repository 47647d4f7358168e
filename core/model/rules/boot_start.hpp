// The words about an init script that is enabled for the boot. The check and the status use the same ones.
#pragma once

#include <string>

namespace mainstay {

[[nodiscard]] inline std::string boot_start_text(const std::string& script, const std::string& nodes) {
    return script + " is also started at boot, outside the cluster, on " + nodes +
           ": it could run on two nodes; systemctl disable " + script.substr(script.rfind('/') + 1) + " there";
}

}  // namespace mainstay
