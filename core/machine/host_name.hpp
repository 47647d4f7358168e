// The name of this machine.
#pragma once

#include <unistd.h>

#include <array>
#include <climits>
#include <string>

namespace mainstay::machine {

// Without its domain, as in Serviceguard. A node has this name, unless its guard was given another one.
inline std::string host_name() {
    std::array<char, HOST_NAME_MAX + 1> name{};
    (void)::gethostname(name.data(), HOST_NAME_MAX);
    const std::string text(name.data());
    return text.substr(0, text.find('.'));
}

}  // namespace mainstay::machine
