// `cp` over a script first empties it, and then fills it. Linux refuses to start it meanwhile, and a shell would run a
// part of it. That must not fail a halt or a fence.
#pragma once

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <string>
#include <thread>

namespace mainstay::machine {

// True if a process has the file open for writing. False also if we can't tell.
[[nodiscard]] inline bool is_being_written(const std::string& path) {
    struct stat info{};
    if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return false;
    const int fd = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
    if (fd < 0) return false;
    // The kernel refuses a read lease then. File servers also refuse it for other reasons.
    struct statfs system{};
    const bool is_remote = ::fstatfs(fd, &system) != 0 || system.f_type == NFS_SUPER_MAGIC ||
                           system.f_type == CIFS_SUPER_MAGIC || system.f_type == SMB2_SUPER_MAGIC;
    // A writer that comes while we have the lease causes a signal. SIGURG ends no process.
    const bool is_busy =
        !is_remote && ::fcntl(fd, F_SETSIG, SIGURG) == 0 && ::fcntl(fd, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
    ::fcntl(fd, F_SETLEASE, F_UNLCK);  // another thread may have forked, so the close would not end the lease
    ::close(fd);
    return is_busy;
}

inline constexpr std::chrono::seconds writer_patience{10};

inline void await_writer_of(const std::string& program, std::chrono::steady_clock::duration limit = writer_patience) {
    const auto end = std::chrono::steady_clock::now() + limit;
    while (program.starts_with('/') && is_being_written(program) && std::chrono::steady_clock::now() < end)
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
}

// Calls `exec`, and again while Linux refuses because of a writer that came later or could not be seen. It returns only
// after a failure, with errno set. It is safe between fork and exec.
inline void exec_when_written(const auto& exec, std::chrono::steady_clock::duration limit = writer_patience) {
    const auto end = std::chrono::steady_clock::now() + limit;
    for (exec(); errno == ETXTBSY && std::chrono::steady_clock::now() < end; exec())
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
}

}  // namespace mainstay::machine
