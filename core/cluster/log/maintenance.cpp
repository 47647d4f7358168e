// Maintenance: failures of a package are ignored (SG 7.2).
#include <algorithm>

#include "cluster/dependents.hpp"
#include "cluster/log/fold.hpp"
#include "model/partial_start.hpp"

namespace mainstay::cluster {
namespace {

// Where the package would be in maintenance; 0, and refused, when that can't be.
node_id maintenance_node(fold& at, const std::string& name, const package_state& item, const std::string& node) {
    if (item.active()) {
        if (!node.empty() && at.state.find_node(node) != item.owner) {
            at.refuse("package " + name + " runs on " + at.state.node_name(item.owner) + ", not on " + node);
            return {};
        }
        return item.owner;
    }
    auto id = at.state.find_node(node);
    auto list = at.state.candidates(name, *at.state.find_package(name));
    if (node.empty()) {
        at.refuse("package " + name + " is down: --node says where it may be started in maintenance");
    } else if (!id) {
        at.refuse("there is no node " + node + " in the configuration");
    } else if (!std::ranges::contains(list, id)) {
        at.refuse("node " + node + " is not in the node list of package " + name);
    } else if (auto pinned = at.state.against_pin(name, id); !pinned.empty()) {
        at.refuse("package " + name + " may not be started on " + node + ": " + pinned);
    } else if (!at.state.may_host(id)) {
        at.refuse("node " + node + " can't run packages now");
    } else {
        return id;
    }
    return {};
}

}  // namespace

void end_maintenance(state& current, const std::string& name, package_state& item) {
    if (!item.maintained) return;
    // Nobody would start these parts again. The halt of the node may be taken back before it reaches this package.
    if (item.phase == package_phase::running && !item.maintained->services_down.empty() && item.wish.halt_by.empty())
        item.wish.halt_by = "the end of its maintenance, " + *item.maintained->services_down.begin() + " is down";
    item.maintained.reset();
    // A package that was started partly may run only in maintenance (SG 7.2).
    if (current.runs_partly(name) != nullptr) {
        if (item.wish.halt_by.empty()) item.wish.halt_by = "the end of its maintenance, it runs partly";
    } else if (current.partial_starts.contains(name)) {
        item.wish.node = node_id{};
        item.wish.by.clear();
    }
    current.alarms.erase(subject_of(alarm_kind::maintenance_overdue, name));
}

void end_maintenance_on(state& current, node_id node) {
    for (auto& [name, item] : current.packages)
        if (item.maintained && item.maintained->node == node) end_maintenance(current, name, item);
}

// ---- package_maintenance ------------------------------------------------------------------------

void apply(fold& at, const package_maintenance& body) {
    const auto* config = at.state.find_package(body.package);
    if (config != nullptr && config->everywhere())
        return at.refuse("package " + body.package + " is no failover package: maintenance is for those");
    auto* item = at.package(body.package);
    if (item == nullptr) return;
    const auto& name = body.package;
    if (!body.on) {
        if (!item->maintained) return at.refuse("package " + name + " is not in maintenance");
        if (const auto* partly = at.state.runs_partly(name))
            return at.refuse("package " + name + " was started partly (" + listed(partly->steps) +
                             ") and can't leave maintenance so: hactl package halt " + name + " first");
        auto wrong = at.state.against_leaving_maintenance(name);
        if (wrong.starts_with("service ") && wrong.ends_with(" has ended"))
            return at.refuse("package " + name + " can't leave maintenance: " + wrong + "; hactl package halt " + name +
                             ", then hactl package start. Stop a copy that you have started by hand");
        if (const auto needed = needed_in_maintenance(at.state, name); !wrong.empty() && !needed.empty())
            return at.refuse("package " + name + " can't leave maintenance: " + wrong +
                             "; first hactl package maintenance off " + needed.front());
        if (!wrong.empty())
            return at.refuse("package " + name + " can't leave maintenance: " + wrong +
                             "; repair it, or hactl package halt " + name + " first");
        return end_maintenance(at.state, name, *item);
    }
    if (item->maintained) return at.refuse("package " + name + " is in maintenance already");
    if (auto wrong = against_reason(body.reason); !wrong.empty()) return at.refuse(wrong);
    if (item->phase == package_phase::halt_failed) return at.refuse(after_failed_halt(at.state, name, *item));
    if (item->active() && item->phase != package_phase::running)
        return at.refuse("package " + name + " is " + to_string(item->phase));
    if (item->failing) return at.refuse("package " + name + " has failed and is about to halt");
    if (auto wrong = at.state.against_touching(name); !wrong.empty())
        return at.refuse("package " + name + ": " + wrong);
    // Switching must be off, so that the package does not move when its maintenance ends, in whatever way (SG 7.2).
    if (item->switching) return at.refuse("switching of package " + name + " is on: hactl package disable " + name);
    for (const auto& other : item->active() ? at.state.active_dependents(name) : std::vector<std::string>{})
        if (!at.state.packages[other].maintained)
            return at.refuse("package " + other + " needs it and runs: hactl package halt " + package_of(other) +
                             ", or put that into maintenance first");
    auto node = maintenance_node(at, name, *item, body.node);
    if (!node) return;
    item->maintained = maintenance{node, at.by(body.reason), body.until, {}};
    item->wish.node = item->wish.avoid = node_id{};
    item->wish.anywhere = false;
}

void describe(story& told, const package_maintenance& body) {
    auto text =
        std::string("package maintenance ") + (body.on ? "on " : "off ") + told.package_on(body.package, body.node);
    told.say(body.on ? "maintenance_on" : "maintenance_off", text + (body.reason.empty() ? "" : ": " + body.reason));
}

std::string already_so(const state& current, const package_maintenance& asked) {
    if (const auto found = current.packages.find(asked.package);
        asked.on && found != current.packages.end() && found->second.maintained) {
        const auto& known = *found->second.maintained;
        const bool is_same = known.until == asked.until && (asked.reason.empty() || asked.reason == known.by.reason) &&
                             (asked.node.empty() || current.find_node(asked.node) == known.node);
        return is_same ? "package " + asked.package + " is in maintenance already" : "";
    }
    bool so = !asked.on &&
              all_instances(current, asked.package, "", [](const auto&, const auto& item) { return !item.maintained; });
    return so ? "package " + asked.package + " is not in maintenance" : "";
}

// ---- parts_look ---------------------------------------------------------------------------------

void apply(fold& at, const parts_look& body) {
    auto* item = at.package(body.package);
    if (item == nullptr) return;
    if (!item->maintained) return at.refuse("package " + body.package + " is not in maintenance");
    auto& known = *item->maintained;
    if (body.asked) {
        known.looked = std::max(known.looked, body.asked);
    } else {
        known.look = at.index;
    }
}

void describe(story& told, const parts_look& body) {
    told.out.package = body.package;
    told.say("parts_looked_at",
             "the parts of package " + body.package + (body.asked ? " have been" : " are") + " looked at");
}

// Nobody waits for a node that is gone, nor for a package that has ended meanwhile.
verdict done(const waiting& now, const parts_look& asked) {
    auto found = now.state.packages.find(asked.package);
    bool known = found != now.state.packages.end() && found->second.maintained;
    auto owner = known ? now.state.nodes.find(found->second.owner) : now.state.nodes.end();
    bool answers = known && found->second.phase == package_phase::running && owner != now.state.nodes.end() &&
                   owner->second.status == node_status::up;
    if (answers && found->second.maintained->awaits_look()) return {};
    return verdict::done("the parts of package " + asked.package + " have been looked at");
}

// ---- service_down -------------------------------------------------------------------------------

void apply(fold& at, const service_down& body) {
    auto* item = at.generation(body.package, body.generation);
    if (item == nullptr) return;
    if (item->maintained) {
        item->maintained->services_down.insert(body.service);
        return;
    }
    // The service ended just before the maintenance did, whose end was already decided. Its node has left the service
    // alone, and nobody would start it again. So the leader halts the package.
    if (item->phase != package_phase::running || item->failing) return;
    auto reason = "service_failed: service " + body.service + " has ended (" + body.detail + ") as maintenance ended";
    at.state.alarms[subject_of(alarm_kind::package_failed, body.package)] = {
        "package " + body.package + " on " + at.state.node_name(item->owner) + ": " + reason, at.entry.when};
    item->node_off[item->owner] = at.by(reason);
    item->phase_by = at.by(reason);
    item->failed = item->failing = true;
}

void describe(story& told, const service_down& body) {
    told.generation(body.package, body.generation);
    told.out.details.emplace_back("service", body.service);
    told.say("service_down",
             "service " + body.service + " of " + body.package + " has ended (" + body.detail + "), in maintenance");
}

}  // namespace mainstay::cluster
