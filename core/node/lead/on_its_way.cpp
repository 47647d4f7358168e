#include "node/lead/on_its_way.hpp"

#include <algorithm>

#include "cluster/log/commands.hpp"

namespace mainstay::node {

namespace {

// True if a decision may depend on this command. Events of plugins and nodes (except about power) and delivered notices
// do not count: some of them may be on their way at any time.
bool matters(const cluster::command& item) {
    if (!item.origin) return true;  // a decision itself
    if (std::holds_alternative<cluster::notified>(item.body)) return false;
    const auto* event = std::get_if<cluster::cluster_event>(&item.body);
    return event == nullptr || event->source.empty() || event->event.starts_with("ups_");
}

}  // namespace

void on_its_way::look(const consensus::raft& log, log_index applied) {
    // A leader never takes back an entry of its own term.
    if (term_ != log.current_term()) *this = {};
    term_ = log.current_term();
    looked_ = std::max(looked_, applied);
    while (looked_ < log.last_index()) {
        looked_.value += 1;
        const auto* data = std::get_if<consensus::payload>(&log.at(looked_).body);
        auto item = data != nullptr ? decode<cluster::command>(data->data) : std::nullopt;
        if (data != nullptr && (!item || cluster::is_package_entry(*item))) package_ = looked_;
        if (!item || matters(*item)) matters_ = looked_;
    }
}

}  // namespace mainstay::node
