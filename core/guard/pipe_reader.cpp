#include "guard/pipe_reader.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>

#include "guard/beside.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

namespace {

constexpr int drain_rounds = 16;
constexpr std::size_t drain_bytes = 64U << 10U;  // all that a pipe holds

int events_of(int fd, int patience_ms) {
    pollfd one{fd, POLLIN, 0};
    return ::poll(&one, 1, patience_ms) > 0 ? one.revents : 0;
}

}  // namespace

struct pipe_reader::reading {
    unique_fd pipe;
    unique_fd done{::eventfd(0, EFD_CLOEXEC)};
    std::array<char, drain_bytes> text{};
    std::atomic<ssize_t> size = 0;
};

bool pipe_reader::read(int pipe, log_file& log, tail_buffer* tail) {
    collect(0, log, tail);
    int events = under_way_ ? 0 : events_of(pipe, 0);
    if (events == 0) return true;
    if ((events & POLLHUP) != 0) return drain(pipe, log, tail);
    auto next = std::make_shared<reading>();
    next->pipe.reset(::fcntl(pipe, F_DUPFD_CLOEXEC, 0));
    auto work = [next] {
        next->size = ::read(next->pipe.get(), next->text.data(), next->text.size());
        ::eventfd_write(next->done.get(), 1);
    };
    // Without a thread it is read all the same: a service stands still when its pipe is full.
    if (!next->pipe || !next->done || !run_beside(work)) return drain(pipe, log, tail);
    under_way_ = std::move(next);
    return true;
}

void pipe_reader::finish(log_file& log, tail_buffer* tail) {
    constexpr int patience_ms = 100;
    collect(patience_ms, log, tail);
}

int pipe_reader::awaited(int pipe) const { return under_way_ ? under_way_->done.get() : pipe; }

void pipe_reader::collect(int patience_ms, log_file& log, tail_buffer* tail) {
    if (!under_way_ || events_of(under_way_->done.get(), patience_ms) == 0) return;
    auto came = std::move(under_way_);
    if (came->size <= 0) return;
    std::string_view text(came->text.data(), static_cast<std::size_t>(came->size));
    log.write(text);
    if (tail != nullptr) tail->append(text);
}

bool drain(int fd, log_file& log, tail_buffer* tail) {
    static_assert(drain_bytes <= 128U << 10U, "lives on the stack");
    char buffer[drain_bytes];
    for (int round = 0; round < drain_rounds; ++round) {
        auto got = ::read(fd, buffer, sizeof buffer);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return errno == EAGAIN || errno == EWOULDBLOCK;
        if (got == 0) return false;
        std::string_view text(buffer, static_cast<std::size_t>(got));
        log.write(text);
        if (tail != nullptr) tail->append(text);
    }
    return true;
}

}  // namespace mainstay::guard
