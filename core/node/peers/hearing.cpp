// Which voters hear a node: the one question before anybody is given up or shot (D5, invariant 5).
#include <algorithm>

#include "base/mutation.hpp"
#include "node/node.hpp"

namespace mainstay::node {

// Of the voters: the node itself, we, and all who say so in their beats. While a voter set is being replaced, a
// majority of either will do: the one that is leaving is no member of the next.
//
// Who has just won, after a time out of reach, knows nothing yet of what others hear: their silence about a node
// counts only when their beats are fresh. While an old leader's beats came, they are.
//
// `tie`: what a voter hears is not known while its own beats do not come, and then it may be the target. That goes for
// those whose votes came by way of others, and for the silent half all the more: they are together on the other side.
hearing node::who_hears(node_id target, boot_id boot, const consensus::tie_wanted* tie) const {
    auto limit = times_.member_timeout;
    hearing found;
    auto hears = [&](node_id voter) {
        if (voter == target) return true;
        auto until = time_point::min();
        if (voter != self_) {
            until = peers_.witnesses_until(voter, target, boot, limit);
        } else if (!peers_.silent(target, boot, at_.now, limit)) {
            until = peers_.find(target)->heard + limit;
        }
        if (until < at_.now) return false;
        found.changes = std::min(found.changes, until + duration{1});
        return true;
    };
    const auto& sets = raft_.active();
    for (const auto& active : sets) {
        const auto& voters = active.set.voters;
        std::size_t hearing_it = 0;
        std::size_t deaf = 0;
        for (const auto& item : voters) {
            if (hears(item.node)) {
                ++hearing_it;
                continue;
            }
            const auto* known = peers_.find(item.node);
            bool fresh = item.node == self_ || (known != nullptr && known->has_told(at_.now, limit / 2));
            deaf += fresh ? 1 : 0;
            if (!fresh && tie != nullptr) ++hearing_it;
        }
        found.by_majority = found.by_majority || 2 * hearing_it > voters.size();
        if (&active == &sets.back()) found.majority_is_deaf = 2 * deaf > voters.size();
    }
    if (mutated(mutation::fence_what_majority_hears)) found.by_majority = false;
    return found;
}

// Its beats come, and say that it has not heard this node for long: a firewall, a cable that is broken in one
// direction.
// That is before its lease ends: nothing is started there again.
bool node::is_deaf(node_id other, time_point now, duration more) const {
    const auto* known = peers_.find(other);
    auto patience = 2 * times_.member_timeout + more;
    if (other == self_ || known == nullptr || peers_.silent(other, {}, now, times_.member_timeout)) return false;
    auto since = std::max({known->steady, started_at_, paced_since_, peers_.echoed(other, self_, boot_)});
    return now - since > patience;
}

// A majority hears it. Of one that has been deaf for longer than any lease nothing runs any more, and it can't say so:
// what its packages wait for is its end.
bool node::is_spared(node_id other, const hearing& heard) const {
    auto over = lease_proof_of(state_.longest(times_), duration{0}).total();
    if (at_.now - times_since_ > over) over = wait_for_lease(at_.now, duration{0});
    return heard.by_majority && !is_deaf(other, at_.now, over);
}

// The same machine, or one with the same key, speaks for another cluster.
void node::note_cluster(const envelope& around, const std::string& peer) {
    if (!state_.formed() || !around.cluster) return;
    constexpr std::size_t names_max = 64;
    if (around.cluster != state_.cluster) {
        if (elsewhere_.size() < names_max || elsewhere_.contains(peer)) elsewhere_[peer] = at_.now;
    } else if (!elsewhere_.empty()) {
        elsewhere_.erase(peer);
    }
}

std::vector<std::string> node::heard_elsewhere(time_point now) const {
    std::vector<std::string> names;
    for (const auto& [name, when] : elsewhere_)
        if (now - when <= 2 * times_.member_timeout) names.push_back(name);
    return names;
}

// It has started again, and the log does not have its new life yet: until then it can neither vote in a tie nor run
// anything.
bool node::is_joining(node_id id) const {
    auto logged = state_.nodes.find(id);
    if (logged == state_.nodes.end()) return false;
    const auto* known = peers_.find(id);
    return logged->second.boot < (id == self_ ? boot_ : known == nullptr ? boot_id{} : known->boot);
}

// R5: it has another history than the one that was certified, and is not brought up to date in the usual time.
bool node::is_parted(node_id other, time_point now) const {
    const auto* known = peers_.find(other);
    auto patience = 3 * times_.member_timeout;
    return known != nullptr && known->parted != time_point::min() && now - known->parted > patience &&
           !peers_.silent(other, {}, now, times_.member_timeout);
}

// Other nodes were reset while this one was off, and have made a new cluster that runs the packages. This node alone
// may still have a quorum of the old cluster, and would start them a second time. A node that is settled was there when
// the others went: it goes on.
bool node::is_outlived() const {
    if (settled() || elsewhere_.empty()) return false;
    auto gone = std::count_if(elsewhere_.begin(), elsewhere_.end(), [this](const auto& item) {
        auto found = state_.nodes.find(state_.find_node(item.first));
        return found != state_.nodes.end() && found->second.status != cluster::node_status::unseen;
    });
    auto here = std::count_if(state_.nodes.begin(), state_.nodes.end(), [this](const auto& item) {
        return item.first == self_ || !peers_.silent(item.first, {}, at_.now, times_.member_timeout);
    });
    return gone >= here;
}

}  // namespace mainstay::node
