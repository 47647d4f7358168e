#include "node/peers/stall_watch.hpp"

#include <algorithm>

#include "cluster/unfit_node.hpp"
#include "node/peers/audience.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/transport.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

namespace {

// A silent, deaf or parted node gets no entries either, but the status says that in its own words.
bool should_keep_up(const view& now, node_id id, const cluster::node_state& item) {
    return item.status == cluster::node_status::up && !now.is_silent(id) && !is_joining(now, id) && !is_deaf(now, id) &&
           !has_other_history(now, id);
}

duration usual_limit(const view& now) { return std::max(duration{5'000'000}, 3 * now.times.member_timeout); }

}  // namespace

duration stall_limit(const view& now, node_id leader, std::uint64_t large) {
    constexpr duration on_serial_line{60'000'000};
    constexpr duration per_byte{20};  // there and back at 100 kB/s
    return usual_limit(now) + static_cast<std::int64_t>(large) * per_byte +
           (is_narrow(now, leader) ? on_serial_line : duration{0});
}

bool says_that_reports_wait(const view& now, node_id other) {
    const auto* known = now.heard.find(other);
    return known != nullptr && known->last.lease == beat::reports_wait &&
           known->has_told(now.at, now.times.member_timeout);
}

// The leader's word about a stall may get lost like its entries. But its beats say how far the log is.
void stall_watch::look_as_follower(const view& now) {
    const auto* leader = now.raft.leads() ? nullptr : now.heard.find(now.raft.leader());
    if (leader == nullptr || leader->last.commit <= now.raft.commit() || !is_led(now) || !now.settled() ||
        is_narrow(now, now.raft.leader()))
        own_.since = never;
    else if (own_.since == never || own_.reached != now.raft.commit())
        own_ = {now.raft.commit(), now.at};
}

bool stall_watch::stands_still(const view& now, node_id id, log_index reached) {
    if (reached >= now.raft.last_index()) return marks_.erase(id), false;
    auto& known = marks_.try_emplace(id, mark{reached, now.at}).first->second;
    bool is_late = now.at - known.since > usual_limit(now);
    if (known.reached == reached) return is_late;
    known = {reached, now.at, !is_late};
    return false;
}

void stall_watch::look(turn& now) {
    look_as_follower(now);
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

void stall_watch::report(turn& now) {
    // The end of the alarm is an entry too, and a slow node confirms that one late again. This keeps the rate low.
    constexpr duration between_ends{120'000'000};
    if ((stall_.empty() && now.state.alarms.empty()) || !now.settled() || now.replicated.stopped_applying()) return;
    for (const auto& [id, item] : now.state.nodes) {
        auto subject = cluster::subject_of(cluster::alarm_kind::log_stalled, item.name);
        if (now.ask.is_open(subject)) continue;
        auto tell = [&, name = item.name](const char* severity, std::string said) {
            now.ask.submit_about(
                now, subject,
                cluster::cluster_event{
                    now.self.id, "", "log_stalled", severity, {{"target", name}, {"said", std::move(said)}}});
        };
        bool is_up = item.status == cluster::node_status::up;
        bool lacks = id != now.self.id && now.raft.confirmed_by(id) < now.raft.commit();
        if (!now.state.alarms.contains(subject)) {
            if (is_up && lacks && !stall_.decides_nothing && is_still_behind(now, id) && !is_narrow(now, id))
                tell("alarm", std::string("this node is heard, but the cluster's log does not arrive there in time. "
                                          "Starts and halts there have to wait. ") +
                                  causes_of_a_stall + " This alarm ends within two minutes of a repair");
        } else if (!is_up) {
            tell("info", "it is not in the cluster now, so nobody sends it the log");
        } else if (!lacks && (!cleared_at_.contains(id) || now.at - cleared_at_[id] >= between_ends)) {
            cleared_at_[id] = now.at;
            tell("info", "it confirms the log again");
        }
    }
}

// The last look has found the node stalled, and it has confirmed nothing since.
bool stall_watch::is_still_behind(const view& now, node_id id) const {
    auto known = marks_.find(id);
    return known != marks_.end() && known->second.reached == now.raft.confirmed_by(id) &&
           std::count(stall_.behind.begin(), stall_.behind.end(), id) > 0;
}

std::set<node_id> stall_watch::unconfirmed(const view& now) const {
    std::set<node_id> found;
    for (const auto& [id, item] : now.state.nodes) {
        if (id == now.self.id || now.raft.confirmed_by(id) >= now.raft.commit()) continue;
        // Over a serial line, and without a vote in a large cluster, a node is late even when all is well.
        if (is_narrow(now, id) || (is_large(now) && !now.raft.is_voter(id))) continue;
        auto known = marks_.find(id);
        bool moves =
            known != marks_.end() && known->second.has_moved && now.at - known->second.since < now.times.member_timeout;
        if (!moves && should_keep_up(now, id, item) && !cluster::gets_no_log(now.state, id)) found.insert(id);
    }
    return found;
}

void stall_watch::heard(const view& now, node_id from, const log_stall& told) {
    if (from != now.raft.leader()) return;
    stall_ = told;
    said_by_ = from;
    said_at_ = now.at;
}

log_stall stall_watch::known(const view& now) const {
    bool lately = said_by_ && said_by_ == now.raft.leader() && now.at - said_at_ < 3 * now.times.member_timeout;
    if (!is_led(now)) return {};
    if (lately) return stall_;
    return own_.since < now.at - usual_limit(now) ? log_stall{{now.self.id}} : log_stall{};
}

}  // namespace mainstay::node
