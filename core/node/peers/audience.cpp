#include "node/peers/audience.hpp"

#include <algorithm>
#include <set>

#include "base/limits.hpp"

namespace mainstay::node {
namespace {

bool beats_to_all(const view& now, node_id id) { return now.raft.is_voter(id) || now.raft.leader() == id; }

}  // namespace

bool is_large(const view& now) {
    // A node that was taken in and has no log yet knows only the names.
    auto size = now.state.formed() ? now.state.nodes.size() : now.self.joined ? now.self.joined->names.size() : 0;
    return size > limits::all_hear_all;
}

bool beat_to_each_other(const view& now, node_id one, node_id other) {
    return !is_large(now) || beats_to_all(now, one) || beats_to_all(now, other);
}

bool is_worth_relaying(const view& now, node_id one, node_id other) {
    return !is_large(now) || now.raft.leader() == one || now.raft.leader() == other ||
           (now.raft.is_voter(one) && now.raft.is_voter(other));
}

void choose_audience(const view& now, publish_beat& out) {
    if (!is_large(now) || beats_to_all(now, now.self.id)) return;
    auto& names = out.audience.emplace();
    if (!now.state.formed()) {
        // Whoever is heard is a voter, because only voters beat to a new node.
        for (const auto& [id, name] : now.self.joined->names)
            if (!now.is_silent(id)) names.push_back(name);
        out.is_hello = names.empty();
        return;
    }
    bool hears_one = false;
    for (const auto& [id, item] : now.state.nodes) {
        // This node's log may be too old to know the voters. A node that says that it leads will bring it up to date.
        const auto* known = now.heard.find(id);
        bool leads = known != nullptr && known->last.leader && !now.is_silent(id);
        if (!leads && !beats_to_all(now, id)) continue;
        names.push_back(item.name);
        hears_one = hears_one || !now.is_silent(id);
    }
    // Others may have the votes by now. They are tried in turn: on a machine or network that is overloaded, beats to
    // all would make it worse.
    out.is_hello = !hears_one;
}

std::vector<node_id> bystanders(const view& now, const std::function<bool(node_id)>& has_asked) {
    std::vector<node_id> found;
    if (!is_large(now)) return found;
    std::set<node_id> acting;
    for (const auto& [name, item] : now.state.packages)
        if (item.phase == cluster::package_phase::starting || item.phase == cluster::package_phase::halting)
            acting.insert(item.owner);
    for (const auto& [target, fence] : now.state.fences)
        if (!fence.done) acting.insert(fence.request.executor);
    for (const auto& [id, item] : now.state.nodes)
        if (!beats_to_all(now, id) && !acting.contains(id) && !has_asked(id)) found.push_back(id);
    return found;
}

bool seems_there(const view& now, node_id other) {
    if (!now.is_silent(other)) return true;
    if (beat_to_each_other(now, now.self.id, other) || now.raft.active().empty()) return false;
    const auto& voters = now.raft.active().back().set.voters;
    return std::any_of(voters.begin(), voters.end(), [&](const auto& voter) {
        return now.heard.witnesses_until(voter.node, other, {}, now.times.member_timeout) >= now.at;
    });
}

}  // namespace mainstay::node
