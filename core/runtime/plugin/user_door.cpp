#include "runtime/plugin/user_door.hpp"

#include <linux/capability.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <list>
#include <string>
#include <vector>

namespace mainstay::plugin {

namespace {

struct note_message {
    explicit note_message(std::uint32_t& uid) : part{&uid, sizeof uid} {
        header.msg_iov = &part;
        header.msg_iovlen = 1;
        header.msg_control = control.data();
        header.msg_controllen = control.size();
    }
    iovec part;
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr header{};
};

// One direction of a connection.
struct byte_flow {
    std::string waiting;
    bool source_ended = false;

    void move(int from, int to) {
        if (waiting.empty() && !source_ended) {
            std::array<char, 65536> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init): recv fills it
            auto size = ::recv(from, buffer.data(), buffer.size(), MSG_DONTWAIT);
            if (size > 0) waiting.assign(buffer.data(), static_cast<std::size_t>(size));
            source_ended = size == 0 || (size < 0 && errno != EAGAIN);
            if (source_ended) ::shutdown(to, SHUT_WR);
        }
        if (waiting.empty()) return;
        auto size = ::send(to, waiting.data(), waiting.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (size > 0) waiting.erase(0, static_cast<std::size_t>(size));
        if (size >= 0 || errno == EAGAIN) return;
        source_ended = true;
        waiting.clear();
    }
};

struct door_connection {
    guard::unique_fd user;
    guard::unique_fd daemon;
    byte_flow asked{};
    byte_flow answered{};
};

pollfd awaited(int socket, const byte_flow& from_it, const byte_flow& to_it) {
    bool reads = from_it.waiting.empty() && !from_it.source_ended;
    return {socket, static_cast<short>((reads ? POLLIN : 0) | (to_it.waiting.empty() ? 0 : POLLOUT)), 0};
}

// Returns false when the connection is over. A user who does not read can't keep one that the daemon has closed.
bool pass_on(door_connection& item, const pollfd& user, const pollfd& daemon) {
    if (user.revents == 0 && daemon.revents == 0) return true;
    item.asked.move(item.user.get(), item.daemon.get());
    item.answered.move(item.daemon.get(), item.user.get());
    bool stuck = (daemon.revents & POLLHUP) != 0 && !item.answered.waiting.empty();
    return !item.answered.source_ended && !stuck && (user.revents & POLLHUP) == 0;
}

bool let_in(int listener, int daemon, std::list<door_connection>& all) {
    guard::unique_fd user(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
    ucred peer{};
    socklen_t size = sizeof peer;
    std::array<int, 2> pair{};
    if (!user || ::getsockopt(user.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 ||
        ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0)
        return false;
    all.push_back({std::move(user), guard::unique_fd(pair[0])});
    return send_note(daemon, {peer.uid, guard::unique_fd(pair[1])});
}

// It stays root, so that no other user can signal or trace it.
bool give_up_capabilities() {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, 2> none{};
    return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::syscall(SYS_capset, &header, none.data()) == 0;
}

// A signal ends the wait for a socket that lingers. So one user holds the others up only for a moment.
void interrupt_waits(bool on) {
    const timeval period{0, on ? 20'000 : 0};
    const itimerval timer{period, period};
    ::setitimer(ITIMER_REAL, &timer, nullptr);
}

}  // namespace

bool send_note(int socket, const door_note& note) {
    auto uid = note.uid;
    note_message out(uid);
    const int attached = note.attached.get();
    auto* entry = CMSG_FIRSTHDR(&out.header);
    entry->cmsg_level = SOL_SOCKET;
    entry->cmsg_type = SCM_RIGHTS;
    entry->cmsg_len = CMSG_LEN(sizeof attached);
    std::memcpy(CMSG_DATA(entry), &attached, sizeof attached);
    if (!note.attached) out.header.msg_controllen = 0;
    return ::sendmsg(socket, &out.header, MSG_NOSIGNAL | MSG_DONTWAIT) == sizeof uid;
}

std::optional<door_note> receive_note(int socket) {
    door_note note;
    note_message in(note.uid);
    if (::recvmsg(socket, &in.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) != sizeof note.uid) return std::nullopt;
    if (auto* entry = CMSG_FIRSTHDR(&in.header); entry != nullptr && entry->cmsg_type == SCM_RIGHTS) {
        int attached = -1;
        std::memcpy(&attached, CMSG_DATA(entry), sizeof attached);
        note.attached.reset(attached);
    }
    return note;
}

int keep_user_door(int socket) {
    if (!give_up_capabilities()) return 1;
    std::signal(SIGALRM, [](int) {});
    guard::unique_fd listener;
    std::list<door_connection> all;
    bool is_ready = false;  // the daemon, for one more user
    while (socket >= 0 || !all.empty()) {
        std::vector<pollfd> fds{{socket, POLLIN, 0}, {is_ready ? listener.get() : -1, POLLIN, 0}};
        for (const auto& item : all)
            fds.insert(fds.end(), {awaited(item.user.get(), item.asked, item.answered),
                                   awaited(item.daemon.get(), item.answered, item.asked)});
        interrupt_waits(false);
        if (::poll(fds.data(), fds.size(), -1) < 0) continue;
        interrupt_waits(true);
        std::size_t at = 2;
        for (auto item = all.begin(); item != all.end(); at += 2)
            item = pass_on(*item, fds[at], fds[at + 1]) ? std::next(item) : all.erase(item);
        if (fds[1].revents != 0 && let_in(listener.get(), socket, all)) is_ready = false;
        if (fds[0].revents == 0) continue;
        auto note = receive_note(socket);
        is_ready = note && !note->attached;
        if (note && note->attached) listener = std::move(note->attached);
        if (!note) socket = -1;  // the last answers are still passed on
    }
    return 0;
}

}  // namespace mainstay::plugin
