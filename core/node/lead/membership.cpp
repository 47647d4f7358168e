// The leader's care for who votes: learners, the next voter set, arbitrators, transfer (R4a, R7, R8).
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cluster/change_refusals.hpp"
#include "cluster/configuration.hpp"
#include "cluster/staying.hpp"
#include "node/node.hpp"

namespace mainstay::node {

namespace {

constexpr duration arbitrator_period{5'000'000};
constexpr duration arbitrator_again{1'000'000};
constexpr int periods_to_lost = 3;

// The value after `key=`; empty when it is not there.
std::string field_of(const std::string& text, const std::string& key) {
    auto at = (" " + text).find(" " + key + "=");
    if (at == std::string::npos) return {};
    auto begin = at + key.size() + 1;
    return text.substr(begin, text.find(' ', begin) - begin);
}

}  // namespace

store_id node::store_of(node_id id) const {
    if (id == self_) return store_;
    const auto* known = peers_.find(id);
    if (known != nullptr && known->store) return known->store;
    auto logged = state_.nodes.find(id);
    if (logged == state_.nodes.end() || known == nullptr || logged->second.boot != known->boot) return {};
    return logged->second.store;
}

// An administrator has halted it, and now its service ends: of those that are halted it goes first.
cluster::stay node::own_stay() const {
    auto own = cluster::stay_of(state_, self_);
    return leaving_ && own == cluster::stay::halted ? cluster::stay::stopping : own;
}

// Who should lead instead of this node: the voters that stay longer. Of no use before its own packages are over: they
// move first, and a change of leaders in between would only hold them up.
std::vector<node_id> node::successors() const {
    bool configured = state_.nodes.contains(self_);
    auto own = own_stay();
    // What has failed to halt will not be over before this node goes.
    bool goes_now = leaving_ && own == cluster::stay::halting && cluster::has_only_failed_halts(state_, self_);
    if (configured && own <= cluster::stay::halting && !goes_now) return {};
    if (own == cluster::stay::detached && !state_.detached.at(self_).let_go) return {};
    std::vector<node_id> list;
    for (const auto& [id, item] : state_.nodes)
        if (id != self_ && item.status == cluster::node_status::up && raft_.is_voter(id) &&
            (!configured || cluster::stay_of(state_, id) < own))
            list.push_back(id);
    return list;
}

// What takes a node out whose service is ending just now waits until that has left.
bool node::held_for_leaving(const admin_call& item, const cluster::configure& change) {
    if (item.patience.count() == 0) return false;
    auto parsed = cluster::parse_canonical(change.text);
    auto leaving = parsed ? cluster::leaving_just_now(state_, parsed->cluster) : std::string();
    if (leaving.empty()) return false;
    held_changes_.push_back({item, leaving, at_.now + item.patience});
    return true;
}

void node::release_held_changes() {
    auto held = std::exchange(held_changes_, {});
    for (auto& item : held) {
        bool waits = at_.now < item.until && cluster::leaves_just_now(state_, item.node);
        if (waits) {
            held_changes_.push_back(std::move(item));
            continue;
        }
        item.call.patience = std::max(item.until - at_.now, duration{0});
        handle(item.call);
    }
}

// As the leader has it, and as others foresee it.
consensus::voter_wish node::voter_wish() const {
    consensus::voter_wish wish;
    wish.kind = cluster::kind_of(times_.tie_break);
    // A third node that is on its way in has no vote yet: a tie of two is broken as before until it has.
    const auto& base = raft_.active().back().set;
    bool as_before = state_.config.cluster.tie_break == cluster_config::tie::automatic &&
                     state_.config.cluster.fencing == cluster_config::fencing_mode::required &&
                     base.kind == consensus::tie_break::proof && base.voters.size() % 2 == 0;
    if (as_before && wish.kind == consensus::tie_break::none) wish.kind = base.kind;
    wish.leader = raft_.leads() ? self_ : raft_.leader();
    wish.tie_works = wish.kind == consensus::tie_break::proof;
    if (wish.kind == consensus::tie_break::arbitrator && !raft_.leads()) {
        wish.tie_works = true;  // only the leader asks them
    } else if (wish.kind == consensus::tie_break::arbitrator) {
        auto named = raft_.active().back().set.arbitrator;
        for (const auto& [name, item] : arbitrators_) {
            bool answers = item.answered != time_point::min() && !item.lost_said.value_or(false);
            if (!answers) continue;
            if (!wish.arbitrator || item.store == named) wish.arbitrator = item.store;
            if (item.store == named) wish.renew = item.used_up && item.told == raft_.active().back().set.version;
        }
        wish.tie_works = static_cast<bool>(wish.arbitrator);
    }
    auto could = [&](node_id id, store_id store) {
        if (id == self_) return true;
        if (raft_.leads()) return raft_.caught_up({id, store}, at_.now);
        return !peers_.silent(id, {}, at_.now, times_.member_timeout);
    };
    auto longest = cluster::longest_stay(state_, [&](node_id id) {
        bool goes = id == self_ && own_stay() == cluster::stay::stopping;
        return !goes && could(id, state_.nodes.at(id).store);
    });
    // A leader that goes before those whom an administrator has halted leaves them the cluster.
    bool leader_goes = (wish.leader == self_ ? own_stay() : cluster::stay_of(state_, wish.leader)) > longest;
    for (const auto& [id, item] : state_.nodes) {
        consensus::candidate_voter member;
        member.who = {id, id == self_ ? store_ : item.store};
        const auto* known = peers_.find(id);
        bool present = known != nullptr && known->boot == item.boot &&
                       !peers_.silent(id, item.boot, at_.now, times_.member_timeout);
        member.alive = id == self_ || (item.status == cluster::node_status::up && item.boot);
        member.caught_up = id == self_ || (present && could(id, item.store));
        bool heir = leader_goes && cluster::stay_of(state_, id) == longest;
        member.leaving = id == wish.leader ? leader_goes : !heir && cluster::gives_vote_up(state_, id, longest);
        // Of a halted cluster nothing is left to go on with: any majority of the machines may begin it again.
        bool rests = (state_.halted && base.voters.size() > 2) || cluster::all_rest_for_power(state_);
        if (rests) member.leaving = false;
        if (rests) member.alive = member.alive || base.contains(id);
        wish.members.push_back(member);
    }
    return wish;
}

// A voter that has just crashed still counts as there. Without it, and without this node, the rest would have no
// quorum: each of the others is heard once more, or written down as lost, before this node goes.
bool node::somebody_may_be_gone() const {
    if (!leaving_ || leaving_->quiet_since == never) return false;
    if (at_.now >= leaving_->quiet_since + time_to_miss()) return false;
    return std::any_of(state_.nodes.begin(), state_.nodes.end(), [this](const auto& entry) {
        const auto& [id, item] = entry;
        if (id == self_ || !raft_.is_voter(id) || item.status != cluster::node_status::up) return false;
        const auto* known = peers_.find(id);
        return known == nullptr || known->heard <= leaving_->quiet_since;
    });
}

// Others are about to go on with our vote, or with our leadership first: to fall silent before they have it could cost
// them the quorum, and this node its power.
bool node::vote_is_awaited() const {
    if (!raft_.is_voter(self_) || stopped_applying_) return false;
    // This node has handed the leadership on: whoever stands now needs its vote to win.
    if (!raft_.leader())
        return std::any_of(peers_.all().begin(), peers_.all().end(), [this](const auto& item) {
            return raft_.is_voter(item.first) && !peers_.silent(item.first, {}, at_.now, times_.member_timeout);
        });
    if (somebody_may_be_gone()) return true;
    if (raft_.leads()) {
        auto own = own_stay();
        for (const auto& [id, known] : peers_.all()) {
            auto found = state_.nodes.find(id);
            if (found == state_.nodes.end() || peers_.silent(id, {}, at_.now, times_.member_timeout)) continue;
            // One that has just come has not been taken in yet.
            bool comes = known.boot > found->second.boot;
            if (comes || cluster::stay_of(state_, id) < own) return true;
        }
        return false;
    }
    auto next = consensus::next_voters(raft_.active().back().set, voter_wish());
    return raft_.active().size() > 1 || (next && !next->contains(self_));
}

// Each voter that is heard has answered a beat that was sent after its daemon had started: that one has a lease of its
// own, not only what its guard remembers.
bool node::voters_acknowledged() const {
    const auto& voters = raft_.active().back().set.voters;
    return std::all_of(voters.begin(), voters.end(), [this](const auto& item) {
        const auto* known = peers_.find(item.node);
        if (item.node == self_ || known == nullptr || at_.now - known->heard > times_.member_timeout) return true;
        return peers_.echoed(item.node, self_, boot_) > known->since;
    });
}

void node::tend_members() {
    look_at_arbitrators_ = never;
    // One that was taken out of the configuration still has its leadership to hand on.
    bool taken_out = self_ && !state_.nodes.contains(self_);
    if (!raft_.may_decide() || stopped_applying_ || (!settled() && !taken_out)) return;
    std::vector<node_id> learners;
    for (const auto& [id, item] : state_.nodes)
        if (item.boot && !raft_.is_voter(id)) learners.push_back(id);
    raft_.set_learners(std::move(learners), at_.now);
    tell_arbitrators();
    if (auto others = successors(); !others.empty()) raft_.transfer(others, at_.now);
    if (!raft_.may_change_voters() || !raft_.quorate(at_.now) || !knows_enough() || founders_come()) return;
    auto next = consensus::next_voters(raft_.active().back().set, voter_wish());
    if (!next) return;
    // "Two voters": an owner whose lease had no end must have been acknowledged before the set grows.
    bool growing = next->voters.size() > 2 && raft_.active().back().set.voters.size() <= 2;
    if (growing && (at_.now - raft_.elected_at() < times_.member_timeout || !voters_acknowledged())) return;
    next->when = at_.wall;
    raft_.propose(std::move(*next), at_.now);
}

void node::say_of_arbitrator(const std::string& name, arbitrator_view& known, bool lost) {
    bool stands = state_.alarms.contains(cluster::arbitrator_alarm(name, name_));
    if (known.lost_said.value_or(stands) == lost) return;
    known.lost_said = lost;
    submit_command(
        cluster::cluster_event{self_, name, cluster::arbitrator_event, lost ? "alarm" : "info", {{"target", name_}}},
        name_);
}

// R4(a): it is told a version only once that is committed. What it answers shows whether it is there, whether
// it still has its store, and whether the present grant is used up.
void node::tell_arbitrators() {
    look_at_arbitrators_ = never;
    if (times_.tie_break != cluster_config::tie::arbitrator || raft_.active().size() != 1) return;
    const auto& base = raft_.active().front();
    for (const auto& item : state_.config.cluster.arbitrators) {
        auto& known = arbitrators_[item.name];
        // News are told at once, and not again at once: an arbitrator that can't be asked answers without a delay.
        bool news = std::max(known.told, known.tried) < base.set.version;
        bool again = known.told < base.set.version;
        auto due = known.asked == time_point::min() || (news && !known.open) ? at_.now
                   : again                                                   ? known.asked + arbitrator_again
                                                                             : known.asked + arbitrator_period;
        // Nobody asked for a while, or never: it has its time from now on.
        if (known.asked == time_point::min() || at_.now - known.asked > 2 * arbitrator_period) known.since = at_.now;
        if (at_.now - std::max(known.answered, known.since) > periods_to_lost * arbitrator_period)
            say_of_arbitrator(item.name, known, true);
        if (due > at_.now || (known.open && at_.now < known.asked + item.timeout)) {
            look_at_arbitrators_ = std::min(look_at_arbitrators_, std::max(due, at_.now + duration{1'000}));
            continue;
        }
        known.asked = at_.now;
        known.tried = base.set.version;
        known.open = out_.new_request();
        arbitrators_asked_[known.open] = {item.name, base.set.version};
        look_at_arbitrators_ = std::min(look_at_arbitrators_, at_.now + arbitrator_period);
        out_.add(call_plugin{known.open,
                             item.name,
                             "told",
                             {{"cluster", fmt::format("{:x}", state_.cluster.value)},
                              {"store", fmt::format("{:x}", base.set.arbitrator.value)},
                              {"version", std::to_string(base.set.version)},
                              {"term_round", std::to_string(base.term.round)},
                              {"term_node", std::to_string(base.term.node.value)},
                              {"node", std::to_string(self_.value)}},
                             item.timeout});
    }
}

bool node::arbitrator_answered(const plugin_answer& item) {
    auto asked = arbitrators_asked_.find(item.request);
    if (asked == arbitrators_asked_.end()) return false;
    auto [name, version] = asked->second;
    arbitrators_asked_.erase(asked);
    auto& known = arbitrators_[name];
    if (known.open == item.request) known.open = {};
    if (item.outcome != call_outcome::ok) return true;
    known.answered = at_.now;
    known.store = store_id{std::strtoull(field_of(item.text, "store").c_str(), nullptr, 16)};
    known.told = std::max(known.told, version);
    known.used_up = known.told == version && field_of(item.text, "granted") == "1";
    say_of_arbitrator(name, known, false);
    return true;
}

}  // namespace mainstay::node
