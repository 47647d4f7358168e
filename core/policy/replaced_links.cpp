#include "policy/replaced_links.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "model/links_in_use.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::policy {

namespace {

constexpr duration patience_min{10'000'000};  // an interface may have to come up first
constexpr int timeouts = 10;

std::string listed(const std::vector<std::string>& names) {
    std::string out;
    for (const auto& name : names) out += (out.empty() ? "" : ", ") + name;
    return out;
}

// Names the suspects. If the leader reaches no node, its own address is most likely wrong. Otherwise they are the nodes
// that it does not reach, or else the nodes that miss some other node. With only two nodes we can't tell.
std::string who_is_not_reached(const cluster::state& state, const view& seen) {
    std::vector<std::string> silent;
    std::vector<std::string> others;
    std::size_t expected = 0;
    for (const auto& [id, node] : state.nodes) {
        if (node.status != cluster::node_status::up && !state.former_links->there.contains(id)) continue;
        if (id != seen.self) ++expected;
        if (seen.unreached.contains(id)) silent.push_back(node.name);
        if (!state.former_links->reached_by.contains(id)) others.push_back(node.name);
    }
    auto self = state.node_name(seen.self);
    if (silent.empty()) return "on a link of the new configuration, not everybody answers " + listed(others);
    if (silent.size() < expected)
        return "on a link of the new configuration, there is no answer from " + listed(silent);
    if (expected > 1)
        return "on a link of the new configuration, " + self +
               " reaches nobody: look at its addresses, at its mainstayd.log, and at firewalls";
    return "on a link of the new configuration, " + self + " and " + listed(silent) + " do not hear each other";
}

}  // namespace

std::optional<cluster::links_back> take_links_back(const cluster::state& state, const view& seen,
                                                   time_point& look_again) {
    if (!state.former_links) return std::nullopt;
    const auto& former = *state.former_links;
    auto patience = std::max(patience_min, timeouts * state.config.cluster.member_timeout);
    // Use the leader's own clock, because the wall clocks of two machines may differ a lot.
    auto since = seen.links_changed == never ? seen.now : seen.links_changed;
    auto left = patience - (seen.now - since);
    if (left.count() > 0) {
        look_again = std::min(look_again, seen.now + left);
        return std::nullopt;
    }
    auto in_use = state.link_configurations();
    if (in_use.size() < 2) return std::nullopt;
    auto back = state.config;
    back.cluster = with_links_of(in_use[1], std::move(back.cluster));
    return cluster::links_back{former.since, print_configuration(back), who_is_not_reached(state, seen)};
}

}  // namespace mainstay::policy
