// A pin says where a package may be started, for a time or until further notice. A package that runs elsewhere goes on
// until it is moved, is halted or fails.
#include <algorithm>

#include "cluster/log/fold.hpp"
#include "cluster/newer_keywords.hpp"

namespace mainstay::cluster {
namespace {

void unpin(fold& at, const package_pin& body) {
    const auto* held = at.state.find_pin(body.package);
    if (held == nullptr) return at.refuse("package " + body.package + " is not pinned");
    // This is not the pin that the leader saw, so its time is not over.
    if (body.until && held->until != body.until) return at.refuse("that pin of package " + body.package + " is over");
    at.state.pins.erase(body.package);
}

}  // namespace

void prune_pins(fold& at) {
    std::erase_if(at.state.pins, [&](const auto& item) {
        const auto* config = at.state.find_package(item.first);
        if (config == nullptr || config->everywhere()) return true;
        auto list = at.state.candidates(item.first, *config);
        return !std::ranges::contains(list, item.second.node);
    });
}

void apply(fold& at, const package_pin& body) {
    const auto& name = body.package;
    if (auto wrong = against_newer_command(at.state, body); !wrong.empty()) return at.refuse(wrong);
    const auto* config = !name.contains('@') ? at.state.find_package(name) : nullptr;
    if (config == nullptr) return at.refuse("there is no package " + name + " in the configuration");
    if (config->everywhere())
        return at.refuse("package " + name + " runs on several nodes at once: pins are for failover packages");
    auto* item = at.package(name);
    if (item == nullptr) return;
    if (body.node.empty()) return unpin(at, body);
    if (auto wrong = against_reason(body.reason); !wrong.empty()) return at.refuse(wrong);
    auto node = at.state.find_node(body.node);
    if (!node) return at.refuse("there is no node " + body.node + " in the configuration");
    auto list = at.state.candidates(name, *config);
    if (!std::ranges::contains(list, node))
        return at.refuse("node " + body.node + " is not in the node list of package " + name);
    if (auto wrong = at.state.against_pin(name, node); !wrong.empty())
        return at.refuse("package " + name + " can't be pinned to " + body.node + ": " + wrong);
    if (item->maintained && item->maintained->node != node)
        return at.refuse("package " + name + " is in maintenance on " + at.state.node_name(item->maintained->node) +
                         ": hactl package maintenance off " + name);
    at.state.pins[name] = pin{node, at.by(body.reason), body.until};
    // The newest command counts: a wish for another node is taken back, unless the package is already starting there.
    bool begun = item->phase == package_phase::starting && item->wish.node == item->owner;
    if (item->wish.node && item->wish.node != node && !begun) {
        item->wish.node = node_id{};
        item->wish.anywhere = true;
    }
    if (item->wish.avoid == node) item->wish.avoid = node_id{};
}

void describe(story& told, const package_pin& body) {
    auto text = std::string("package ") + (body.node.empty() ? "unpin " : "pin ") + body.package +
                (body.node.empty() ? "" : " to " + body.node);
    told.package_on(body.package, body.node);
    told.say(body.node.empty() ? "package_unpinned" : "package_pinned",
             text + (body.reason.empty() ? "" : ": " + body.reason));
}

// A pin halts nothing. If the package runs elsewhere, the administrator has to move it.
verdict done(const waiting& now, const package_pin& asked) {
    auto found = now.state.packages.find(asked.package);
    if (asked.node.empty()) {
        auto next = now.choose(asked.package);
        bool goes = found != now.state.packages.end() && found->second.phase == package_phase::running && next.node &&
                    next.node != found->second.owner;
        return verdict::done(
            "package " + asked.package + " is not pinned any more" +
            (goes ? ", and goes to " + now.state.node_name(next.node) + ": " + next.reason : std::string()));
    }
    auto text = "package " + asked.package + " is pinned to " + asked.node;
    bool elsewhere = found != now.state.packages.end() && found->second.active() &&
                     found->second.owner != now.state.find_node(asked.node);
    if (!elsewhere) return verdict::done(text + ", so it does not fail over to another node");
    if (found->second.phase == package_phase::halt_failed)
        return verdict::done(text + "; it has failed to halt on " + now.state.node_name(found->second.owner) +
                             ", and starts nowhere until hactl package halt " + asked.package + " succeeds");
    return verdict::done(text + "; it runs on " + now.state.node_name(found->second.owner) +
                         " and stays there until it is halted or fails: hactl package move " + asked.package + " " +
                         asked.node);
}

std::string already_so(const state& current, const package_pin& asked) {
    bool so =
        asked.node.empty() && current.packages.contains(asked.package) && current.find_pin(asked.package) == nullptr;
    return so ? "package " + asked.package + " is not pinned" : "";
}

}  // namespace mainstay::cluster
