#include "line.hpp"

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "common/text.hpp"

namespace mainstay::heartbeat_serial {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds hangs_after{500};

bool has_failed(ssize_t result) { return result < 0 && errno != EAGAIN && errno != EINTR; }

// The heartbeat thread does not pass its priority on by itself.
void give_own_priority(std::thread& thread) {
    sched_param own{};
    if (::sched_getparam(0, &own) == 0 && own.sched_priority > 0)
        (void)::pthread_setschedparam(thread.native_handle(), SCHED_RR, &own);
}

}  // namespace

// Carries bytes between the port and the socket, until the port fails or the socket is closed.
class line::carrier {
public:
    // `problem` is that of the last try. It stands until the port is open.
    carrier(std::string device, std::string problem) : device_(std::move(device)), problem_(std::move(problem)) {}

    void run(const kit::line_settings& settings, kit::unique_fd socket) {
        std::string why;
        auto port = kit::open_serial(device_, settings, why);
        if (port) {
            tell(stage::open, {});
            why = carry(port.get(), socket.get());
            tell(stage::closing, why);
            socket.reset();
            port.reset();
        }
        tell(stage::over, std::move(why));
    }

    void give_up(int code) { tell(stage::over, device_ + ": can't be opened: " + kit::error_text(code)); }

    [[nodiscard]] bool fails_within(std::chrono::milliseconds patience) {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, patience, [this] { return stage_ != stage::opening; });
        return stage_ > stage::open;
    }

    [[nodiscard]] bool ends_within(std::chrono::milliseconds patience) {
        std::unique_lock lock(mutex_);
        return changed_.wait_for(lock, patience, [this] { return stage_ == stage::over; });
    }

    [[nodiscard]] std::string problem() {
        const std::lock_guard lock(mutex_);
        bool hangs = stage_ != stage::over && busy_since_.load() < clock::now() - hangs_after;
        return hangs ? device_ + ": its driver does not answer. Look for another program that has it open" : problem_;
    }

private:
    enum class stage { opening, open, closing, over };

    void tell(stage reached, std::string problem) {
        const std::lock_guard lock(mutex_);
        stage_ = reached;
        problem_ = std::move(problem);
        changed_.notify_all();
    }

    std::string carry(int port, int socket) {
        std::array<char, 4096> buffer{};
        for (std::string unsent;;) {
            std::array<pollfd, 2> ready{{{port, static_cast<short>(unsent.empty() ? POLLIN : POLLIN | POLLOUT), 0},
                                         {socket, static_cast<short>(unsent.empty() ? POLLIN : 0), 0}}};
            busy_since_ = clock::time_point::max();
            (void)::poll(ready.data(), ready.size(), -1);
            busy_since_ = clock::now();
            if ((ready[1].revents & POLLHUP) != 0) return device_ + ": not open";
            auto got = ::read(port, buffer.data(), buffer.size());
            if (got == 0) return device_ + ": hung up";
            if (has_failed(got)) return device_ + ": can't be read: " + kit::error_text(errno);
            // What does not fit is lost, as in a port that nobody reads.
            if (got > 0) (void)::send(socket, buffer.data(), static_cast<std::size_t>(got), MSG_NOSIGNAL);
            if (auto size = unsent.empty() ? ::read(socket, buffer.data(), buffer.size()) : 0; size > 0)
                unsent.assign(buffer.data(), static_cast<std::size_t>(size));
            auto put = unsent.empty() ? 0 : ::write(port, unsent.data(), unsent.size());
            if (has_failed(put)) return device_ + ": can't be written: " + kit::error_text(errno);
            if (put > 0) unsent.erase(0, static_cast<std::size_t>(put));
            // This thread has a high priority, and a port may always claim to be ready.
            if (put <= 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
    }

    const std::string device_;
    std::atomic<clock::time_point> busy_since_ = clock::now();
    std::mutex mutex_;
    std::condition_variable changed_;
    stage stage_ = stage::opening;
    std::string problem_;
};

bool line::open(const std::string& device, const kit::line_settings& settings, std::chrono::milliseconds patience) {
    close();
    // A port that hangs costs one thread, and not one for each try.
    if (carrier_ && !carrier_->ends_within(patience)) return false;
    carrier_ = std::make_shared<carrier>(device, problem());
    try {
        std::array<int, 2> ends{};
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
            throw std::system_error(errno, std::generic_category());
        socket_ = kit::unique_fd(ends[0]);
        // Old beats must not pile up while the port hangs.
        constexpr int smallest = 1;
        (void)::setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &smallest, sizeof smallest);
        std::thread thread(&carrier::run, carrier_, settings, kit::unique_fd(ends[1]));
        give_own_priority(thread);
        thread.detach();
    } catch (const std::system_error& wrong) {
        carrier_->give_up(wrong.code().value());
    }
    if (carrier_->fails_within(patience)) close();
    return static_cast<bool>(socket_);
}

std::string line::problem() const { return carrier_ ? carrier_->problem() : std::string(); }

}  // namespace mainstay::heartbeat_serial
