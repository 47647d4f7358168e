#include "node/journal.hpp"

#include "base/assert.hpp"

namespace mainstay::node {

void journal::write(store what, effects& out) {
    open_.push_back(what.log.has_value());
    ++made_;
    out.add(std::move(what));
}

void journal::write_record_now(effects& out, std::optional<boot_id> boot) {
    write({{}, stored_form(record_), boot}, out);
    record_due_ = due::no;
    for (auto& item : std::exchange(after_record_, {})) then(std::move(item));
}

bool journal::flush(consensus::raft& log, effects& out) {
    if (record_due_ == due::before_log) write_record_now(out);
    if (record_due_ == due::after_log) log.keep_commit();
    auto writes = log.take_writes();
    for (auto& item : writes) write({std::move(item), {}, {}}, out);
    if (record_due_ == due::after_log) write_record_now(out);
    return !writes.empty();
}

void journal::then(follow_up what) {
    if (record_due_ == due::no)
        waiting_.emplace_back(made_, std::move(what));
    else
        after_record_.push_back(std::move(what));
}

std::vector<follow_up> journal::stored(std::uint64_t count, consensus::raft& log, time_point at) {
    MAINSTAY_ASSERT(count <= made_);
    for (; made_ - open_.size() < count; open_.pop_front()) log_writes_done_ += open_.front() ? 1 : 0;
    log.stored(log_writes_done_, at);
    std::vector<follow_up> ready;
    for (; !waiting_.empty() && waiting_.front().first <= count; waiting_.pop_front())
        ready.push_back(std::move(waiting_.front().second));
    return ready;
}

}  // namespace mainstay::node
