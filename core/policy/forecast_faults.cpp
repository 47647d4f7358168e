// The faults of nodes, links, packages and scripts in a forecast.
#include <algorithm>

#include "cluster/alarms.hpp"
#include "cluster/configuration.hpp"
#include "cluster/tie_preference.hpp"
#include "model/address.hpp"
#include "policy/forecaster.hpp"
#include "policy/subnet_outage.hpp"

namespace mainstay::policy {

using cluster::package_phase;
using cluster::report;

// The model does not know what nodes do that are separated from each other.
std::string forecaster::against_losing_relay(node_id node) const {
    const auto found = from_.relays.find(node);
    if (found == from_.relays.end()) return {};
    return "this can't be foreseen, and all packages may go down: " + found->second + ". Repair the network first";
}

std::string forecaster::fail(node_id node) {
    auto name = state_.node_name(node);
    out_.happenings.back() = "node " + name + " fails";
    if (!alive(node)) return "node " + name + " is not in the cluster";
    if (auto wrong = against_losing_relay(node); !wrong.empty()) return wrong;
    die(node);
    return {};
}

void forecaster::die(node_id node, const std::string& resets_because) {
    dead_.insert(node);
    // A node that resets itself says so to nobody.
    auto how = resets_because.empty() ? " is gone" : " resets itself: " + resets_because;
    tell("node " + state_.node_name(node) + how, "node_gone", "alarm", node);
    // From now on no lease of this node is acknowledged, whether it was a follower or the leader.
    set_lost_for_sure(node, seen_.now);
    pending next{pending::kind::node_silent, later(times_.member_timeout), node, {}, {}, 0};
    schedule(std::move(next));
}

std::string forecaster::come_back(node_id node) {
    auto name = state_.node_name(node);
    out_.happenings.back() = "node " + name + " returns";
    auto found = state_.nodes.find(node);
    if (found == state_.nodes.end()) return "there is no such node";
    if (alive(node) && found->second.halted)
        return "node " + name + " is heard, but it is halted. To see its return: hactl node run " + name + " --plan";
    if (alive(node)) return "node " + name + " is in the cluster already";
    dead_.erase(node);
    cut_off_.erase(node);
    links_gone_.erase(node);
    std::erase_if(subnets_lost_, [node](const auto& lost) { return lost.first == node; });
    for (auto* flags : {&seen_.silent, &seen_.heard_again, &seen_.heard_dead}) flags->erase(node);
    seen_.lost_for_sure.erase(node);
    consensus::boot_entry life;
    life.node = node;
    life.boot = {found->second.boot.machine + 1, 1};
    life.store = found->second.store ? found->second.store : store_id{node.value};
    life.feature_level = found->second.boot ? found->second.feature_level : state_.feature_level;
    life.watchdog = found->second.watchdog;
    life.when = seen_.wall;
    write(life);
    for (const auto& config : state_.config.cluster.nodes) {
        if (config.name != name) continue;
        for (const auto& subnet : state_.monitored_subnets())
            say(cluster::subnet_seen{node, life.boot, subnet, is_on(config, subnet)}, name);
    }
    return {};
}

std::string forecaster::fail(const std::string& package) {
    out_.happenings.back() = "package " + package + " fails";
    auto found = state_.packages.find(package);
    if (found == state_.packages.end()) return "there is no package " + package + " in the configuration";
    const auto& item = found->second;
    if (item.phase != package_phase::running || !alive(item.owner))
        return "package " + package + " does not run: it is " + to_string(item.phase);
    if (state_.is_detached(item.owner))
        return "package " + package + " is detached on " + state_.node_name(item.owner) + ": nobody would notice";
    auto owner = item.owner;
    out_.happenings.back() += " on " + state_.node_name(owner);
    const auto& services = state_.find_package(package)->services;
    auto service = services.empty() ? "a part of it" : "service " + services.front().name;
    if (item.maintained) {
        say(cluster::service_down{package, item.generation, services.empty() ? package : services.front().name,
                                  "simulated"},
            state_.node_name(owner));
        return {};
    }
    bool resets = !services.empty() && services.front().fail_fast;
    if (resets) die(owner, "service_fail_fast_enabled: " + service + " ended");
    if (!resets) says(package, report::service_failed, service + " ended, no restarts are left");
    return {};
}

std::string forecaster::end_script(const script_ends& item) {
    bool start =
        item.how == report::start_exit_1 || item.how == report::start_exit_2 || item.how == report::start_timeout;
    out_.happenings.back() = "the next " + std::string(start ? "start" : "halt") + " of package " + item.package +
                             " ends with " + to_string(item.how);
    const auto* config = state_.find_package(item.package);
    if (config == nullptr) return "there is no package " + item.package + " in the configuration";
    const auto how = item.how == report::halt_exit_2 && !config->halt_exit_2_is_down ? report::halt_exit_1 : item.how;
    for (const auto& name : state_.instances(*config))
        if (name == item.package || config->name == item.package) script_ends_[{name, start}] = how;
    return {};
}

std::string forecaster::fail_link(const link_fails& item) {
    auto name = state_.node_name(item.node);
    out_.happenings.back() = item.link.empty() ? "all heartbeat links of node " + name + " fail"
                                               : "heartbeat link " + item.link + " of node " + name + " fails";
    if (!alive(item.node)) return "node " + name + " is not in the cluster";
    const bool is_alone = std::none_of(state_.nodes.begin(), state_.nodes.end(), [&](const auto& other) {
        return other.first != item.node && alive(other.first);
    });
    std::string left;
    for (const auto& link : effective_links(state_.config.cluster)) {
        bool here = link.nodes.empty() || std::count(link.nodes.begin(), link.nodes.end(), name) > 0;
        if (here && (item.link.empty() || link.name == item.link)) links_gone_[item.node].insert(link.name);
        // A link that is down at all its other ends leads nowhere.
        auto has_it = [&](const auto& other) {
            return other.first != item.node && alive(other.first) && !links_gone_[other.first].contains(link.name) &&
                   (link.nodes.empty() || std::count(link.nodes.begin(), link.nodes.end(), other.second.name) > 0);
        };
        here = here && (is_alone || std::any_of(state_.nodes.begin(), state_.nodes.end(), has_it));
        if (here && !links_gone_[item.node].contains(link.name)) left += (left.empty() ? "" : ", ") + link.name;
    }
    if (!item.link.empty() && !links_gone_[item.node].contains(item.link))
        return "node " + name + " has no heartbeat link " + item.link;
    if (auto wrong = against_losing_relay(item.node); !wrong.empty()) return wrong;
    if (!left.empty()) {
        tell("node " + name + " is heard over " + left + " alone", "link_down", "warning", item.node);
        lose_subnets(item.node, subnets_gone(item.node));
        for (const auto& subnet : subnets_gone(item.node))
            say(cluster::subnet_seen{item.node, state_.nodes.at(item.node).boot, subnet, false}, name);
        return {};
    }
    for (auto other : losers(item.node)) cut_off(other);
    return {};
}

void forecaster::lose_subnets(node_id node, const std::set<std::string>& subnets) {
    duration wait{0};
    for (const auto& subnet : subnets) {
        subnets_lost_.emplace(node, subnet);
        for (const auto& [name, item] : state_.packages) {
            if (item.owner != node || item.phase != package_phase::running) continue;
            const auto& package = *state_.find_package(name);
            auto is_in_it = [&subnet](const auto& each) { return each.subnet == subnet; };
            if (std::none_of(package.monitored_subnets.begin(), package.monitored_subnets.end(), is_in_it)) continue;
            wait = std::max(wait, subnet_grace);
            if (std::any_of(package.addresses.begin(), package.addresses.end(), is_in_it))
                wait = std::max(wait, wait_before_halt(state_, package, seen_.wall).value_or(duration{0}));
        }
    }
    follow_services();
    if (wait.count() > 0) to(later(wait));
}

std::set<std::string> forecaster::subnets_gone(node_id node) const {
    auto gone = links_gone_.find(node);
    std::set<std::string> out;
    if (gone == links_gone_.end()) return out;
    for (const auto& text : state_.monitored_subnets()) {
        auto subnet = parse_subnet(text);
        bool was = false;
        bool is = false;
        for (const auto& link : effective_links(state_.config.cluster)) {
            auto own = link.node_params.find(state_.node_name(node));
            if (own == link.node_params.end()) continue;
            for (const auto& param : own->second) {
                auto address = parse_address(param.value);
                if (!subnet || !address || !contains(*subnet, *address)) continue;
                (gone->second.contains(link.name) ? was : is) = true;
            }
        }
        if (was && !is) out.insert(text);
    }
    return out;
}

// The losers are the side without a quorum, or the half that is not preferred (R2, R3).
std::vector<node_id> forecaster::losers(node_id node) const {
    auto votes = [this](node_id of) {
        return std::any_of(voters_.voters.begin(), voters_.voters.end(),
                           [of](const auto& item) { return item.node == of; });
    };
    bool wins = voters_.voters.size() == 1 && votes(node);
    if (voters_.voters.size() == 2 && votes(node)) {
        auto other = voters_.voters.front().node == node ? voters_.voters.back().node : voters_.voters.front().node;
        bool out_of_reach = cluster::serves_nobody(state_, state_.node_name(node), subnets_gone(node));
        const auto ahead = wait_in_tie({other}, {node}) - wait_in_tie({node}, {other});
        wins = !out_of_reach &&
               (ahead.count() == 0 ? cluster::preferred_in_tie(state_, {node}, {other}) : ahead.count() > 0);
        auto can_win = [this](node_id self, node_id against) {
            if (voters_.kind == consensus::tie_break::proof) return !working_level(against, self).empty();
            const auto& list = state_.config.cluster.arbitrators;
            return std::any_of(list.begin(), list.end(), [&](const auto& item) {
                return !state_.alarms.contains(cluster::arbitrator_alarm(item.name, state_.node_name(self)));
            });
        };
        // If only one of them can break the tie, it does not matter who may try first.
        if (can_win(node, other) != can_win(other, node)) wins = can_win(node, other) && !out_of_reach;
    }
    if (!wins) return {node};
    std::vector<node_id> others;
    for (const auto& item : state_.nodes)
        if (item.first != node && alive(item.first)) others.push_back(item.first);
    return others;
}

void forecaster::cut_off(node_id node) {
    dead_.insert(node);
    cut_off_.insert(node);
    tell("node " + state_.node_name(node) + " is heard no more", "node_cut_off", "alarm", node);
    set_lost_for_sure(node, seen_.now);
    schedule({pending::kind::node_silent, later(times_.member_timeout), node, {}, {}, 0});
    if (!has_endless_lease(node) && !state_.is_detached(node))
        schedule({pending::kind::lease_over, later(times_.lease), node, {}, {}, 0});
}

}  // namespace mainstay::policy
