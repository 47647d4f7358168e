// Which log and which environment a script gets on this machine. The pure core does not know these paths.
#pragma once

#include <string>

#include "node/io.hpp"
#include "runtime/options.hpp"

namespace mainstay::runtime {

[[nodiscard]] std::string log_of_package(const options& places, const std::string& instance);

[[nodiscard]] node::run_process as_part_of_package(node::run_process item, const options& places);
// A validation belongs to no package that runs here. No lease ends it, and nobody takes it for a part of a package.
[[nodiscard]] node::run_process as_validation(node::run_process item, const options& places);

}  // namespace mainstay::runtime
