// After a fault, would the nodes still hear each other?
#include <algorithm>

#include "cluster/tie_preference.hpp"
#include "model/timing.hpp"
#include "policy/examiner.hpp"

namespace mainstay::policy {

// Two nodes that hear each other only through a third one are separated when it fails.
std::string examiner::why_apart(const std::set<node_id>& left) const {
    if (state_.former_links && now_.apart.empty()) return {};  // the former links may still do all the work
    auto links = counting(effective_links(state_.config.cluster));
    for (node_id node : left) {
        auto part = reached_from(node, links, left);
        // One part may go on after a split. But it would fence a healthy node, which is a second loss.
        if (part == left || (now_.apart.empty() && why_not_with(part).empty())) return {};
    }
    return "the others would not hear each other";
}

// No node is heard over this link, so its loss would change nothing.
bool examiner::is_down(const plugin_instance& link) const {
    if (!now_.crossed.empty()) return false;  // it may carry one direction
    auto heard = now_.heard_on.find(link.name);
    // A node that is alone still knows whether its own end of the link works.
    return heard != now_.heard_on.end() && heard->second.size() < std::min<std::size_t>(now_.present.size(), 2);
}

// Judged by what this node hears. For a link between other nodes we assume that it works, unless they are apart.
bool examiner::joins(const plugin_instance& link, node_id one, node_id other) const {
    const auto& gone = without_.network_switch;
    for (node_id node : {one, other}) {
        auto name = state_.node_name(node);
        if (!link.nodes.empty() && std::count(link.nodes.begin(), link.nodes.end(), name) == 0) return false;
        if (!gone.empty() && switch_of(state_.config.cluster, link, name) == gone) return false;
    }
    if (now_.apart.contains(std::minmax(one, other))) return false;
    auto heard = now_.heard_on.find(link.name);
    if (heard == now_.heard_on.end()) return true;
    // Of the links of a node that we hear only through others we know nothing.
    bool of_others = one != now_.self && other != now_.self;
    auto is_on_it = [&](node_id node) {
        return heard->second.contains(node) || (of_others && now_.apart.contains(std::minmax(node, now_.self)));
    };
    return is_on_it(one) && is_on_it(other);
}

std::set<node_id> examiner::reached_from(node_id start, const std::vector<plugin_instance>& links,
                                         const std::set<node_id>& among) const {
    const bool has_all_links = !now_.crossed.empty() && without_.network_switch.empty() &&
                               links.size() == counting(effective_links(state_.config.cluster)).size();
    auto are_joined_crosswise = [&](node_id one, node_id other) {
        return has_all_links && (now_.crossed.contains(one) || now_.crossed.contains(other)) &&
               !now_.apart.contains(std::minmax(one, other));
    };
    std::set<node_id> seen{start};
    std::vector<node_id> todo{start};
    while (!todo.empty()) {
        auto from = todo.back();
        todo.pop_back();
        for (node_id to : among) {
            auto joined = [&](const auto& link) { return joins(link, from, to); };
            if (!seen.contains(to) &&
                (are_joined_crosswise(from, to) || std::any_of(links.begin(), links.end(), joined))) {
                seen.insert(to);
                todo.push_back(to);
            }
        }
    }
    return seen;
}

std::string examiner::why_not_without(const std::string& name, const std::vector<plugin_instance>& all) const {
    auto rest = counting(all);
    std::erase_if(rest, [&name](const auto& link) { return link.name == name; });
    auto why = why_split(rest);
    if (why.empty()) return why;
    if (state_.former_links) return "not known while the new links are tried";
    if (!rest.empty() && now_.present.size() > 2 && reached_from(now_.self, rest, now_.present).size() == 1)
        return state_.node_name(now_.self) + " hears nobody over the other links, and can't tell whether the others do";
    return "the only one that joins the nodes: " + why;
}

// Keeps the links that count for hearing a node. A slow link only keeps a node from being fenced.
std::vector<plugin_instance> examiner::counting(std::vector<plugin_instance> links) const {
    std::erase_if(links, [this](const auto& link) { return !timing_of(state_.config.cluster, link).counts; });
    return links;
}

// The arbitrator lets this node go on. But a node whose links are all down fences nobody (D5).
std::string examiner::why_waits_without_carrier(node_id node) const {
    const auto& cluster = state_.config.cluster;
    if (without_.network_switch.empty() || now_.tie != cluster_config::tie::arbitrator ||
        cluster.fencing == cluster_config::fencing_mode::none)
        return {};
    for (const auto& link : effective_links(cluster))
        if (switch_of(cluster, link, state_.node_name(node)) != without_.network_switch) return {};
    for (const auto& [name, item] : state_.packages)
        if (item.active() && item.owner != node && !name.contains('@') &&
            state_.nodes.at(item.owner).watchdog.count() == 0)
            return "a node without any heartbeat link fences nobody, " + name + " would wait";
    return {};
}

// Both halves could break the tie, and the other one need not wait.
bool examiner::loses_the_tie(const std::set<node_id>& part, const std::vector<plugin_instance>& links) const {
    auto rest = now_.present;
    std::erase_if(rest, [&part](node_id id) { return part.contains(id); });
    if (rest.empty() || !without_.network_switch.empty() || reached_from(*rest.begin(), links, rest) != rest)
        return false;
    std::vector<node_id> ours;
    std::vector<node_id> theirs;
    for (node_id id : now_.voters) (part.contains(id) ? ours : theirs).push_back(id);
    if (!why_no_quorum(part).empty() || !why_no_quorum(rest).empty()) return false;
    auto comes_last = [this](const std::vector<node_id>& half) {
        return half.size() == 1 && cluster::has_said_it_serves_nobody(state_, half.front());
    };
    return comes_last(ours) != comes_last(theirs) ? comes_last(ours) : cluster::preferred_in_tie(state_, theirs, ours);
}

// Returns why no group of nodes could go on with only these links; empty = one group can.
std::string examiner::why_split(const std::vector<plugin_instance>& links) const {
    std::string why;
    std::set<node_id> seen;
    for (node_id node : now_.present) {
        if (seen.contains(node)) continue;
        auto part = reached_from(node, links, now_.present);
        seen.insert(part.begin(), part.end());
        if (part == now_.present && without_.network_switch.empty()) return {};
        if (loses_the_tie(part, links)) continue;
        auto found = why_not_with(part);
        if (found.empty() && part.size() == 1) found = why_waits_without_carrier(node);
        if (found.empty()) return {};
        bool larger_problem = why_no_quorum(part).empty();
        if (why.empty() || larger_problem) why = found;
    }
    return why;
}

}  // namespace mainstay::policy
