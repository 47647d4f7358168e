#include "node/history.hpp"

#include <algorithm>
#include <array>

namespace mainstay::node {

namespace {

constexpr std::size_t history_max = 4000;
constexpr std::size_t posted_max = history_max / 4;
constexpr std::uint64_t snapshot_history = 300;

// Each kind of trace has places of its own. So neither a flapping link nor the commands of a user can push it out.
enum class trace_kind : std::uint8_t { command, trust, validation, fence, none };
constexpr std::array<std::size_t, 4> places_of_traces{200, 100, 100, 50};
// A full history lets go of so many at once, except for the traces among them.
constexpr std::size_t oldest_records = 500;

trace_kind trace_in(const happened& item) {
    const auto& name = item.event;
    for (const char* each :
         {"key_change_begun", "key_changed", "key_offered", "key_given", "configuration_applied", "certified_down"})
        if (name == each) return trace_kind::trust;
    if (name == "scripts_validated") return trace_kind::validation;
    for (const char* each : {"node_fenced", "self_reset", "lived_on", "active_twice"})
        if (name == each) return trace_kind::fence;
    // Any user with a role can be refused again and again, and a monitor may set its resource every second.
    const bool is_frequent = name == "access_refused" || name == "resource_set";
    return item.actor.contains('@') && !is_frequent ? trace_kind::command : trace_kind::none;
}

}  // namespace

void kept_history::add(const happened& record, bool posted) {
    records_.push_back(record);
    // A trace never counts as posted. Otherwise it could take the place of an older trace, and vanish in the next
    // flood.
    if (posted && trace_in(record) == trace_kind::none) posted_.push_back(record.index);
    if (posted_.size() > posted_max) {
        records_.erase(std::lower_bound(records_.begin(), records_.end(), posted_.front(),
                                        [](const auto& item, log_index index) { return item.index < index; }));
        posted_.pop_front();
    }
    if (records_.size() <= history_max) return;
    const auto first = records_[oldest_records].index;
    auto kept = traces_and_all_from(first);
    records_.assign(std::make_move_iterator(kept.begin()), std::make_move_iterator(kept.end()));
    while (!posted_.empty() && posted_.front() < first) posted_.pop_front();
}

void kept_history::replace(const std::vector<happened>& records) {
    records_.assign(records.begin(), records.end());
    posted_.clear();
}

std::vector<happened> kept_history::for_snapshot(log_index applied) const {
    return traces_and_all_from(log_index{applied.value - std::min(applied.value, snapshot_history) + 1});
}

std::vector<happened> kept_history::traces_and_all_from(log_index first) const {
    std::vector<happened> kept;
    auto places = places_of_traces;
    for (auto item = records_.rbegin(); item != records_.rend(); ++item) {
        const auto kind = static_cast<std::size_t>(trace_in(*item));
        const bool has_place = kind < places.size() && places.at(kind) > 0;
        if (has_place) --places.at(kind);
        if (has_place || item->index >= first) kept.push_back(*item);
    }
    std::reverse(kept.begin(), kept.end());
    return kept;
}

}  // namespace mainstay::node
