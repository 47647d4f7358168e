// The commands that this node asks the leader to write down. Each is repeated until it shows in our own log. Its serial
// makes sure that it counts once.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "cluster/log/commands.hpp"

namespace mainstay::node {

class submissions {
public:
    std::uint64_t add(cluster::command item);
    // This serial shows in the log. So that command is not repeated any more, nor are older ones, which can't count
    // after it. True if one of them was large.
    bool counted(std::uint64_t serial);
    // Stops repeating it; a copy may still be on its way. Returns false if it does not wait any more.
    bool withdraw(std::uint64_t serial) { return waiting_.erase(serial) > 0; }
    [[nodiscard]] bool has_given(std::uint64_t serial) const { return serial < next_serial_; }
    [[nodiscard]] bool sets_resource(const std::string& name) const;
    [[nodiscard]] bool empty() const { return waiting_.empty(); }
    [[nodiscard]] std::size_t size() const { return waiting_.size(); }
    // The oldest commands that fit into one message, without those up to serial `beyond`.
    [[nodiscard]] std::vector<cluster::command> oldest(std::uint64_t beyond = 0) const;
    // The size of the oldest command if it is large, and so takes long to send; else 0. A large command goes alone,
    // because later ones can't count before it does.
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
