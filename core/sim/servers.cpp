// What becomes of a server behind a plugin (PACKAGE/RESOURCE): it dies at any age, breaks and goes on, outlives a stop
// that said OK, is slow to stop, or is dead while its status says that it runs.
#include "sim/machine.hpp"

namespace mainstay::sim {

using node::call_outcome;

namespace {

constexpr duration server_life_max{60'000'000};

// Addresses and storage have two words there.
bool is_server(const std::string& instance) { return instance.contains('/') && !instance.contains(' '); }

}  // namespace

void world::server_begins(machine& where, const std::string& instance) {
    if (!is_server(instance)) return;
    auto& now = where.servers[instance];
    now = {now.starts + 1};
    bool dies = weather_.server_death > 0 && servers_.chance(weather_.server_death);
    bool breaks = weather_.server_breaks > 0 && servers_.chance(weather_.server_breaks);
    if (!dies && !breaks) return;
    bool phantom = dies && servers_.chance(0.1);
    auto when = servers_.between(duration{1'000}, servers_.chance(0.5) ? server_life_max / 20 : server_life_max);
    after(when, [this, &where, life = where.life, number = now.starts, instance, dies, phantom] {
        auto& server = where.servers[instance];
        auto package = instance.substr(0, instance.find('/'));
        bool same = where.life == life && server.starts == number && where.resources[package].contains(instance);
        if (!same) return;
        count(dies ? "fault_server_death" : "fault_server_broken");
        say(where, (dies ? "dies: " : "breaks: ") + instance + (phantom ? ", and its status does not see it" : ""));
        server.broken = !dies;
        server.phantom = phantom;
        if (dies) where.resources[package].erase(instance);
    });
}

// True: it goes on, whatever its plugin says.
bool world::outlives_stop(machine& where, const std::string& instance) {
    bool told = outliving_.contains(instance);
    bool drawn = weather_.server_stays > 0 && is_server(instance) && servers_.chance(weather_.server_stays);
    if (!told && !drawn) return false;
    count("fault_server_stays");
    // One in two was started by somebody else for the plugin: no mark of ours leads to it.
    where.servers[instance].out_of_reach = told ? outliving_.at(instance) : servers_.chance(0.5);
    return true;
}

void world::stop_ends(machine& where, const std::string& package, const std::string& part, duration wait,
                      std::function<void()> end) {
    if (weather_.slow_stop == 0 || !servers_.chance(weather_.slow_stop)) return after(wait, std::move(end));
    count("fault_slow_stop");
    const auto number = ++order_;
    where.slow_stops[number] = {package, part, std::move(end)};
    after(servers_.between(duration{1'000'000}, duration{12'000'000}), [&where, number] {
        if (auto stop = where.slow_stops.extract(number)) stop.mapped().end();
    });
}

void world::act(machine& where, const node::kill_servers& item) {
    (void)servers_end(where, {{}, item.package, item.part});
    if (item.part.empty()) where.leavings.erase(item.package);
    std::erase_if(where.slow_stops, [&](const auto& each) {
        const auto& stop = each.second;
        if (stop.package != item.package || (!item.part.empty() && stop.part != item.part)) return false;
        count("mark_stop_hurried");
        after(servers_.between(duration{1'000}, duration{100'000}), stop.end);
        return true;
    });
}

// What the guard finds of it by their marks is ended. True when there was any.
bool world::servers_end(machine& where, const node::clear_package& item) {
    auto held = where.resources.find(item.package);
    if (held == where.resources.end()) return false;
    return std::erase_if(held->second, [&](const auto& instance) {
               bool asked = item.part.empty() || instance == item.package + "/" + item.part;
               return is_server(instance) && asked && !where.servers[instance].out_of_reach;
           }) > 0;
}

call_outcome world::status_of(machine& where, const std::string& instance) {
    auto held = where.resources.find(instance.substr(0, instance.find('/')));
    bool there = held != where.resources.end() && held->second.contains(instance);
    if (!is_server(instance)) return there ? call_outcome::ok : call_outcome::not_running;
    const auto& server = where.servers[instance];
    if (server.phantom) return call_outcome::ok;
    return !there ? call_outcome::not_running : server.broken ? call_outcome::failed : call_outcome::ok;
}

void world::server_breaks(const std::string& name, const std::string& instance) {
    say(at(name), "breaks: " + instance);
    at(name).servers[instance].broken = true;
}

std::string world::dead_servers(const std::string& package, const package_config& config) const {
    std::string text;
    for (const auto& [name, where] : machines_) {
        auto held = where->resources.find(package);
        if (held == where->resources.end() || held->second.empty()) continue;
        for (const auto& item : config.resources) {
            auto instance = package + "/" + item.name;
            auto server = where->servers.find(instance);
            if (server == where->servers.end() || server->second.phantom) continue;
            if (!held->second.contains(instance)) text += " lacks " + item.name;
            if (held->second.contains(instance) && server->second.broken) text += " has " + item.name + " broken";
        }
    }
    return text;
}

}  // namespace mainstay::sim
