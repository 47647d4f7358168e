// Which records the history for people keeps. It has a limited size, so no flood may push out what matters.
#pragma once

#include <deque>
#include <vector>

#include "node/io.hpp"

namespace mainstay::node {

class kept_history {
public:
    [[nodiscard]] const std::deque<happened>& all() const { return records_; }

    // `posted`: a service or a plugin has caused the record. A flood of such records pushes out only older posted
    // records.
    void add(const happened& record, bool posted);
    void replace(const std::vector<happened>& records);

    // A restarted daemon has only the history of its snapshot, and what came after it. So a snapshot keeps the newest
    // entries, and before them the newest traces of people and of holders of the key. That is the same on all nodes.
    [[nodiscard]] std::vector<happened> for_snapshot(log_index applied) const;

    MAINSTAY_FIELDS(records_, posted_)

private:
    [[nodiscard]] std::vector<happened> traces_and_all_from(log_index first) const;

    std::deque<happened> records_;
    std::deque<log_index> posted_;
};

}  // namespace mainstay::node
