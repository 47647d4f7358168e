// Runs slow work in a separate thread, one piece after the other. The loop's thread must not wait, because other nodes
// take its silence for the death of this node.
#pragma once

#include <functional>
#include <memory>

namespace boost::asio {
class io_context;
}

namespace mainstay::runtime {

class beside {
public:
    explicit beside(boost::asio::io_context& loop);
    ~beside();
    beside(const beside&) = delete;
    beside& operator=(const beside&) = delete;

    // `work` must own copies of all data that it uses. `then` is called on the loop, unless this object is gone by
    // then. Returns false if too much work is waiting already.
    bool run(std::function<void()> work, std::function<void()> then);

private:
    struct shared;
    std::shared_ptr<shared> shared_;
};

}  // namespace mainstay::runtime
