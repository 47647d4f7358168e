// Detached nodes: their packages run on without the cluster (SG 7.4).
#include <algorithm>

#include "cluster/log/fold.hpp"
#include "cluster/newer_keywords.hpp"
#include "cluster/staying.hpp"

namespace mainstay::cluster {
namespace {

std::string in_maintenance(const std::string& package, const std::string& node) {
    return "package " + package + " is in maintenance on " + node + ": hactl package maintenance off " + package;
}

// A reload and an upgrade detach their node for some seconds. cmake/service-steps writes these reasons.
bool ends_by_itself(const detachment& item, const std::string& node) {
    const auto& reason = item.by.reason;
    bool by_service = reason.starts_with("systemctl reload on ") || reason.starts_with("upgrade to ");
    return !item.attach_asked_by.empty() || (by_service && reason.ends_with(" on " + node));
}

// Nothing may be under way on the node, because after the detach nobody would finish it.
std::string against_detaching(const fold& at, node_id id) {
    const auto& node = at.state.nodes.at(id);
    if (at.state.is_detached(id)) return "node " + node.name + " is detached already";
    if (node.status != node_status::up) return "node " + node.name + ' ' + words_of_absence(at.state, id);
    if (at.state.too_old(id)) return "node " + node.name + " is too old for the cluster's feature level";
    // An upgrade takes this sentence as its permission to stop the service.
    if ((node.halted || at.state.halted) && !runs_something(at.state, id))
        return "node " + node.name + " is halted: it runs nothing that could be detached";
    if (at.state.halted) return "the cluster is halted: hactl cluster run";
    if (node.power_away) return "node " + node.name + " is on battery and gives its packages away";
    if (!node.fence_asked_by.empty()) return "node " + node.name + " is about to be fenced";
    for (const auto& [name, item] : at.state.packages) {
        if (item.maintained && item.maintained->node == id) return in_maintenance(name, node.name);
        if (!item.active() || item.owner != id) continue;
        if (item.phase == package_phase::halt_failed)
            return "package " + name + " failed to halt on " + node.name +
                   ": clean up there, then hactl package halt " + package_of(name);
        if (item.phase != package_phase::running || item.failing || !item.wish.halt_by.empty() || item.wish.node ||
            item.wish.avoid)
            return "package " + name + " is " +
                   (item.phase == package_phase::running ? "about to leave" : to_string(item.phase)) + " on " +
                   node.name + ": wait until it is through";
    }
    return node.halted ? "node " + node.name + " is being halted: wait until it is through" : "";
}

// Refused when there is no such node.
std::vector<node_id> named_or_all(fold& at, const std::string& name) {
    std::vector<node_id> list;
    if (name.empty()) {
        for (const auto& [id, node] : at.state.nodes) list.push_back(id);
    } else if (auto id = at.state.find_node(name)) {
        list.push_back(id);
    } else {
        at.refuse("there is no node " + name + " in the configuration");
    }
    return list;
}

bool has_nothing_to_detach(const fold& at, node_id id) {
    const auto& node = at.state.nodes.at(id);
    bool runs = runs_something(at.state, id);
    return at.state.is_detached(id) || (!runs && (node.status != node_status::up || node.halted));
}

}  // namespace

// ---- node_detach --------------------------------------------------------------------------------

void apply(fold& at, const node_detach& body) {
    if (auto wrong = against_newer_command(at.state, body); !wrong.empty()) return at.refuse(std::move(wrong));
    if (auto wrong = against_reason(body.reason); !wrong.empty()) return at.refuse(std::move(wrong));
    auto list = named_or_all(at, body.node);
    // When the whole cluster is detached, nodes that are away and run nothing are skipped.
    if (body.node.empty()) std::erase_if(list, [&](node_id id) { return has_nothing_to_detach(at, id); });
    if (list.empty() && at.outcome.accepted) return at.refuse("there is no node that could be detached");
    for (auto id : list)
        if (auto wrong = against_detaching(at, id); !wrong.empty()) return at.refuse(std::move(wrong));
    for (auto id : list) {
        at.state.detached[id] = {at.by(body.reason), at.index, false, {}};
        touch_packages_of(at, id);
    }
}

void describe(story& told, const node_detach& body) {
    told.out.node = body.node;
    told.say("node_detached", (body.node.empty() ? "cluster detach" : "node detach " + body.node) +
                                  (body.reason.empty() ? "" : ": " + body.reason));
}

// The command waits until the nodes know that they are detached. Before that their services must not be stopped.
verdict done(const waiting& now, const node_detach& asked) {
    bool holds =
        asked.node.empty() ? !now.state.detached.empty() : now.state.is_detached(now.state.find_node(asked.node));
    if (!holds)
        return verdict::failed((asked.node.empty() ? "the cluster" : "node " + asked.node) + " was attached again");
    for (const auto& [id, node] : now.state.nodes) {
        auto item = now.state.detached.find(id);
        bool stays = item == now.state.detached.end() ? !runs_something(now.state, id)
                                                      : !ends_by_itself(item->second, node.name);
        if (asked.node.empty() && !stays)
            return verdict::failed("node " + node.name +
                                   " does NOT stay detached: a reload, an upgrade or an attach was under way there. "
                                   "The other nodes are detached. When it is attached: hactl node detach " +
                                   node.name);
    }
    for (const auto& [id, item] : now.state.detached) {
        const auto& node = now.state.nodes.at(id);
        if (item.let_go || (!asked.node.empty() && node.name != asked.node)) continue;
        if (node.status == node_status::up) return {};
        return verdict::failed("node " + node.name + ' ' + words_of_absence(now.state, id) +
                               " and may not know yet that it is detached: its packages may be halted there. The "
                               "detach stays in force. They start elsewhere only after: hactl node fence " +
                               node.name);
    }
    const std::string is_detached = " is detached: its packages run on, nobody watches them";
    if (!asked.node.empty()) return verdict::done("node " + asked.node + is_detached);
    // All detached nodes keep their votes, also when their service stops.
    return verdict::done("the cluster" + is_detached +
                         (now.state.detached.size() < 2
                              ? ""
                              : ". While Mainstay is stopped on half of the voters, a machine "
                                "that reboots does not start its packages again"));
}

// ---- node_attach --------------------------------------------------------------------------------

void apply(fold& at, const node_attach& body) {
    auto list = named_or_all(at, body.node);
    if (list.empty()) return;
    if (body.node.empty()) std::erase_if(list, [&](node_id id) { return !at.state.is_detached(id); });
    if (list.empty()) return at.refuse("no node is detached");
    if (!body.node.empty() && !at.state.is_detached(list.front()))
        return at.refuse("node " + body.node + " is not detached");
    for (auto id : list) {
        at.state.detached[id].attach_asked_by = at.entry.actor;
        touch_packages_of(at, id);
    }
}

void describe(story& told, const node_attach& body) {
    told.out.node = body.node;
    told.say("attach_asked", body.node.empty() ? "cluster attach" : "node attach " + body.node);
}

// A node that is away attaches when it is back: nobody can wait for that. The node that is asked is not away, even
// if the log does not have its new start yet.
verdict done(const waiting& now, const node_attach& asked) {
    std::string later;
    for (const auto& [id, item] : now.state.detached) {
        const auto& node = now.state.nodes.at(id);
        if (!asked.node.empty() && node.name != asked.node) continue;
        bool there = node.status == node_status::up || id == now.self;
        if (there && item.attach_asked_by.empty())
            return verdict::failed("node " + node.name + " was detached again by " + item.by.actor);
        if (there) return {};
        later += (later.empty() ? "" : ", ") + node.name;
    }
    if (!later.empty())
        return verdict::done(later + " will attach as soon as the service runs there again and is heard");
    return verdict::done(asked.node.empty() ? "the cluster is attached" : "node " + asked.node + " is attached");
}

std::string already_so(const state& current, const node_attach& asked) {
    if (asked.node.empty()) return current.detached.empty() ? "no node is detached" : "";
    auto id = current.find_node(asked.node);
    return id && !current.is_detached(id) ? "node " + asked.node + " is not detached" : "";
}

// ---- detachment_report --------------------------------------------------------------------------

// A report from a life that is over counts for nothing: the lease may not bind the next life yet.
void apply(fold& at, const detachment_report& body) {
    auto* node = at.life(body.node, body.boot);
    if (node == nullptr) return;
    auto found = at.state.detached.find(body.node);
    if (found == at.state.detached.end() || found->second.since != body.detachment)
        return at.refuse("that detachment of node " + node->name + " is over already");
    if (!body.attached) {
        found->second.let_go = true;
        return;
    }
    if (found->second.attach_asked_by.empty()) return at.refuse("node " + node->name + " was not asked to attach");
    at.state.detached.erase(found);
    touch_packages_of(at, body.node);
}

void describe(story& told, const detachment_report& body) {
    if (body.attached) return told.say("node_attached", "node " + told.node(body.node) + " is attached again");
    told.say("node_let_go", "node " + told.node(body.node) + " lets its packages be");
}

}  // namespace mainstay::cluster
