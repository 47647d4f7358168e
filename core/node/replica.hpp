// This node's copy of the log, the state that its committed entries add up to, and the history for people.
#pragma once

#include <deque>
#include <optional>

#include "cluster/apply.hpp"
#include "node/history.hpp"
#include "node/lead/on_its_way.hpp"
#include "node/turn.hpp"

namespace mainstay::node {

// An entry has been applied.
struct applied_entry {
    consensus::entry entry;
    std::optional<cluster::command> command;  // what it carries, if it is a command
    cluster::applied outcome;
    std::optional<happened> record;  // none for a duplicate
};

class replica {
public:
    replica() : raft_({}, {}, {}, 1, {}) {}
    explicit replica(std::uint64_t snapshot_every) : replica() {
        snapshot_every_ = std::max<std::uint64_t>(snapshot_every, 1);
    }

    [[nodiscard]] consensus::raft& raft() { return raft_; }
    [[nodiscard]] const consensus::raft& raft() const { return raft_; }
    [[nodiscard]] const cluster::state& state() const { return state_; }
    [[nodiscard]] const std::deque<happened>& history() const { return history_.all(); }
    // This node has met an entry or a snapshot of a newer version, which it can't read (D2).
    [[nodiscard]] bool stopped_applying() const { return stopped_applying_; }
    // R5: the lineage of a history that others go on with, and that ours does not contain. 0 = none was heard.
    [[nodiscard]] std::uint64_t foreign_lineage() const { return foreign_lineage_; }
    [[nodiscard]] time_point foreign_since() const { return foreign_since_; }
    // When a confirmed power-off of each node was applied here.
    [[nodiscard]] const std::map<node_id, time_point>& fence_confirmed() const { return fence_confirmed_; }
    // When this node last led with a quorum.
    [[nodiscard]] time_point led_until() const { return led_until_; }
    void note_leading(time_point at) { led_until_ = at; }
    // All entries that the next decision may depend on are applied.
    [[nodiscard]] bool knows_enough() const;
    [[nodiscard]] log_index newest_package_entry() const;

    // True if a snapshot has replaced the state.
    bool load_snapshot(turn& now);
    // Applies the next committed entry. `replay`: the daemon reads its own log at its start.
    [[nodiscard]] std::optional<applied_entry> apply_next(turn& now, bool replay);
    // After reading the byte form. False if the state makes no sense.
    [[nodiscard]] bool complete(const cluster::state* former);
    void judge_snapshot(turn& now);
    // A datagram has come with this lineage.
    void note_lineage(turn& now, std::uint64_t heard);

    MAINSTAY_FIELDS(raft_, state_, stopped_applying_, snapshot_every_, since_snapshot_, history_, foreign_lineage_,
                    foreign_since_, fence_confirmed_, led_until_)

private:
    [[nodiscard]] happened record_of(const applied_entry& done) const;
    void note_proofs(const applied_entry& done, bool replay, time_point at);
    void take_snapshot();
    bool is_too_old(turn& now);

    consensus::raft raft_;
    cluster::state state_;
    bool stopped_applying_ = false;
    std::uint64_t snapshot_every_ = 2'000;  // entries
    std::uint64_t since_snapshot_ = 0;      // bytes
    kept_history history_;
    std::uint64_t foreign_lineage_ = 0;
    time_point foreign_since_ = time_point::min();
    std::map<node_id, time_point> fence_confirmed_;
    time_point led_until_ = time_point::min();
    mutable on_its_way coming_;  // derived from the log
};

}  // namespace mainstay::node
