// The process between users.sock and the daemon: `mainstay-plugin-host --users`. A user can send file descriptors with
// a request, and whoever reads or closes that socket may have to wait for them without end. So the daemon never touches
// a user's socket. This process passes the bytes on, and nothing else.
//
// The daemon sends the listening socket, and then one note for each user that it is ready for. The door answers with
// the user's id and a socket of its own making.
#pragma once

#include <cstdint>
#include <optional>

#include "guard/unique_fd.hpp"

namespace mainstay::plugin {

inline constexpr const char* user_door_name = "users.sock";  // in the place of an instance's name

struct door_note {
    std::uint32_t uid = 0;
    guard::unique_fd attached{};
};

// Neither waits. A failure means that the other side is gone, unless the socket was not ready.
[[nodiscard]] bool send_note(int socket, const door_note& note);
[[nodiscard]] std::optional<door_note> receive_note(int socket);

// Runs until the daemon closes `socket`. Returns the exit code.
[[nodiscard]] int keep_user_door(int socket);

}  // namespace mainstay::plugin
