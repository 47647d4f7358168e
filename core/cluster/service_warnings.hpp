// The warnings that stand for services that are not ready, or whose checks are in doubt.
#pragma once

#include <string>

#include "cluster/state.hpp"

namespace mainstay::cluster {

// The `part` of such an event. It differs from "service NAME", which is about restarts.
[[nodiscard]] inline std::string answers_part(const std::string& service) { return "answers of " + service; }

// The text of the warning, or empty. Without `service`: the first one of any service of the package.
[[nodiscard]] std::string service_warning(const state& current, const std::string& instance,
                                          const std::string& service = {});

// The service of this warning has started, and has not answered since.
[[nodiscard]] inline bool says_not_ready(const std::string& warning) {
    return warning.find(": service not ready: ") != std::string::npos;
}

}  // namespace mainstay::cluster
