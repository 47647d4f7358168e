#include "node/packages/lease.hpp"

#include <algorithm>
#include <utility>

#include "base/mutation.hpp"
#include "node/journal.hpp"
#include "node/peers/audience.hpp"
#include "node/peers/hearing.hpp"
#include "node/replica.hpp"

namespace mainstay::node {

namespace {

// Such a package outlasts a stop of the service. The next start of the service then finds that the lease has ended.
std::string failed_halt_here(const view& now) {
    for (const auto& [name, item] : now.state.packages)
        if (item.owner == now.self.id && item.phase == cluster::package_phase::halt_failed)
            return ", and package " + name + " had failed to halt here";
    return {};
}

bool gives_endless_lease(const view& now, const consensus::voter_set& set) {
    const auto* own = set.find(now.self.id);
    return set.voters.size() <= 2 && set.kind == consensus::tie_break::proof && own != nullptr &&
           own->store == now.self.store;
}

}  // namespace

void node_lease::guard_says(const view& now, const guard_hello& hello) {
    guard_known_ = true;
    guard_detached_ = hello.detached;
    if (hello.detached || hello.lease_end == time_point::min()) return;
    // The guard was told the end of the lease plus the time to halt. A lease without end counts only while the voter
    // sets make it so. So it is inherited as a lease that has just ended.
    if (hello.lease_end >= lease_without_end) return dates_.inherited(now.at);
    // The former daemon may have added a longer time to halt. That must not make the lease longer than any lease.
    dates_.inherited(std::min(hello.lease_end - now.times.halt_timeout, now.at + now.state.longest(now.times).lease));
}

lease_news node_lease::check(turn& now, bool has_packages) {
    // Until the guard has said what it was last told, it watches that end itself.
    if (!guard_known_) return lease_news::none;
    if (is_detached(now)) {
        lost_ = lapsed_ = holds_told_ = false;
        if (std::exchange(told_detached_, true)) return lease_news::none;
        told_packages_ = false;
        told_end_ = lease_without_end;
        now.out.add(set_lease{lease_without_end, false, true});
    }
    if (is_unbound(now)) return lease_news::none;
    auto news = lease_news::none;
    if (holds(now)) {
        lost_ = lapsed_ = false;
    } else {
        if (dates_.end() != time_point::min() && !std::exchange(lapsed_, true)) news = lease_news::lapsed;
        if (has_packages && !std::exchange(lost_, true)) {
            now.out.say("error", dates_.end() == time_point::min()
                                     ? "the lease has ended: a package may still be active from before this start"
                                     : "the lease has ended: no quorate leader acknowledged this node in time");
            if (now.state.config.cluster.on_quorum_loss == cluster_config::quorum_loss::reset)
                now.out.reset_node("lease ended" + failed_halt_here(now));
            if (!now.out.resets_node()) news = lease_news::halt;
        }
    }
    if (const auto due = watch_halt(now, has_packages); news == lease_news::none) news = due;
    tell_guard(now, has_packages);
    return news;
}

// The guard resets the node at the last moment. The daemon comes a little earlier, because it can say why.
time_point node_lease::halts_end(const view& now) const {
    return dates_.end() + now.times.halt_timeout - std::min(now.times.halt_timeout / 20, duration{50'000});
}

lease_news node_lease::watch_halt(turn& now, bool has_packages) {
    if (!lost_ || !has_packages || lease_is_endless(now)) {
        killed_at_.reset();
    } else if (now.at >= halts_end(now)) {
        std::string names;
        for (const auto& [name, item] : now.disk.record().packages) names += (names.empty() ? ": " : ", ") + name;
        // A new guard knows of no lease, so there is no time left for a halt.
        const auto* why = dates_.end() == time_point::min()
                              ? "the service started anew without a lease, and packages may still be active"
                              : "the lease ended, and packages did not halt within lease_halt_timeout";
        now.out.reset_node(why + names);
    } else if (now.at >= next_kill(now)) {
        killed_at_ = now.at;
        return lease_news::late;
    }
    return lease_news::none;
}

// A killed server loses less than a reset machine, and the machine stays up to run the packages again. The rest of the
// time is for the steps that follow: scripts, addresses and disks. Each of them may need a kill of its own.
time_point node_lease::next_kill(const view& now) const {
    constexpr duration for_the_rest{3'000'000};
    constexpr duration again{100'000};
    if (killed_at_) return *killed_at_ + again;
    return dates_.end() + now.times.halt_timeout - std::min(now.times.halt_timeout / 3, for_the_rest);
}

void node_lease::tell_guard(turn& now, bool has_packages) {
    if (dates_.end() == time_point::min()) return;
    // With on_quorum_loss halt, the guard waits until the halt has had its time.
    auto end = lease_is_endless(now) ? lease_without_end : dates_.end() + now.times.halt_timeout;
    bool bound_again = told_detached_ || (holds_for_ && !holds_told_);
    bool is_news = (lost_ ? end != told_end_ : end < told_end_) || has_packages != told_packages_ ||
                   told_end_ == time_point::min() || bound_again || end - told_end_ >= now.times.heartbeat_interval / 2;
    if (!is_news) return;
    told_detached_ = false;
    holds_told_ = static_cast<bool>(holds_for_);
    told_packages_ = has_packages;
    told_end_ = end;
    now.out.add(set_lease{end, has_packages, false});
}

time_point node_lease::deadline(const view& now, bool has_packages) const {
    if (!guard_known_ || !has_packages || lease_is_endless(now) || is_unbound(now)) return never;
    if (!lost_) return dates_.end();
    return now.at < halts_end(now) ? std::min(next_kill(now), halts_end(now)) : never;
}

void node_lease::have_let_go(turn& now) {
    const auto& detachment = now.state.detached.at(now.self.id);
    if (told_detached_ && !detachment.let_go) say_of_detachment(now, detachment.since, false);
}

bool halts_for_its_stop(const view& now) { return now.self.leaves && !now.lease.has_lapsed(); }

// With at most two voters and proof as the tie-break, no node can lead without this one ("Two voters"). It would need
// this node's vote, its power-off, or an administrator's promise that it is off. This is evaluated in every turn,
// before a stored entry is answered.
bool lease_is_endless(const view& now) {
    if (now.replicated.foreign_lineage() != 0) return false;  // somebody did promise that
    if (runs_packages_elsewhere(now) && is_outlived(now)) return false;
    const auto& active = now.raft.active();
    if (mutated(mutation::endless_lease_of_three)) return true;
    return !active.empty() &&
           std::ranges::all_of(active, [&](const auto& item) { return gives_endless_lease(now, item.set); });
}

// The leader sends the entries again, and its beats bring the lease meanwhile. But a new leader needs these very
// entries before it can acknowledge anybody, and its own lease runs out while it waits. T counts from the first contact
// with the leader, because the links of a new daemon may need time to come up.
bool comes_before_first_lease(const view& now, node_id from, const consensus::message& said) {
    const auto* request = std::get_if<consensus::append_request>(&said);
    if (request == nullptr || now.lease.dates().valid(now.at) || !lease_is_endless(now)) return false;
    const auto* sender = now.heard.find(from);
    if (sender == nullptr || now.at >= sender->since + now.times.member_timeout) return false;
    if (sender->last.term == request->term && sender->last.leader && !sender->last.acknowledges) return false;
    const auto newest = now.raft.active().back().set.version;
    return std::ranges::any_of(request->entries, [&](const auto& item) {
        const auto* set = std::get_if<consensus::voter_set>(&item.body);
        return set != nullptr && set->version > newest && !gives_endless_lease(now, *set);
    });
}

bool node_lease::holds(const view& now) const {
    if (mutated(mutation::run_past_lease)) return true;
    if (is_detached(now)) return true;
    return dates_.valid(now.at) || (dates_.end() != time_point::min() && lease_is_endless(now));
}

// The node's own log decides, but only once it has this life. The former daemon may have promised something in entries
// that are not applied yet.
bool node_lease::is_detached(const view& now) const {
    auto found = now.state.detached.find(now.self.id);
    return now.settled() && found != now.state.detached.end() && holds_for_ != found->second.since;
}

// The others have gone on without this node, and start elsewhere what runs here.
void node_lease::give_way(turn& now) {
    if (!dates_.valid(now.at)) return;
    // A node that leads its own history renews its lease with each beat.
    if (now.at > std::exchange(gave_way_, now.at) + now.times.member_timeout)
        now.out.say("error", "the others have gone on without this node: what runs here ends now");
    dates_.revoked(now.at);
}

bool node_lease::has_just_given_way(const view& now) const { return now.at <= gave_way_ + now.times.member_timeout; }

// A fencing device or an administrator has said that this machine is off, but it runs packages. The others start them
// as soon as it is silent, so there is no time for a halt. The node reports this, and then ends as the proof says it
// has.
void node_lease::end_if_proven_dead(turn& now, bool has_packages) {
    auto own = now.state.nodes.find(now.self.id);
    bool dead = own != now.state.nodes.end() && own->second.status == cluster::node_status::fenced &&
                own->second.boot.machine == now.self.boot.machine && has_packages;
    if (!dead) dead_since_.reset();
    if (!dead || now.out.resets_node()) return;
    if (!dead_since_) {
        dead_since_ = now.at;
        cluster::cluster_event event;
        event.node = now.self.id;
        event.event = cluster::lived_on_event;
        event.severity = "alarm";
        event.details = {{"target", now.self.name}, {"said", own->second.status_by.reason}};
        now.submit(std::move(event));
    }
    if (now.at < *dead_since_ + now.times.member_timeout / 2) return;
    now.out.reset_node("it is written down that this machine is off, and it runs packages: " +
                       own->second.status_by.reason);
}

// A detached voter may stop at any time, until it knows of this attach. Then it waits for its vote to be taken over.
// One that is heard a beat after the attach knows of it. Without a majority, the new lease would end in a reset.
bool node_lease::quorum_stays(const view& now) const {
    if (lease_is_endless(now)) return true;
    const auto told = std::max(attach_asked_at_ + now.times.heartbeat_interval, now.at - now.times.member_timeout);
    auto stays = [&](const consensus::voter& each) {
        if (each.node == now.self.id || !now.state.is_detached(each.node)) return true;
        const auto* known = now.heard.find(each.node);
        return !beat_to_each_other(now, now.self.id, each.node) || (known != nullptr && known->heard > told);
    };
    return std::all_of(now.raft.active().begin(), now.raft.active().end(), [&stays](const auto& item) {
        return 2 * std::count_if(item.set.voters.begin(), item.set.voters.end(), stays) > std::ssize(item.set.voters);
    });
}

bool node_lease::tend_detachment(turn& now) {
    if (!now.settled()) return false;
    auto found = now.state.detached.find(now.self.id);
    if (found == now.state.detached.end()) {
        guard_detached_ = holds_told_ = false;
        holds_for_ = log_index{};
        return false;
    }
    const auto& detachment = found->second;
    if (holds_for_ == detachment.since) {
        // The guard is told first, then the cluster.
        if (holds_told_) say_of_detachment(now, detachment.since, true);
        return false;
    }
    holds_told_ = false;
    bool asked = !detachment.attach_asked_by.empty() && !now.self.leaves && guard_known_;
    attach_asked_at_ = asked ? std::min(attach_asked_at_, now.at) : never;
    if (asked && now.may_start() && quorum_stays(now)) {
        attach_asked_at_ = never;
        holds_for_ = detachment.since;
        guard_detached_ = false;
        now.out.say("info", "holds to its lease again: attaches");
        return false;
    }
    return true;
}

void node_lease::say_of_detachment(turn& now, log_index which, bool attached) {
    if (std::exchange(said_of_detachment_, {which, attached}) == std::pair{which, attached}) return;
    now.submit(cluster::detachment_report{now.self.id, now.self.boot, which, attached});
}

}  // namespace mainstay::node
