// The past that a snapshot and the log after it still hold.
#include "node/snapshots.hpp"

#include "base/mutation.hpp"
#include "cluster/apply.hpp"
#include "cluster/configuration.hpp"

namespace mainstay::node {

namespace {

// Founding entries have no time of their own.
std::optional<wall_time> time_of(const consensus::entry& entry) {
    if (const auto* boot = std::get_if<consensus::boot_entry>(&entry.body)) return boot->when;
    if (const auto* set = std::get_if<consensus::voter_set>(&entry.body))
        return set->when == wall_time{} ? std::nullopt : std::optional(set->when);
    const auto* data = std::get_if<consensus::payload>(&entry.body);
    auto item = data != nullptr ? decode<cluster::command>(data->data) : std::nullopt;
    if (!item || item->when == wall_time{}) return std::nullopt;
    return item->when;
}

}  // namespace

// The clocks of two leaders may differ. The replay stops at the first entry after `when`, whatever follows.
std::expected<cluster::state, wall_time> state_at(const consensus::entry_log& log, log_index applied, wall_time when) {
    cluster::state now;
    const auto& taken = log.snapshot();
    if (taken.index.value > 0) {
        auto body = decode<snapshot_body>(taken.data);
        bool whole = body && cluster::complete(body->state, nullptr);
        auto oldest = body && !body->history.empty() ? body->history.back().when : wall_time{};
        if (!whole || when < oldest) return std::unexpected(oldest);
        now = std::move(body->state);
    }
    while (now.applied < applied) {
        log_index next{now.applied.value + 1};
        const auto& entry = log.at(next);
        auto said = time_of(entry);
        if (said && when < *said) {
            if (!now.formed()) return std::unexpected(*said);
            break;
        }
        cluster::apply(now, next, entry);
    }
    return now;
}

}  // namespace mainstay::node
