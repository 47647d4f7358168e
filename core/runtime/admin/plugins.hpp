// plugins.list and plugins.info: what is installed and which part of the configuration uses it. JSON stays in the .cpp:
// these return its text.
#pragma once

#include <string>

#include "model/config.hpp"
#include "runtime/plugin_catalog.hpp"

namespace mainstay::runtime {

// `started`: when the daemon has started. Its instances may run the former code of a file that has changed since.
[[nodiscard]] std::string plugins_json(const plugin_list& installed, const configuration& config,
                                       const std::string& directory, wall_time started = {});
// With its parameters. Empty = no such plugin is installed.
[[nodiscard]] std::string plugin_json(const plugin_list& installed, const configuration& config,
                                      const std::string& name);

}  // namespace mainstay::runtime
