// cluster invite: a process in the background that lets one machine join, within an hour.
#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <sodium.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <nlohmann/json.hpp>

#include "base/controls.hpp"
#include "hactl/fields.hpp"
#include "hactl/join_port.hpp"
#include "hactl/letting_in.hpp"
#include "hactl/one_change.hpp"
#include "hactl/setting_up.hpp"
#include "model/node_changes.hpp"
#include "model/value.hpp"
#include "runtime/clock.hpp"
#include "runtime/key_change.hpp"

namespace mainstay::hactl {

using json = nlohmann::json;

namespace {

class inviter {
public:
    explicit inviter(const context& c) : c_(c), key_(key_text()) {}

    // The machine that has used the token may ask again until it is in: it may have lost the answer. Anybody can take
    // its name and address, so it is known by the secret in its first question.
    std::string answer(const std::string& address, const std::string& text) {
        auto question = json::parse(text, nullptr, false);
        auto name = text_of(question, "name", "?");
        auto secret = text_of(question, "secret");
        bool spent = is_over() || (!guest_.empty() && (guest_ != name || !is_secret_of_guest(secret)));
        const auto who = (is_valid_name(name) ? name : "a machine without a valid name") + " at " + address;
        // This comes first, because the next invitation may end this process while its change goes on.
        note_counted(uses_of_token_, who + " uses the token");
        auto out = spent ? json{{"error", "this token has expired, or a machine has used it: hactl cluster invite on " +
                                              c_.around.node + " prints a new one"}}
                         : let_in(c_, {key_, address}, question);
        if (!out.contains("error")) {
            guest_ = name;
            guest_secret_ = secret;
        }
        if (uses_of_token_ <= logged_max)
            note(who + (out.contains("error") ? " was not let in: " + text_of(out, "error") : " is let in"));
        return out.dump(-1, ' ', false, json::error_handler_t::replace);
    }

    void turned_away(const std::string& address, const std::string& why) {
        note_counted(refused_strangers_, address + " was turned away: " + why);
    }

    // A new key ends it too: that is done to shut somebody out.
    [[nodiscard]] bool is_over() const {
        if (runtime::boot_now() >= end_ || key_text() != key_) return true;
        if (uses_of_token_ >= logged_max) return true;  // no use of the token may go unrecorded
        if (guest_.empty()) return false;
        auto status = ask_daemon(c_, "status", json::object());
        auto state = status ? state_of_node(*status, guest_) : "unknown";
        return state.empty() || state == "running" || state == "halted";
    }

private:
    [[nodiscard]] bool is_secret_of_guest(const std::string& secret) const {
        return !secret.empty() && secret.size() == guest_secret_.size() &&
               sodium_memcmp(secret.data(), guest_secret_.data(), secret.size()) == 0;
    }
    [[nodiscard]] std::string key_text() const { return runtime::present_key_text(c_.around.config_dir); }
    // The texts quote what came over the network.
    void note(const std::string& text) const {
        constexpr std::size_t line_max = 1000;
        c_.to.line(timestamp_text(runtime::wall_now().us) + ' ' + without_controls(text.substr(0, line_max)));
    }
    // Nobody may fill the disk, with the token or without.
    void note_counted(std::uint64_t& count, const std::string& text) const {
        if (++count <= logged_max) note(text);
        if (count == logged_max) note("further refusals are not written down");
    }

    static constexpr std::uint64_t logged_max = 100;
    const context& c_;
    std::string key_;
    time_point end_ = runtime::boot_now() + std::chrono::hours(1);
    std::string guest_;
    std::string guest_secret_;
    std::uint64_t refused_strangers_ = 0;
    std::uint64_t uses_of_token_ = 0;
};

// Returns -1 for a link, a FIFO, or the file of another user.
int open_own_log(const std::string& path) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0640);
    struct stat info{};
    if (file < 0 ||
        (::fstat(file, &info) == 0 && S_ISREG(info.st_mode) && info.st_uid == ::geteuid() && info.st_nlink == 1))
        return file;
    ::close(file);
    return -1;
}

// Its words go to a log: nobody looks at its terminal any more.
[[noreturn]] void serve_in_background(const context& c, int listener, int record, const secret::key& token) {
    ::setsid();
    int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
    int out = open_own_log(c.around.log_dir + "/invitation.log");
    ::dup2(nothing, STDIN_FILENO);
    for (int stream : {STDOUT_FILENO, STDERR_FILENO}) ::dup2(out >= 0 ? out : nothing, stream);
    // It must not keep a pipe or a directory of its caller busy for an hour.
    for (int fd = STDERR_FILENO + 1; fd < FD_SETSIZE; ++fd)
        if (fd != listener && fd != record) ::close(fd);
    if (::chdir("/") != 0) ::_exit(1);
    const console plain{c.around.to.out, c.around.to.err};
    const context quiet{c.given, c.around, plain};
    inviter host(quiet);
    serve_joins(listener, token,
                {[&host](const auto& address, const auto& question) { return host.answer(address, question); },
                 [&host](const auto& address, const auto& why) { host.turned_away(address, why); },
                 [&host] { return host.is_over(); }});
    ::_exit(0);
}

// Waits until it is gone, because only then is its port free.
void end_process(pid_t pid) {
    constexpr int patience_ms = 5000;
    runtime::unique_fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
    ::kill(pid, SIGKILL);
    pollfd gone{process.get(), POLLIN, 0};
    ::poll(&gone, 1, patience_ms);
}

json invitation_of(const context& c, const cluster_config& cluster, std::uint16_t port) {
    const auto* own = node_named(cluster, c.around.node);
    auto addresses = own == nullptr ? std::vector<std::string>() : heartbeat_addresses(*own);
    auto host = addresses.empty() ? c.around.node : addresses.front();
    auto token = new_token();
    // The token is not part of the line, because each user of that machine can read a command line.
    auto text = fmt::format(
        "On the next machine, within an hour:\n\n    hactl cluster join {}{}\n\nIt asks for this token: {}\n", host,
        port == invitation_port ? "" : fmt::format(" --port {}", port), token);
    return {{"host", host}, {"token", token}, {"text", text}};
}

}  // namespace

// The process holds the lock of its record for as long as it lives.
reply<json> open_invitation(const context& c, bool anew) {
    if (sodium_init() < 0) return refusal("libsodium does not start");
    auto now = begin_change(c);
    if (!now) return std::unexpected(now.error());
    if (auto why = against_second_node(now->before.cluster); !why.empty()) return refusal("the cluster has " + why);
    auto path = run_dir(c) + "/invitation";
    runtime::unique_fd record(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    if (!record) return refusal(path + ": " + std::strerror(errno));
    if (::flock(record.get(), LOCK_EX | LOCK_NB) != 0) {
        auto former = json::parse(runtime::read_text(path).text, nullptr, false);
        auto pid = static_cast<pid_t>(number_of(former, "pid").value_or(0));
        if (pid <= 1) return refusal("somebody else is inviting at this moment: try again");
        if (!anew) return former;
        end_process(pid);
        if (::flock(record.get(), LOCK_EX | LOCK_NB) != 0)
            return refusal("the former invitation is still open: try again");
    }
    if (::ftruncate(record.get(), 0) != 0) return refusal(path + ": " + std::strerror(errno));
    auto listener = listen_for_joins(join_port_of(c.given));
    if (!listener) return refusal(listener.error().message);
    auto out = invitation_of(c, now->before.cluster, join_port_of(c.given));
    // The terminal may close before the child has left its session.
    auto on_hangup = ::signal(SIGHUP, SIG_IGN);
    auto pid = ::fork();
    if (pid != 0) ::signal(SIGHUP, on_hangup);
    if (pid < 0) return refusal(std::string("fork: ") + std::strerror(errno));
    if (pid == 0) serve_in_background(c, listener->get(), record.get(), *key_of_token(text_of(out, "token")));
    out["pid"] = pid;
    auto text = out.dump();
    if (::write(record.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size())) return out;
    auto why = path + ": " + std::strerror(errno);
    ::kill(pid, SIGKILL);
    return refusal(why);
}

exit_code cluster_invite(context& c) { return show_result(c, open_invitation(c, true)); }

}  // namespace mainstay::hactl
