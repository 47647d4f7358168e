// The writes of this node to its disk, and the work that waits for them. Writes become durable in the order in which
// they are made.
#pragma once

#include <algorithm>
#include <deque>
#include <variant>

#include "consensus/raft.hpp"
#include "node/packages/record.hpp"

namespace mainstay::node {

// A follow-up is a value and never a function, because the whole node may be saved and read back while it waits. It
// names its generation: one that comes too late does nothing.
struct take_membership {
    static constexpr const char* name_ = "take_membership";
    boot_id boot;
    MAINSTAY_FIELDS(boot)
};
struct begin_package {
    static constexpr const char* name_ = "begin_package";
    std::string package;
    mainstay::generation generation;
    MAINSTAY_FIELDS(package, generation)
};
struct go_on_with_package {
    static constexpr const char* name_ = "go_on_with_package";
    std::string package;
    mainstay::generation generation;
    MAINSTAY_FIELDS(package, generation)
};
struct report_package_over {
    static constexpr const char* name_ = "report_package_over";
    cluster::package_report report;
    MAINSTAY_FIELDS(report)
};
struct answer_script {
    static constexpr const char* name_ = "answer_script";
    std::uint64_t admin = 0;
    script_call asked;
    MAINSTAY_FIELDS(admin, asked)
};
using follow_up = std::variant<take_membership, begin_package, go_on_with_package, report_package_over, answer_script>;

class journal {
public:
    // The record as it is to be on disk. Whoever changes it calls write_record().
    [[nodiscard]] local_record& record() { return record_; }
    [[nodiscard]] const local_record& record() const { return record_; }
    // The record holds all packages, and hundreds may change in one turn. So it is written once, by the next flush().
    void write_record() { record_due_ = std::max(record_due_, due::before_log); }
    // The record names parts, and only the log has their settings. So the log's commit mark is written first.
    void write_record_after_log() { record_due_ = due::after_log; }
    // `boot`: a leader has given this store another counter of lives.
    void write_record_now(effects& out, std::optional<boot_id> boot = {});
    // Writes the record if it is due, and what consensus wants written. True if consensus had anything.
    bool flush(consensus::raft& log, effects& out);
    // `what` waits for all writes that were asked for so far.
    void then(follow_up what);

    // The first `count` writes are durable. Returns what has waited for them.
    [[nodiscard]] std::vector<follow_up> stored(std::uint64_t count, consensus::raft& log, time_point at);
    [[nodiscard]] bool is_idle() const { return open_.empty() && record_due_ == due::no; }

    MAINSTAY_FIELDS(record_, made_, open_, log_writes_done_, waiting_)

private:
    enum class due { no, before_log, after_log };

    void write(store what, effects& out);

    local_record record_;
    std::uint64_t made_ = 0;
    std::deque<bool> open_;  // the writes that are not durable yet; true = one of the log
    std::uint64_t log_writes_done_ = 0;
    std::deque<std::pair<std::uint64_t, follow_up>> waiting_;
    // Each turn ends with a flush(), so these two are never saved.
    due record_due_ = due::no;
    std::vector<follow_up> after_record_;
};

}  // namespace mainstay::node
