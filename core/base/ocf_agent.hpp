// Finds the file of an OCF resource agent by the name that Pacemaker uses.
#pragma once

#include <string>

namespace mainstay {

inline constexpr const char* ocf_root = "/usr/lib/ocf";

// The status on a standby begins so if the agent's `meta-data` fails, or does not fit the parameters.
inline constexpr const char* agent_is_unfit = "the agent can't work: ";

// For ocf:heartbeat:nginx, heartbeat:nginx, nginx, or a path.
[[nodiscard]] inline std::string ocf_agent_path(std::string name) {
    if (name.contains('/')) return name;
    if (name.starts_with("ocf:")) name.erase(0, 4);
    const auto colon = name.find(':');
    return ocf_root +
           ("/resource.d/" + (colon == std::string::npos ? "heartbeat/" + name : name.replace(colon, 1, "/")));
}

}  // namespace mainstay
