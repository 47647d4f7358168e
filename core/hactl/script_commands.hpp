// hactl under the names that Serviceguard's control scripts call: cmrunserv, cmhaltserv, cmmodnet.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "hactl/cli.hpp"

namespace mainstay::hactl {

[[nodiscard]] bool is_script_command(std::string_view name);
// `name` is one of these names, and is not in `arguments`. Returns 0 if done and 1 otherwise, as scripts expect.
[[nodiscard]] int run_script_command(const std::string& name, const std::vector<std::string>& arguments,
                                     const surroundings& around);

}  // namespace mainstay::hactl
