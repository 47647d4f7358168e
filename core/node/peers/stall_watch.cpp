#include "node/peers/stall_watch.hpp"

#include <algorithm>

#include "node/peers/hearing.hpp"
#include "node/peers/transport.hpp"

namespace mainstay::node {

namespace {

// A silent, deaf or parted node gets no entries either, but the status says that in its own words.
bool should_keep_up(const view& now, node_id id, const cluster::node_state& item) {
    return item.status == cluster::node_status::up && !now.is_silent(id) && !is_joining(now, id) && !is_deaf(now, id) &&
           !has_other_history(now, id);
}

}  // namespace

bool stall_watch::stands_still(const view& now, node_id id, log_index reached) {
    if (reached >= now.raft.last_index()) return marks_.erase(id), false;
    auto& known = marks_.try_emplace(id, mark{reached, now.at}).first->second;
    if (known.reached != reached) known = {reached, now.at};
    return now.at - known.since > std::max(duration{5'000'000}, 3 * now.times.member_timeout);
}

void stall_watch::look(turn& now) {
    if (!now.raft.leads() || !now.state.formed()) return marks_.clear();
    if (said_by_ == now.self.id && now.at - said_at_ < now.times.member_timeout / 2) return;
    log_stall found;
    found.decides_nothing = stands_still(now, now.self.id, now.raft.commit());
    for (const auto& [id, item] : now.state.nodes) {
        if (id == now.self.id) continue;
        if (!should_keep_up(now, id, item)) {
            marks_.erase(id);
        } else if (stands_still(now, id, now.raft.confirmed_by(id))) {
            found.behind.push_back(id);
        }
    }
    // A serial line has no room for that, and the administrator was told how long a change takes there.
    if (!found.empty() || !stall_.empty())
        for (const auto& [id, item] : now.state.nodes)
            if (id != now.self.id && !now.is_silent(id) && !is_narrow(now, id)) now.wire.transmit(now, id, found);
    heard(now, now.self.id, found);
}

void stall_watch::heard(const view& now, node_id from, const log_stall& told) {
    if (from != now.raft.leader()) return;
    stall_ = told;
    said_by_ = from;
    said_at_ = now.at;
}

log_stall stall_watch::known(const view& now) const {
    bool lately = said_by_ && said_by_ == now.raft.leader() && now.at - said_at_ < 3 * now.times.member_timeout;
    return lately && is_led(now) ? stall_ : log_stall{};
}

}  // namespace mainstay::node
