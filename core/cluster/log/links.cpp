// D15: a node learns only from messages on the links that an entry which replaces them is committed. So the former
// links stay in use until every node that is up has reached all others by the new ones. If that fails, the change is
// taken back.

#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/staying.hpp"
#include "model/links_in_use.hpp"
#include "model/syntax/print.hpp"

namespace mainstay::cluster {
namespace {

std::vector<std::string> still_without(const state& now) {
    std::vector<std::string> names;
    const auto& change = *now.former_links;
    for (const auto& [id, item] : now.nodes) {
        bool missed = item.status == node_status::lost && change.there.contains(id) && !has_left(now, id);
        if ((missed || item.status == node_status::up) && !change.reached_by.contains(id)) names.push_back(item.name);
    }
    return names;
}

}  // namespace

std::string against_links(const fold& at, const cluster_config& wanted) {
    if (!at.state.former_links || !links_are_replaced(at.state.config.cluster, wanted)) return {};
    std::string names;
    for (const auto& name : still_without(at.state)) names += (names.empty() ? "" : ", ") + name;
    return "the heartbeat links are still changing from those of the configuration before (" + names +
           " not reached by all yet): try again in some seconds";
}

void keep_links_of(fold& at, const cluster_config& former) {
    if (mutated(mutation::replace_links_at_once)) return;
    if (!links_are_replaced(former, at.state.config.cluster)) return;
    replaced_links kept;
    kept.since = at.index;
    kept.by = at.by("cluster apply");
    kept.text = print_configuration({former, {}});
    for (const auto& [id, item] : at.state.nodes)
        if (item.status == node_status::up) kept.there.insert(id);
    at.state.former_links = std::move(kept);
}

void end_replaced_links(state& current, applied& outcome) {
    if (!current.former_links || !still_without(current).empty()) return;
    current.former_links.reset();
    outcome.links_changed = true;
}

std::vector<cluster_config> state::link_configurations() const {
    std::vector<cluster_config> list{config.cluster};
    if (!former_links) return list;
    if (auto former = parse_canonical(former_links->text)) list.push_back(std::move(former->cluster));
    return list;
}

// ---- links_reached ------------------------------------------------------------------------------

void apply(fold& at, const links_reached& body) {
    if (at.life(body.node, body.boot) == nullptr) return;
    if (!at.state.former_links || at.state.former_links->since != body.since)
        return at.refuse("that change of the heartbeat links is over already");
    at.state.former_links->reached_by.insert(body.node);
}

void describe(story& told, const links_reached& body) {
    if (told.state.former_links)
        return told.say("links_reached",
                        "node " + told.node(body.node) + " reaches the others by the new heartbeat links");
    std::string absent;
    for (const auto& [id, item] : told.state.nodes)
        if (item.status != node_status::up) absent += (absent.empty() ? "" : ", ") + item.name;
    std::string text = " reach each other by the new heartbeat links: the former ones are closed";
    told.say("links_reached",
             absent.empty() ? "all nodes" + text : "the nodes that are up" + text + ". Not tried: " + absent);
}

// ---- links_back ---------------------------------------------------------------------------------

// Nothing may stand against this, because the nodes may not reach each other without it.
void apply(fold& at, const links_back& body) {
    if (!at.state.former_links || at.state.former_links->since != body.since)
        return at.refuse("that change of the heartbeat links is over already");
    auto parsed = parse_canonical(body.text);
    at.state.former_links.reset();
    at.outcome.links_changed = true;
    if (!parsed) return at.refuse(parsed.error().message);
    take_configuration(at, {body.text, {}}, std::move(*parsed));
    at.state.alarms[subject_of(alarm_kind::links_taken_back)] = {
        "the new heartbeat links were taken back: " + body.reason, at.entry.when};
}

void describe(story& told, const links_back& body) {
    told.say("links_taken_back", "the former heartbeat links are in force again: " + body.reason);
}

}  // namespace mainstay::cluster
