// After a fault, would each package go on, or find a node on which it serves?
#include <algorithm>

#include "cluster/failed_starts.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/silent_subnet.hpp"
#include "cluster/unfit_node.hpp"
#include "model/mount_path.hpp"
#include "model/parts.hpp"
#include "model/relocatable_addresses.hpp"
#include "policy/examiner.hpp"
#include "policy/restarts.hpp"
#include "policy/short_limits.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::policy {

namespace {

// The repair is often one of the needed package.
std::string lacking_need(const plan& made, const package_config& package) {
    for (const auto& link : package.dependencies)
        if (const auto* needed = made.find(link.package); link.up && needed != nullptr && !needed->where)
            return ", and neither has " + link.package + ", which it needs";
    return {};
}

// The reasons that hold on any node. `item` is the package when it is down.
std::string why_start_may_fail(const cluster::state& state, const std::string& name,
                               const cluster::package_state& item) {
    const auto* config = state.find_package(name);
    if (auto disk = config == nullptr ? "" : cluster::disk_held_outside(state, *config, item); !disk.empty())
        return std::string(name).append(" would stay down: ") += disk;
    if (!cluster::address_conflict(state, name).empty())
        return "another machine has an address of " + name + ", and its start would wait";
    if (auto part = cluster::failed_to_add(state, name); !part.empty())
        return std::string(name).append(" did not take ").append(part) +=
               " when it was added, and may not start elsewhere";
    if (is_adding_a_part(state, name))
        return name + " has a new part that has never started, and may not start elsewhere";
    if (cluster::has_unproven_check(state, name))
        return name + " has a check that has never passed, and may fail at its next start";
    if (!cluster::parts_warned_of(state, name, "service_busy").empty())
        return name + " does not serve according to its check, and its next start may wait for that";
    return start_limit_too_short(state, name);
}

// A stray server that is known now would be older than the halt. judge() goes by that.
void suppose_down(cluster::state& after, const std::string& name) {
    auto& item = after.packages.at(name);
    if (item.active() && !after.alarms.empty())
        for (const auto& [id, node] : after.nodes)
            if (auto alarm = after.alarms.find(cluster::stray_alarm(name, node.name)); alarm != after.alarms.end())
                alarm->second.since = {};
    item.phase = cluster::package_phase::down;
}

void put_down(cluster::state& after, const std::string& name, const std::set<node_id>& left) {
    auto& item = after.packages.at(name);
    suppose_down(after, name);
    for (node_id id : left)
        if (cluster::is_unfit(after, name, id)) item.node_off[id].reason = "it is unfit";
}

}  // namespace

// Names an active package that no node could serve without this whole subnet.
std::string examiner::why_unserved(const std::string& text) const {
    auto subnet = parse_subnet(text);
    for (const auto& [name, item] : state_.packages) {
        const auto* config = item.active() && subnet ? state_.find_package(name) : nullptr;
        if (config == nullptr) continue;
        for (const auto& one : relocatable_addresses(state_.config.cluster, *config))
            if (auto address = parse_address(one.address);
                one.subnet == text || (address && mainstay::contains(*subnet, *address)))
                return std::string("clients could not reach ").append(name).append(" at ") += one.address;
        for (const auto& one : config->monitored_subnets)
            if (one.subnet == text)
                return std::string(name).append(" monitors ").append(text) += " and would be halted";
    }
    return {};
}

// The loss of a detached node would go unnoticed, because Mainstay may be stopped there. Names its packages.
std::string examiner::unmissed(node_id node) const {
    if (!state_.is_detached(node)) return {};
    std::string names;
    for (const auto& [name, item] : state_.packages)
        if (item.active() && item.owner == node) names += (names.empty() ? "" : ", ") + name;
    return names.empty() ? names : state_.node_name(node) + " is detached, " + names + " would not fail over";
}

// The package leaves a halted node, and has a node to go to. The fault may take that node away.
bool examiner::is_on_its_way(const std::string& name, const cluster::package_state& item,
                             const std::set<node_id>& left) const {
    if (item.phase != cluster::package_phase::halting || !left.contains(item.owner) ||
        !state_.nodes.at(item.owner).halted)
        return false;
    auto planned = node_without_fault(name);
    return planned && planned != item.owner;
}

node_id examiner::node_without_fault(const std::string& package) const {
    if (!as_it_is_) as_it_is_.emplace(state_);
    const auto* planned = as_it_is_->find(package);
    return planned == nullptr ? node_id{} : planned->where;
}

// The packages that are in the middle of a move or a restart, and have a node to go to.
std::set<std::string> examiner::in_transit() const {
    std::set<std::string> names;
    if (!as_it_is_) as_it_is_.emplace(state_);
    for (const auto& item : as_it_is_->all())
        if (item.where && item.where != item.here && !item.config->everywhere() &&
            now_.present.contains(item.now->owner))
            names.insert(item.name());
    return names;
}

// A fault changes only the nodes, the packages and the subnets. The configuration is large, and is copied once.
cluster::state& examiner::state_to_change() const {
    if (!changed_) return changed_.emplace(state_);
    changed_->nodes = state_.nodes;
    changed_->packages = state_.packages;
    changed_->subnets = state_.subnets;
    return *changed_;
}

// Says which package that now runs on another node could not go on with only the nodes in `left`.
std::string examiner::why_packages_stay(const std::set<node_id>& left) const {
    auto& after = state_to_change();
    std::set<std::string> moving;
    bool loses_any = false;
    for (auto& [id, node] : after.nodes)
        if (!left.contains(id)) node.status = cluster::node_status::fenced;
    for (auto& [name, item] : after.packages) {
        if (is_on_its_way(name, item, left)) {
            suppose_down(after, name);
            moving.insert(name);
        }
        if (!item.active() || left.contains(item.owner)) continue;
        put_down(after, name, left);
        loses_any = loses_any || now_.present.contains(item.owner);
        // An instance of a multi-node package belongs to its node. A package that waits already is not this fault's
        // doing.
        if (name.contains('@') || !now_.present.contains(item.owner)) continue;
        auto owner = state_.node_name(item.owner);
        if (auto runs = unmissed(item.owner); !runs.empty()) return runs;
        if (!provable(owner, left)) {
            if (auto doubt = doubt_about_fence(owner, left); !doubt.empty())
                return doubt.append(", ").append(name) += " may wait";
            return std::string("nothing could prove that ").append(owner).append(" is dead, ").append(name) +
                   " would wait";
        }
        if (waits_for_fence_limit(item.owner, left)) return "fence_limit is used up, " + name + " would wait";
        const auto* config = state_.find_package(name);
        if (config != nullptr && cluster::state::has_spent_failovers(*config, item, now_.at))
            return name + " has used up its failover_limit and would stay down";
        if (auto why = why_start_may_fail(state_, name, item); !why.empty()) return why;
        moving.insert(name);
    }
    cut_subnets(after, left, moving);
    const auto under_way = in_transit();
    // A waiting package may leave its site when the last node there is lost, and then take the room of another one.
    const bool any_waits = std::ranges::any_of(state_.config.packages, [this](const auto& config) {
        const auto item = config.by_site() ? state_.packages.find(config.name) : state_.packages.end();
        return item != state_.packages.end() && !item->second.active();
    });
    if (without_.network_switch.empty() && moving.empty() && !loses_any && under_way.empty() && !any_waits) return {};
    const plan made(after);
    for (const auto& name : moving) {
        const auto* item = made.find(name);
        if (item != nullptr && !item->where) return name + " has nowhere to go" + lacking_need(made, *item->config);
        if (auto why = item == nullptr ? "" : why_not_there(made, *item); !why.empty()) return why;
    }
    for (const auto& name : under_way) {
        if (!made.find(name)->where) return name + " has nowhere to go";
        // Its start may be sent to that node before anybody misses it.
        const auto to = node_without_fault(name);
        if (left.contains(to)) continue;
        const auto on_its_way = name + " is on its way to " + state_.node_name(to);
        if (!provable(state_.node_name(to), left)) return on_its_way + ", and nothing could prove that node dead";
        if (!state_.packages.at(name).switching) return on_its_way + ", and its switching is off";
    }
    for (const auto& item : made.all())
        // This includes a package whose switching is off: it runs now, and would start nowhere else.
        if (item.may_stay() && !item.where && !moving.contains(item.name()) && node_without_fault(item.name()))
            return item.name() + (moving.empty() && loses_any ? " would be halted too, and stay down"
                                                              : " would have to make room, and has nowhere to go");
    if (auto why = why_unreachable(made); !why.empty()) return why;
    return why_others_stay_down(after, made, left, moving);
}

// A fault also halts packages on the nodes that are left: they need one that moves, or they make room for it.
std::string examiner::why_others_stay_down(cluster::state& after, const plan& made, const std::set<node_id>& left,
                                           const std::set<std::string>& moving) const {
    if (!as_it_is_) as_it_is_.emplace(state_);
    const auto restarted = restarted_in(made, *as_it_is_);
    auto halted = restarted;
    for (const auto& item : made.all())
        if (item.may_stay() && item.where != item.here && node_without_fault(item.name()) == item.here)
            halted.insert(item.name());
    // A package halts as soon as one that it needs is lost. Others make room only after the proof, and by then they may
    // not have to: they can keep the room that this one has left.
    if (!restarted.empty() && halted != restarted)
        if (auto why = why_not_after_halts(after, restarted, left, moving); !why.empty()) return why;
    return why_not_after_halts(after, halted, left, moving);
}

std::string examiner::why_not_after_halts(cluster::state& after, const std::set<std::string>& halted,
                                          const std::set<node_id>& left, const std::set<std::string>& moving) const {
    if (halted.empty()) return {};
    for (const auto& name : halted) {
        if (!cluster::why_halt_fails(state_, name).empty()) return name + " would have to halt, and that would fail";
        put_down(after, name, left);
        if (auto why = why_start_may_fail(state_, name, after.packages.at(name)); !why.empty()) return why;
    }
    const plan last(after);
    for (const auto& name : halted) {
        const auto& item = *last.find(name);
        if (!item.where) return name + " would be halted too, and stay down";
        if (auto why = why_not_there(last, item); !why.empty()) return why;
    }
    // A halted package may start again on another node, and take the place that `made` had for a moving one.
    for (const auto& name : moving)
        if (const auto* item = last.find(name); item != nullptr && !item->where)
            return name + " would have nowhere to go when other packages have started again";
    return {};
}

// If its start fails, the package goes on to the next node.
bool examiner::has_another_node(const plan& made, const subject& item) const {
    auto next = made.without(item.where).find(item.name())->where;
    return next && !cluster::has_failed_start(state_, item.name(), next) &&
           !may_find_mount_point_busy(state_, item.name(), next);
}

// The plan gives the package a node. This says why it might not serve there all the same.
std::string examiner::why_not_there(const plan& made, const subject& item) const {
    auto head = item.name() + " would go to " + state_.node_name(item.where);
    // The plan has passed over the nodes that are unfit. But the cluster tries them, and the alarm may be out of date.
    for (const auto& tried : item.of->dependents.empty() ? std::span<const refusal>() : made.refused(item))
        if (made.alive(tried.node) && state_.may_host(tried.node) &&
            cluster::is_unfit(state_, item.name(), tried.node) &&
            !state_.packages.at(item.name()).node_off.contains(tried.node))
            if (auto other = stranded_follower(state_, item.name(), tried.node); !other.empty())
                return item.name() + " would try " + state_.node_name(tried.node) + " first, where " + other +
                       " could not follow";
    if (auto link = cluster::doubtful_link_of(state_, *item.config, item.where); !link.empty())
        return head + ", where heartbeat link " + link + " in the network of its clients is down";
    if (cluster::has_failed_start(state_, item.name(), item.where) && !has_another_node(made, item))
        return head + ", where its last start has failed";
    if (may_find_mount_point_busy(state_, item.name(), item.where) && !has_another_node(made, item))
        return head + ", where its stray server may keep a mount point busy";
    if (!copy_of_service_on(state_, item.name(), item.where).empty())
        return head + ", where a copy of its service runs already";
    if (auto lack = awaited_resource(state_, item.name(), item.where); !lack.empty())
        return head + ", and its start would wait: " + lack;
    if (item.config->filesystems.empty()) return {};
    for (const auto& other : made.all()) {
        if (&other == &item || !other.now->active() || other.now->owner != item.where) continue;
        for (const auto& outer : item.config->filesystems)
            for (const auto& inner : other.config->filesystems)
                if (lies_in(plain_path(inner.directory), plain_path(outer.directory)))
                    return head + ", and could not mount " + outer.directory + " over a mount of " + other.name();
    }
    return {};
}

// True if the node reaches this subnet over the failed switch.
bool examiner::cut(node_id node, const std::string& subnet) const {
    if (without_.network_switch.empty()) return false;
    for (const auto& config : state_.config.cluster.nodes) {
        const auto* found = state_.find_node(config.name) == node ? interface_on(config, subnet) : nullptr;
        if (found != nullptr) return found->network_switch == without_.network_switch;
    }
    return false;
}

// The nodes will see their subnets down, and the packages that watch them leave.
void examiner::cut_subnets(cluster::state& after, const std::set<node_id>& left, std::set<std::string>& moving) const {
    for (node_id node : left)
        for (auto& [subnet, seen] : after.subnets[node])
            if (cut(node, subnet)) seen.up = false;
    for (auto& [name, item] : after.packages) {
        const auto* config = after.find_package(name);
        if (!item.active() || config == nullptr || name.contains('@')) continue;
        const auto& watched = config->monitored_subnets;
        node_id owner = item.owner;
        bool leaves =
            std::any_of(watched.begin(), watched.end(), [&](const auto& one) { return cut(owner, one.subnet); });
        if (!leaves) continue;
        suppose_down(after, name);
        moving.insert(name);
    }
}

// A package whose address is on a subnet that nobody watches stays where it can't be reached.
std::string examiner::why_unreachable(const plan& made) const {
    for (const auto& item : made.all()) {
        if (!item.where || item.config == nullptr) continue;
        for (const auto& address : relocatable_addresses(state_.config.cluster, *item.config)) {
            if (!cut(item.where, address.subnet)) continue;
            auto text = std::string(item.name()).append(" could not be reached at ").append(address.address);
            bool watched = std::any_of(item.config->monitored_subnets.begin(), item.config->monitored_subnets.end(),
                                       [&](const auto& one) { return one.subnet == address.subnet; });
            return watched ? text : text + ": subnet " + address.subnet + " is not monitored";
        }
    }
    return {};
}

}  // namespace mainstay::policy
