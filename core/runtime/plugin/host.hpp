// What mainstay-plugin-host does between the daemon's socket and one plugin instance. The calling
// thread reads; a second one makes the calls in order; an event source runs on a third.
#pragma once

namespace mainstay::plugin {

// Serves until the socket closes. Returns the exit code of the process: 0, or 1 if the first message was no
// configuration or the plugin refused it. If a call hangs, it ends the process instead of returning.
[[nodiscard]] int serve(int socket);

}  // namespace mainstay::plugin
