// Which services can be recognised when somebody has started them outside of Mainstay, and what the check makes of
// that.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "model/rules/programs.hpp"

namespace mainstay {

// A question to a node, with the result of line_to_recognise() behind it. `digest` is the pid of a copy, or empty.
inline constexpr std::string_view copy_prefix = "copy:";

// The command line that `ps` would show for the service. Empty if we can't know it, or if a copy would mean nothing.
[[nodiscard]] std::string line_to_recognise(const package_config& package, const service_config& service);

// Asks each node about the services that it gets with this change.
[[nodiscard]] std::vector<named_program> questions_for_copies(const configuration& in_force,
                                                              const configuration& wanted);

void judge_copies(const named_program& item, const program_looks& looks, problems& found);

}  // namespace mainstay
