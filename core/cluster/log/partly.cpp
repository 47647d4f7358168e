// A package in maintenance is started partly (SG 7.2), and restarts of services are counted anew.

#include "cluster/log/fold.hpp"
#include "model/partial_start.hpp"

namespace mainstay::cluster {

void prune_partial_starts(state& current) {
    std::erase_if(current.partial_starts, [&current](const auto& entry) {
        const auto& [name, item] = entry;
        auto found = current.packages.find(name);
        if (found == current.packages.end()) return true;
        const auto& package = found->second;
        bool asked = !package.active() && package.maintained && package.wish.node &&
                     item.generation.value == package.generation.value + 1;
        return !asked && current.runs_partly(name) == nullptr;
    });
}

// ---- partial_start_asked ------------------------------------------------------------------------

void apply(fold& at, const partial_start_asked& body) {
    if (at.instances(body.package).empty()) return;
    const auto& name = body.package;
    const auto& config = *at.state.find_package(name);
    if (config.everywhere())
        return at.refuse("package " + name + " is no failover package: only those are started partly, in maintenance");
    const auto& item = at.state.packages[name];
    if (!item.maintained)
        return at.refuse("package " + name + " is not in maintenance, where alone it may be started partly: " +
                         (item.switching ? "hactl package disable " + name + ", then " : "") +
                         "hactl package maintenance on " + name + " --node NODE");
    if (item.active())
        return at.refuse("package " + name + " is " + to_string(item.phase) + " on " + at.state.node_name(item.owner) +
                         ": hactl package halt " + name + " first");
    if (body.last.empty() && body.without.empty())
        return at.refuse("nothing is left out: hactl package start " + name + " starts all of it");
    auto steps = chosen_steps(config, body.last, body.without);
    if (!steps) return at.refuse(steps.error().message);
    if (!run_failover(at, name, body.node)) return;
    at.state.partial_starts[name] = {{item.generation.value + 1}, std::move(*steps)};
}

void describe(story& told, const partial_start_asked& body) {
    auto text = "package start " + told.package_on(body.package, body.node);
    if (!body.last.empty()) text += " up to " + body.last;
    for (const auto& step : body.without) text += (&step == body.without.data() ? " without " : ", ") + step;
    told.say("package_start_asked", text);
}

verdict done(const waiting& now, const partial_start_asked& asked) { return wait_for_run(now, asked.package); }

// ---- partial_halt_asked -------------------------------------------------------------------------

void apply(fold& at, const partial_halt_asked& body) {
    auto list = at.instances(body.package);
    if (list.empty()) return;
    const auto& name = list.front();
    if (at.state.runs_partly(name) == nullptr)
        return at.refuse("package " + body.package +
                         (at.state.packages[name].active()
                              ? " was not started partly: hactl package halt " + body.package + " halts all of it"
                              : " is not active"));
    if (nothing_needs(at, name, *at.state.find_package(body.package), false) && may_halt_there(at, name))
        stop(at, name);
}

void describe(story& told, const partial_halt_asked& body) {
    told.say("package_halt_asked", "package halt " + told.package_on(body.package, "") + ", of what was started");
}

verdict done(const waiting& now, const partial_halt_asked& asked) { return wait_for_halt(now, asked.package, ""); }

// ---- restarts_reset -----------------------------------------------------------------------------

// Without this command a smaller service_restart is refused until the package is halted (SG 3.11).
void apply(fold& at, const restarts_reset& body) {
    auto list = at.instances(body.package);
    if (list.empty()) return;
    const auto& config = *at.state.find_package(body.package);
    std::string known;
    bool found = body.service.empty();
    for (const auto& service : config.services) {
        known += (known.empty() ? "" : ", ") + service.name;
        found = found || service.name == body.service;
    }
    if (!found || known.empty())
        return at.refuse("package " + body.package + " has no service" + (found ? "" : " " + body.service) +
                         (known.empty() ? "" : "; it has " + known));
    auto id = body.node.empty() ? node_id{} : at.state.find_node(body.node);
    if (!body.node.empty() && !id) return at.refuse("there is no node " + body.node + " in the configuration");
    bool any = false;
    for (const auto& name : list) {
        auto& item = at.state.packages[name];
        bool there = !id || (item.active() ? item.owner == id : name == instance_name(config, body.node));
        if (!there) continue;
        any = true;
        body.service.empty() ? item.restarts.clear() : static_cast<void>(item.restarts.erase(body.service));
    }
    if (!any) at.refuse("package " + body.package + " does not run on " + body.node);
}

void describe(story& told, const restarts_reset& body) {
    told.say("restarts_reset", "restarts of " + (body.service.empty() ? "all services" : "service " + body.service) +
                                   " of " + told.package_on(body.package, body.node) + " are counted anew");
}

}  // namespace mainstay::cluster
