#include "node/journal.hpp"

#include "base/assert.hpp"

namespace mainstay::node {

void journal::write(store what, effects& out) {
    open_.push_back(what.log.has_value());
    ++made_;
    out.add(std::move(what));
}

void journal::write_record(effects& out, std::optional<boot_id> boot) { write({{}, stored_form(record_), boot}, out); }

bool journal::write_log(consensus::raft& log, effects& out) {
    auto writes = log.take_writes();
    for (auto& item : writes) write({std::move(item), {}, {}}, out);
    return !writes.empty();
}

void journal::write_record_after_log(consensus::raft& log, effects& out) {
    log.keep_commit();
    write_log(log, out);
    write_record(out);
}

std::vector<follow_up> journal::stored(std::uint64_t count, consensus::raft& log, time_point at) {
    MAINSTAY_ASSERT(count <= made_);
    for (; made_ - open_.size() < count; open_.pop_front()) log_writes_done_ += open_.front() ? 1 : 0;
    log.stored(log_writes_done_, at);
    std::vector<follow_up> due;
    for (; !waiting_.empty() && waiting_.front().first <= count; waiting_.pop_front())
        due.push_back(std::move(waiting_.front().second));
    return due;
}

}  // namespace mainstay::node
