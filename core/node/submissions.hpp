// What this node asks the leader to write down. Each is repeated until it shows in our own log; the
// serial makes sure that it counts once.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "cluster/log/commands.hpp"

namespace mainstay::node {

class submissions {
public:
    std::uint64_t add(cluster::command item);
    // Shows in the log: no need to ask any more for this one, nor for an older one, which can't count after it.
    // True when one of them was large.
    bool counted(std::uint64_t serial);
    void withdraw(std::uint64_t serial) { waiting_.erase(serial); }
    [[nodiscard]] bool empty() const { return waiting_.empty(); }
    [[nodiscard]] std::size_t size() const { return waiting_.size(); }
    // The oldest ones, as many as a message takes; of these, those after `beyond`.
    [[nodiscard]] std::vector<cluster::command> oldest(std::uint64_t beyond = 0) const;
    // Of a message with the oldest ones, where it is long on its way; 0 of all others. The oldest one is as large then,
    // and goes alone: what follows it can't count before it does.
    [[nodiscard]] std::uint64_t weight() const;

    MAINSTAY_FIELDS(waiting_, next_serial_)

private:
    struct submission {
        cluster::command item;
        std::uint64_t size = 0;  // in bytes
        MAINSTAY_FIELDS(item, size)
    };
    std::map<std::uint64_t, submission> waiting_;
    std::uint64_t next_serial_ = 1;
};

}  // namespace mainstay::node
