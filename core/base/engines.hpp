// Which commands hand a server to an engine for containers or virtual machines? The engine runs that server outside
// of the command's processes. So the server goes on when the command is killed.
#pragma once

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>

namespace mainstay {

// `program` is a name or a path.
[[nodiscard]] inline bool is_engine(std::string_view program) {
    constexpr std::array<std::string_view, 10> engines{"docker",   "docker-compose", "podman",     "podman-compose",
                                                       "nerdctl",  "virsh",          "machinectl", "lxc",
                                                       "lxc-stop", "incus"};
    return std::ranges::contains(engines, program.substr(program.rfind('/') + 1));
}

// True if these words name an engine, and later an order that starts something.
[[nodiscard]] inline bool starts_in_an_engine(std::span<const std::string> words) {
    constexpr std::array<std::string_view, 7> orders{"run", "start", "restart", "up", "launch", "create", "play"};
    return std::any_of(std::ranges::find_if(words, is_engine), words.end(),
                       [&orders](std::string_view word) { return std::ranges::contains(orders, word); });
}

}  // namespace mainstay
