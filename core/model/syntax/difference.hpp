// The differences between two configurations, as lines for people: `package web: service_restart 1 -> 3`.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "model/config.hpp"

namespace mainstay {

// The values of the plugin parameters that `secrets` names are left out.
[[nodiscard]] std::vector<std::string> difference(const configuration& before, const configuration& after,
                                                  const std::set<std::string>& secrets = {});

}  // namespace mainstay
