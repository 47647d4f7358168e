// Heartbeat links as machines have them: what a node's log and file say, and addresses that are there or not. A
// datagram arrives where both ends have a socket for it.
#include <algorithm>

#include "cluster/configuration.hpp"
#include "sim/machine.hpp"

namespace mainstay::sim {

namespace {

std::string address_of(const link_end& end) {
    for (const auto& item : end.params)
        if (item.name == "address") return item.value;
    return {};
}

const link_end* own_end(const link_in_use& link, const std::string& name) {
    auto found =
        std::find_if(link.ends.begin(), link.ends.end(), [&name](const auto& item) { return item.node == name; });
    return found == link.ends.end() ? nullptr : &*found;
}

}  // namespace

void world::file(const std::string& name, const std::string& text) {
    auto parsed = cluster::parse_canonical(text);
    if (!parsed) return violated("a cluster.conf that can't be read: " + parsed.error().message);
    auto& where = at(name);
    where.file = std::move(parsed->cluster);
}

void world::address(const std::string& name, const std::string& address, bool there) {
    say(at(name), (there ? "has address " : "LACKS ADDRESS ") + address);
    if (there) {
        at(name).lacks.erase(address);
    } else {
        at(name).lacks.insert(address);
    }
    ways_.clear();
}

void world::drop_above(const std::string& name, std::size_t size) { at(name).datagram_max = size; }

void world::hold_back(const std::string& from, duration pace) {
    say(at(from), "ITS DATAGRAMS ARE HELD BACK");
    held_back_.try_emplace(from);
    after(pace, [this, from, pace] { pass_one(from, pace); });
}

void world::pass_one(const std::string& from, duration pace) {
    auto queues = held_back_.find(from);
    if (queues == held_back_.end()) return;
    for (auto& [to, queue] : queues->second) {
        if (queue.empty()) continue;
        auto data = std::move(queue.front());
        queue.pop_front();
        if (at(to).power) deliver(at(to), node::datagram{"net", std::move(data), from});
    }
    after(pace, [this, from, pace] { pass_one(from, pace); });
}

void world::let_through(const std::string& from) {
    say(at(from), "its datagrams are let through");
    auto queues = std::exchange(held_back_[from], {});
    held_back_.erase(from);
    for (auto& [to, queue] : queues)
        for (auto& data : queue)
            if (at(to).power) deliver(at(to), node::datagram{"net", std::move(data), from});
}

void world::use_links(machine& where, const std::vector<cluster_config>& configurations) {
    where.links = links_in_use(configurations, where.name);
    ways_.clear();
}

// From one of its addresses to one that the other listens at, and is not passed over there.
bool world::has_way(const machine& from, const machine& to, bool by_new) const {
    for (const auto& link : from.links) {
        const auto* own = own_end(link, from.name);
        if (own == nullptr || from.lacks.contains(address_of(*own)) || (by_new && !link.current)) continue;
        for (const auto& end : link.ends) {
            auto target = address_of(end);
            if (end.node != to.name || to.lacks.contains(target) || (by_new && !end.current)) continue;
            for (const auto& other : to.links) {
                const auto* there = own_end(other, to.name);
                if (there == nullptr || address_of(*there) != target) continue;
                if (std::any_of(other.ends.begin(), other.ends.end(),
                                [&](const auto& item) { return address_of(item) == address_of(*own); }))
                    return true;
            }
        }
    }
    return false;
}

bool world::joined(const machine& from, const machine& to) {
    auto [known, fresh] = ways_.try_emplace({&from, &to}, false);
    if (fresh) known->second = has_way(from, to, false);
    return known->second;
}

void world::act(machine& where, const node::links_wanted& item) {
    auto configurations = where.daemon->links().configurations(where.daemon->look());
    if (item.own_file) configurations.push_back(where.own_file);
    use_links(where, configurations);
    bool probes = item.since && item.since != where.links_since;
    where.links_since = item.since;
    where.reached.clear();
    if (item.since) count("mark_links_overlap");
    // Not within the turn: its other outputs come first.
    if (probes)
        after(duration{1'000},
              [this, &where, life = where.daemon_life, since = item.since] { probe_links(where, life, since); });
}

// As the heartbeat thread asks: who answers is told to the core once.
void world::probe_links(machine& where, std::uint64_t life, log_index since) {
    constexpr duration period{200'000};
    if (where.daemon_life != life || where.links_since != since) return;
    std::set<std::string> reached = where.reached;
    for (const auto& [name, other] : machines_) {
        bool apart = where.links_down || other->links_down || cuts_.contains({where.name, name}) ||
                     cuts_.contains({name, where.name});
        if (name != where.name && other->daemon && !apart && has_way(where, *other, true) && joined(*other, where))
            reached.insert(name);
    }
    if (now_ >= where.paused_until && reached != where.reached) {
        where.reached = std::move(reached);
        step(where, links_as_seen(where));
    }
    after(period, [this, &where, life, since] { probe_links(where, life, since); });
}

void world::misses_on_a_link(const std::string& name, const std::string& other) {
    auto seen = links_as_seen(at(name));
    if (!other.empty()) seen.missed.insert(other);
    deliver(at(name), std::move(seen));
}

node::links_seen world::links_as_seen(const machine& where) const {
    node::links_seen seen;
    seen.links = {{"net", where.links_told ? "interface eth0 is set down" : ""}};
    seen.since = where.links_since;
    seen.reached.assign(where.reached.begin(), where.reached.end());
    return seen;
}

}  // namespace mainstay::sim
