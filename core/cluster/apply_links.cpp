// D15: an entry that replaces the heartbeat links is only known to be committed by messages on them. So the former ones
// stay in use until every node that is up has reached all others by the new ones; and if that does not come true, the
// change is taken back.
#include <algorithm>

#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "cluster/fold.hpp"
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

std::string fold::against_links(const cluster_config& wanted) const {
    if (!state_.former_links || !links_are_replaced(state_.config.cluster, wanted)) return {};
    std::string names;
    for (const auto& name : still_without(state_)) names += (names.empty() ? "" : ", ") + name;
    return "the heartbeat links are still changing from those of the configuration before (" + names +
           " not reached by all yet): try again in some seconds";
}

void fold::keep_links_of(const cluster_config& former) {
    if (mutated(mutation::replace_links_at_once)) return;
    if (!links_are_replaced(former, state_.config.cluster)) return;
    replaced_links kept;
    kept.since = index_;
    kept.by = by("cluster apply");
    kept.text = print_configuration({former, {}});
    for (const auto& [id, item] : state_.nodes)
        if (item.status == node_status::up) kept.there.insert(id);
    state_.former_links = std::move(kept);
}

void fold::on(const links_reached& body) {
    if (life(body.node, body.boot) == nullptr) return;
    if (!state_.former_links || state_.former_links->since != body.since)
        return refuse("that change of the heartbeat links is over already");
    state_.former_links->reached_by.insert(body.node);
}

// It changes nothing but how nodes reach each other: nothing that runs stands against it.
void fold::on(const links_back& body) {
    if (!state_.former_links || state_.former_links->since != body.since)
        return refuse("that change of the heartbeat links is over already");
    auto parsed = parse_canonical(body.text);
    state_.former_links.reset();
    outcome_.links_changed = true;
    if (!parsed) return refuse(parsed.error().message);
    take_configuration({body.text, {}}, std::move(*parsed));
    state_.alarms["heartbeat links"] = {"the new heartbeat links were taken back: " + body.reason, item_.when};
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

}  // namespace mainstay::cluster
