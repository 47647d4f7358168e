// Which log and which environment a script gets on this machine. The pure core does not know these paths.
#pragma once

#include <string>

#include "model/config.hpp"
#include "node/io.hpp"
#include "runtime/options.hpp"

namespace mainstay::runtime {

// `wanted` is the package's script_log_file, or empty.
[[nodiscard]] std::string log_of_package(const options& places, const configuration& config,
                                         const std::string& instance, const std::string& wanted);

[[nodiscard]] node::run_process as_part_of_package(node::run_process item, const options& places,
                                                   const configuration& config);
// A validation belongs to no package that runs here. No lease ends it, and nobody takes it for a part of a package.
[[nodiscard]] node::run_process as_validation(node::run_process item, const options& places);

}  // namespace mainstay::runtime
