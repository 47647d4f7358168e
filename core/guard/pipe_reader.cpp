#include "guard/pipe_reader.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstddef>

#include "guard/beside.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

namespace {

constexpr std::size_t child_stack_bytes = 32U << 10U;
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
    std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now();

    void read() { size = ::read(pipe.get(), text.data(), text.size()); }
    void read_in_a_child();
};

// Not even SIGKILL ends the wait for a pipe's lock, and a process can't end before its last thread. So a child reads
// into our memory, and this thread only waits for it. The child keeps nothing else open: it may outlive the guard.
void pipe_reader::reading::read_in_a_child() {
    auto body = [](void* given) {
        auto* self = static_cast<reading*>(given);
        ::syscall(SYS_close_range, 0, self->pipe.get() - 1, 0);
        ::syscall(SYS_close_range, self->pipe.get() + 1, ~0U, 0);
        self->read();
        return 0;
    };
    alignas(std::max_align_t) std::array<char, child_stack_bytes> stack;
    auto child = ::clone(body, stack.data() + stack.size(), CLONE_VM | CLONE_VFORK, this);
    if (child < 0) return read();
    ::waitpid(child, nullptr, __WCLONE);
}

bool pipe_reader::read(int pipe, log_file& log, tail_buffer* tail) {
    collect(0, log, tail);
    int events = under_way_ ? 0 : events_of(pipe, 0);
    if (events == 0) return true;
    if ((events & POLLHUP) != 0) return drain(pipe, log, tail);
    auto next = std::make_shared<reading>();
    next->pipe.reset(::fcntl(pipe, F_DUPFD_CLOEXEC, 1));
    auto work = [next] {
        next->read_in_a_child();
        ::eventfd_write(next->done.get(), 1);
    };
    // Without a thread it is read all the same: a service stands still when its pipe is full.
    if (!next->pipe || !next->done || !run_beside(work)) return drain(pipe, log, tail);
    under_way_ = std::move(next);
    return true;
}

void pipe_reader::finish(log_file& log, tail_buffer* tail) {
    using namespace std::chrono_literals;
    if (!under_way_) return;
    const auto left = under_way_->begun + 200ms - std::chrono::steady_clock::now();
    collect(left > 0ms ? static_cast<int>(left / 1ms) : 0, log, tail);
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

unique_fd hold_in_a_child(std::vector<int> descriptors) {
    std::array<int, 2> ends{};
    if (descriptors.empty() || ::pipe2(ends.data(), O_CLOEXEC) != 0) return {};
    const unique_fd theirs(ends[0]);
    unique_fd ours(ends[1]);
    descriptors.push_back(theirs.get());
    std::sort(descriptors.begin(), descriptors.end());
    if (::fork() != 0) return ours;
    int from = 0;
    for (int kept : descriptors) {
        if (from < kept) ::syscall(SYS_close_range, from, kept - 1, 0);
        from = kept + 1;
    }
    ::syscall(SYS_close_range, from, ~0U, 0);
    (void)events_of(theirs.get(), -1);
    ::_exit(0);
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
