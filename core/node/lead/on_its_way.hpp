// The entries in a leader's log that are not applied yet. Each entry is looked at only once, because there may be
// hundreds and a leader asks in every turn. This is derived from the log, so it is not saved.
#pragma once

#include "consensus/raft.hpp"

namespace mainstay::node {

class on_its_way {
public:
    void look(const consensus::raft& log, log_index applied);
    // 0 = none.
    [[nodiscard]] log_index newest_package_entry() const { return package_; }
    // The newest entry that the next decision may depend on.
    [[nodiscard]] log_index newest_that_matters() const { return matters_; }

private:
    mainstay::term term_;
    log_index looked_;
    log_index package_;
    log_index matters_;
};

}  // namespace mainstay::node
