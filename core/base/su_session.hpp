// Has a user opened this session with `su` to their own account? No package needs that, but a user who knows their own
// password can do it to pose as one. Any other `su` may be a package's: PAM can allow it without a password.
#pragma once

#include <string_view>

namespace mainstay {

inline constexpr const char* sessions_folder = "/run/systemd/sessions";

// `record` is logind's file of the session. False if it is empty or has another form, so that no server is overlooked.
[[nodiscard]] inline bool is_su_to_oneself(std::string_view record) {
    // A user can add lines by the name of their terminal. logind writes USER before that, and the other two behind it.
    auto value_of = [record](std::string_view key) {
        const auto at = key == "\nUSER=" ? record.find(key) : record.rfind(key);
        const auto rest = at == std::string_view::npos ? std::string_view() : record.substr(at + key.size());
        return rest.substr(0, rest.find('\n'));
    };
    const auto program = value_of("\nSERVICE=");
    const auto caller = value_of("\nREMOTE_USER=");
    return (program == "su" || program == "su-l") && !caller.empty() && caller != "root" &&
           caller == value_of("\nUSER=");
}

}  // namespace mainstay
