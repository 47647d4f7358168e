// The daemon is told to end for good. That is written down first, as with `hactl node halt`; then its packages move,
// others take its vote, and it goes. When nobody leads, the packages are halted here as at the lease's end: their
// generations are over on this node.
#include <algorithm>

#include "base/mutation.hpp"
#include "cluster/staying.hpp"
#include "node/node.hpp"

namespace mainstay::node {

using cluster::package_phase;

namespace {

std::string list_of(const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
}

}  // namespace

void node::handle(const leave& item) {
    if (leaving_) return;
    leaving_ = leaving{};
    leaving_->since = at_.now;
    leaving_->patience = item.patience;
    leaving_->idle = active_packages().empty();
}

std::vector<std::string> node::active_packages() const {
    std::vector<std::string> list;
    for (const auto& [name, item] : runners_) {
        bool begun = !start_after_store_.contains(name);
        // What has ended well is off the record; a halt that failed stays on it.
        if (begun && (item.phase() != runner_phase::over || local_.packages.contains(name))) list.push_back(name);
    }
    for (const auto& [name, item] : recovered_) list.push_back(name);
    return list;
}

void node::keep_leaving() {
    if (!leaving_ || leaving_->told) return;
    auto& now = *leaving_;
    if (unbound()) return leave_detached();
    if (raft_.leader() || !state_.formed()) {
        now.leaderless_since = never;
    } else if (now.leaderless_since == never) {
        now.leaderless_since = at_.now;
    }
    auto own = state_.nodes.find(self_);
    // A halt of a former life ends with the entry of this one.
    bool halted = settled() && own->second.halted;
    // Packages or not: a node that falls silent without a word is lost, and one of two is shot for it.
    bool unsaid = now.idle && mutated(mutation::leave_without_a_word);
    if (settled() && !halted && !unsaid && submissions_.empty())
        submit_command(cluster::node_admin{name_, false}, "shutdown@" + name_);
    // An election takes about T. After it, waiting would only use up the lease.
    bool nobody_leads = now.leaderless_since != never && at_.now >= now.leaderless_since + times_.member_timeout;
    bool unheard = !halted && at_.now >= now.since + now.patience;
    if (!now.alone && !active_packages().empty() && (nobody_leads || unheard || stopped_applying_)) {
        now.alone = true;
        out_.say("warning", std::string("leaving without ") + (nobody_leads ? "a leader" : "an answer of the leader") +
                                ": the packages are halted here");
        end_generations();
    }
    std::vector<std::string> failed = active_packages();
    bool halting = std::any_of(runners_.begin(), runners_.end(), [this](const auto& item) {
        return item.second.phase() != runner_phase::over && !start_after_store_.contains(item.first);
    });
    if (halting || !recovered_.empty() || !reports_after_store_.empty()) {
        now.quiet_since = never;
        return;
    }
    if (now.quiet_since == never) now.quiet_since = at_.now;
    // Who had nothing waits for no start elsewhere.
    bool moved =
        halted && (now.idle ? cluster::stay_of(state_, self_) > cluster::stay::halting : node_is_empty(state_, name_));
    bool nobody_waits = failed.empty() && (own == state_.nodes.end() || stopped_applying_ || unsaid);
    // Who is not answered, and has nothing, would wait for nothing.
    bool nobody_answers = failed.empty() && is_ignored(at_.now);
    // Those who are here may need its vote for a new leader.
    bool no_use = nobody_leads && (!vote_is_awaited() || at_.now >= now.leaderless_since + time_to_miss());
    bool over = !state_.formed() || no_use || nobody_answers || (moved && !vote_is_awaited()) ||
                (nobody_waits && submissions_.empty()) || at_.now >= now.quiet_since + now.patience;
    if (!over) return;
    // The end of its lease would be taken for the end of what runs here, and it is not: this node ends with the lease,
    // or, where that does not end, when nobody listens.
    if (nobody_knows_of(failed) && !lease_endless()) {
        if (at_.now < now.quiet_since + now.patience || reset_asked_) return;
        reset_asked_ = true;
        return out_.add(reset_node{"leaves with what failed to halt, and nobody knows of it: " + list_of(failed)});
    }
    now.told = true;
    if (failed.empty()) {
        out_.add(left{true, "no package is active here"});
    } else {
        out_.add(left{false, "failed to halt and may be active still: " + list_of(failed)});
    }
}

bool node::nobody_knows_of(const std::vector<std::string>& failed) const {
    return std::any_of(failed.begin(), failed.end(), [this](const auto& name) {
        auto found = state_.packages.find(name);
        return found == state_.packages.end() || found->second.phase != package_phase::halt_failed ||
               found->second.owner != self_;
    });
}

// SG 7.4: what runs goes on. The next daemon has to find it on record, and that it is detached.
void node::leave_detached() {
    bool busy = std::any_of(runners_.begin(), runners_.end(),
                            [](const auto& item) { return item.second.phase() != runner_phase::over; });
    if (!busy && leaving_->quiet_since == never) leaving_->quiet_since = at_.now;
    // Others go on with its vote and its leadership, which they have to have first.
    bool waits = settled() && vote_is_awaited() && at_.now < leaving_->since + leaving_->patience;
    if (busy || waits || stores_done_ != stores_made_) return;
    leaving_->told = true;
    auto names = active_packages();
    out_.add(left{true, "detached, its packages run on: " + (names.empty() ? "none" : list_of(names)), true});
}

time_point node::leave_deadline() const {
    if (!leaving_ || leaving_->told) return never;
    const auto& now = *leaving_;
    auto due = never;
    auto after = [&](time_point from, duration wait) {
        if (from != never && from + wait > at_.now) due = std::min(due, from + wait);
    };
    after(now.leaderless_since, times_.member_timeout);
    after(now.leaderless_since, time_to_miss());
    after(now.since, now.patience);
    after(now.quiet_since, now.patience);
    after(now.quiet_since, time_to_miss());
    return due;
}

}  // namespace mainstay::node
