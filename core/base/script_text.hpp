// What the text of a shell script says about the machine that it was written for.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace mainstay {

// The /bin/sh of HP-UX is a Korn shell, and that of Red Hat is bash. Debian's is neither. It does not know `function
// NAME`, and runs the body of every function at once: a start would also run all that belongs to the halt.
enum class script_shell {
    as_named,  // the first line is right, or any shell will do
    bash,
    hpux,  // mksh: it has the scopes of variables that ksh88 has. With ksh93 a control script mounts nothing
};
[[nodiscard]] script_shell shell_for(std::string_view script);
// The options in its first line, such as -e; empty if it has none.
[[nodiscard]] std::string shell_options_of(std::string_view script);

struct foreign_line {
    std::uint32_t number = 0;
    std::string why;
};
// The first line of a Serviceguard control script that asks for something that Linux does not have.
[[nodiscard]] std::optional<foreign_line> first_foreign_line(std::string_view script);

}  // namespace mainstay
