// Reads the parameters for an agent, and compares them with its description (`meta-data`). Text only.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace mainstay::ocf {

using agent_values = std::map<std::string, std::string>;

// Adds the words NAME=VALUE of `text`. Single or double quotes keep blanks in a value. Returns what is wrong, or empty.
// That text holds no value, because a value may be a password.
[[nodiscard]] std::string read_values(std::string_view text, agent_values& values);

// Returns a name that the agent does not know, or a required one that is missing, in a sentence. Else empty.
// A name among `secrets` is not told, because it may be the second word of a password.
[[nodiscard]] std::string against_values(const agent_values& values, const agent_values& secrets,
                                         std::string_view description);

// Returns the reason that the agent has given for its exit code, or empty.
[[nodiscard]] std::string exit_reason(std::string_view output);

}  // namespace mainstay::ocf
