// mainstay-plugin-host: one process per plugin instance, started by the guard with the daemon's
// socket as a file descriptor. It ends when the socket closes; a crash or a hang of the plugin
// costs this process only. With --describe it tells what the plugins of a directory are, with --try
// whether plugins are content with their parameters, and ends. With --users it keeps users.sock.
#include <fmt/core.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "machine/own_arguments.hpp"
#include "mainstay/values.hpp"
#include "runtime/plugin/describe.hpp"
#include "runtime/plugin/host.hpp"
#include "runtime/plugin/trial.hpp"
#include "runtime/plugin/user_door.hpp"

namespace {

constexpr std::chrono::seconds describe_limit{5};  // for one library

constexpr std::chrono::seconds try_limit{10};  // for one instance; a fencing device is asked for a status

int tell(std::string_view rest, int out) {
    while (!rest.empty()) {
        auto sent = ::write(out, rest.data(), rest.size());
        if (sent <= 0) return 1;
        rest.remove_prefix(static_cast<std::size_t>(sent));
    }
    return 0;
}

int describe(const std::string& directory, const std::set<std::string>& have_hung, int out) {
    const auto list = mainstay::plugin::describe_directory(directory, describe_limit, have_hung);
    return tell(mainstay::plugin::encode_descriptions(list), out);
}

int try_out(int socket) {
    mainstay::bytes asked;
    std::array<char, 16384> buffer{};
    while (true) {
        auto size = ::read(socket, buffer.data(), buffer.size());
        if (size < 0 && errno == EINTR) continue;
        if (size <= 0) break;
        asked.append(buffer.data(), static_cast<std::size_t>(size));
    }
    auto list = mainstay::plugin::decode_instances(asked);
    if (!list) return 1;
    return tell(mainstay::plugin::encode_trials(mainstay::plugin::try_instances(*list, try_limit)), socket);
}

// `systemctl kill` and a forced reboot signal every process. The daemon then halts its packages, and needs their
// plugins. A handler, because the programs that a plugin runs would inherit SIG_IGN.
void outlive_sigterm() {
    struct sigaction how{};
    how.sa_handler = [](int) {};
    how.sa_flags = SA_RESTART;
    ::sigaction(SIGTERM, &how, nullptr);
}

}  // namespace

int main(int argc, char** argv) {
    const std::span<char*> args(argv, static_cast<std::size_t>(argc));
    std::optional<std::int64_t> socket;
    std::optional<std::string> directory;
    std::set<std::string> have_hung;
    std::string mode;
    for (std::size_t i = 1; i < args.size(); ++i) {
        const std::string_view word(args[i]);
        if (word == "--describe" && i + 1 < args.size()) {
            directory = args[++i];
            continue;
        }
        if (word == "--has-hung" && i + 1 < args.size()) {
            have_hung.insert(args[++i]);
            continue;
        }
        if (word == "--try" || word == "--users") {
            mode = word;
            continue;
        }
        socket = word == "--fd" && i + 1 < args.size() ? mainstay::sdk::parse_integer(args[++i]) : std::nullopt;
        if (!socket || *socket < 0 || *socket > 65535) {
            fmt::print(stderr,
                       "usage: mainstay-plugin-host [--fd NUMBER] [--describe DIRECTORY | --try | --users]\nStarted by "
                       "mainstay-guard, "
                       "not by hand.\n");
            return 2;
        }
    }
    if (mode == "--try") return try_out(static_cast<int>(socket.value_or(0)));
    if (directory) return describe(*directory, have_hung, static_cast<int>(socket.value_or(1)));
    (void)mainstay::machine::hide_own_arguments();  // the guard warns if that fails
    if (mode == "--users") return mainstay::plugin::keep_user_door(static_cast<int>(socket.value_or(3)));
    outlive_sigterm();
    return mainstay::plugin::serve(static_cast<int>(socket.value_or(3)));
}
