// The datagrams that wait for the loop. The loop takes all of them at once, and the node looks at its packages only
// after the last one. With a look for each, beats waited for longer than member_timeout while hundreds of packages
// started.
#pragma once

#include <algorithm>
#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

#include "node/io.hpp"

namespace mainstay::runtime {

class datagram_inbox {
public:
    // For the heartbeat thread. Returns true if the inbox was empty, so that the loop has to be told.
    [[nodiscard]] bool put(std::vector<node::datagram> list) {
        const std::scoped_lock lock(mutex_);
        const bool was_empty = waiting_.empty();
        std::ranges::move(list, std::back_inserter(waiting_));
        return was_empty;
    }

    // For the loop, which has to feed them all.
    [[nodiscard]] std::vector<node::datagram> take() {
        std::unique_lock lock(mutex_);
        auto list = std::exchange(waiting_, {});
        lock.unlock();
        for (auto& item : list) item.more_follow = &item != &list.back();
        return list;
    }

private:
    std::mutex mutex_;
    std::vector<node::datagram> waiting_;
};

}  // namespace mainstay::runtime
