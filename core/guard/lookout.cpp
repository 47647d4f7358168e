#include "guard/lookout.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "guard/beside.hpp"
#include "guard/launch.hpp"
#include "guard/times.hpp"
#include "guard/unique_fd.hpp"

namespace mainstay::guard {

// The loop and the thread share no mutex: a thread that waits for a processor would hold the loop up with it.
struct lookout::worker {
    explicit worker(process_table given) : table(std::move(given)) {}

    void run() {
        // Busy loops get in the way less. Real-time priority would stop the services on this processor.
        (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), PRIO_MIN);
        for (eventfd_t count = 0; !dismissed;) {
            if (::eventfd_read(asked.get(), &count) != 0 || dismissed) continue;
            auto all = table.look();
            result.all = all ? std::make_shared<const std::vector<process_info>>(std::move(*all)) : nullptr;
            has_result = true;
            ::eventfd_write(answered.get(), 1);
        }
    }

    process_table table;
    unique_fd asked{::eventfd(0, EFD_CLOEXEC)};
    unique_fd answered{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    sight result;  // the loop may take it while `has_result` is set
    std::atomic<bool> has_result = false;
    std::atomic<bool> dismissed = false;
};

lookout::lookout(process_table table, std::chrono::milliseconds patience)
    : worker_(std::make_shared<worker>(std::move(table))), patience_(patience), patience_left_(patience) {}

lookout::~lookout() {
    worker_->dismissed = true;
    ::eventfd_write(worker_->asked.get(), 1);
}

void lookout::take_over() { worker_->table.take_over(); }

bool lookout::start() {
    return worker_->asked && worker_->answered && run_beside([shared = worker_] { shared->run(); });
}

int lookout::fd() const { return worker_->answered.get(); }

bool lookout::take_result(std::chrono::milliseconds wait) {
    pollfd answer{fd(), POLLIN, 0};
    (void)::poll(&answer, 1, static_cast<int>(wait.count()));
    if (eventfd_t count = 0; ::eventfd_read(fd(), &count) != 0 || !worker_->has_result.exchange(false)) return false;
    seen_ = std::exchange(worker_->result, {});
    under_way_ = false;
    return true;
}

void lookout::begin_turn() {
    advance();
    seen_.reset();
    patience_left_ = patience_;
    late_ = under_way_ && take_result({});
    if (!late_) return;
    was_late_ = true;
    took_us_ = boot_time_us() - begun_us_;
    // The thread has a high priority, and a machine may have only one processor. Its services need time too.
    rest_until_us_ = boot_time_us() + std::min(took_us_ / 2, second_us);
}

lookout::sight lookout::look(moment since) {
    if (seen_ && begun_ >= (late_ ? since : now_)) return *seen_;
    if (late_ || under_way_ || (rests_ && boot_time_us() < rest_until_us_)) return {.is_awaited = true};
    seen_.reset();
    begun_ = now_;
    begun_us_ = boot_time_us();
    under_way_ = true;
    ::eventfd_write(worker_->asked.get(), 1);
    const bool came = take_result(patience_left_);
    patience_left_ -= std::min(std::chrono::milliseconds((boot_time_us() - begun_us_) / 1000 + 1), patience_left_);
    if (came) was_late_ = false;
    return came ? *seen_ : sight{.is_awaited = true};
}

}  // namespace mainstay::guard
