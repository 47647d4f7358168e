// What the access policies allow a user who is not root (SG 7.9).
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "model/config.hpp"

namespace mainstay {

// The values of user_role, in the order of access_role.
inline constexpr std::array<std::string_view, 3> role_words{"monitor", "package_admin", "full_admin"};
[[nodiscard]] std::string_view to_string(access_role role);

struct access_question {
    std::string user;
    std::string node;    // where the user is logged in
    std::string action;  // as the refusal names it: a method of the administration API
    access_role needs = access_role::root;
    std::string package = {};  // the package that the action changes, or empty
};

[[nodiscard]] bool has_access_policies(const configuration& config);

// Returns nothing if the action is allowed. Otherwise it returns the refusal, with the lines that would allow it.
[[nodiscard]] std::string against_access(const configuration& config, const access_question& asked);

}  // namespace mainstay
