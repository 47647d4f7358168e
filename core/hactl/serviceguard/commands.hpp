// hactl under the names of Serviceguard's commands for administrators: cmviewcl, cmrunpkg and the others.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "hactl/cli.hpp"

namespace mainstay::hactl::cm {

[[nodiscard]] bool is_command(std::string_view name);
// `name` is one of these names, and is not in `arguments`. Returns 0 if done and 1 otherwise, as Serviceguard does.
[[nodiscard]] int run_command(const std::string& name, const std::vector<std::string>& arguments,
                              const surroundings& around);

}  // namespace mainstay::hactl::cm
