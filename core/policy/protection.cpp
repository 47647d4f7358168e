#include "policy/protection.hpp"

#include <algorithm>

#include "cluster/apply.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/fence_limit.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/silent_subnet.hpp"
#include "cluster/staying.hpp"
#include "cluster/unfit_node.hpp"
#include "model/address.hpp"
#include "model/arbitrator_place.hpp"
#include "model/mount_path.hpp"
#include "model/parts.hpp"
#include "model/syntax/print.hpp"
#include "model/timing.hpp"
#include "policy/decide.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::policy {

using cluster::node_status;

namespace {

bool contains(const std::vector<std::string>& names, const std::string& name) {
    return std::find(names.begin(), names.end(), name) != names.end();
}

bool has_address_in(const plugin_instance& item, const ip_subnet& subnet) {
    auto any = [&subnet](const std::vector<parameter>& params) {
        return std::any_of(params.begin(), params.end(), [&subnet](const parameter& param) {
            auto address = parse_address(param.value);
            return address && mainstay::contains(subnet, *address);
        });
    };
    return any(item.params) || std::any_of(item.node_params.begin(), item.node_params.end(),
                                           [&](const auto& own) { return any(own.second); });
}

// Two devices that switch a node through the same BMC fail together.
bool have_one_host(const stonith_device& one, const stonith_device& other, const std::string& node) {
    auto host_of = [&node](const stonith_device& device) {
        if (auto own = device.node_params.find(node); own != device.node_params.end())
            for (const auto& param : own->second)
                if (param.name == "host") return param.value;
        for (const auto& param : device.params)
            if (param.name == "host") return param.value;
        return std::string();
    };
    return !host_of(one).empty() && host_of(one) == host_of(other);
}

// The things that the fault under study would take away; empty = nothing of that kind.
struct missing {
    std::string stonith;
    std::string arbitrator;
    std::string network_switch;
    std::string power_source;
    std::optional<ip_subnet> network;

    [[nodiscard]] bool takes(const plugin_instance& item, const std::string& by_name) const {
        auto is = [](const std::string& gone, const std::string& name) { return !gone.empty() && gone == name; };
        return is(by_name, item.name) || is(network_switch, item.network_switch) ||
               is(power_source, item.power_source) || (network && has_address_in(item, *network));
    }
};

class examiner {
public:
    examiner(const cluster::state& state, const standing& now) : state_(state), now_(now) {}

    std::vector<fault> run() {
        nodes();
        links();
        subnets();
        switches();
        devices();
        arbitrators();
        power();
        return std::move(out_);
    }

private:
    void add(fault::kind what, const std::string& name, std::string why) {
        out_.push_back({what, name, std::move(why)});
    }

    void nodes() {
        for (const auto& item : state_.config.cluster.nodes) {
            auto id = state_.find_node(item.name);
            if (auto runs = unmissed(id); !runs.empty()) {
                add(fault::kind::node, item.name, runs);
                continue;
            }
            if (!now_.present.contains(id)) continue;
            auto left = now_.present;
            left.erase(id);
            auto why = why_not_with(left);
            add(fault::kind::node, item.name, why.empty() ? why_apart(left) : why);
        }
    }

    // Two nodes that hear each other only through a third one are separated when it fails.
    [[nodiscard]] std::string why_apart(const std::set<node_id>& left) const {
        auto links = counting(effective_links(state_.config.cluster));
        for (node_id node : left) {
            auto part = reached_from(node, links, left);
            if (part == left || why_not_with(part).empty()) return {};
        }
        return "the others would not hear each other";
    }

    void links() {
        if (state_.config.cluster.nodes.size() < 2) return;
        auto all = effective_links(state_.config.cluster);
        for (const auto& link : all) {
            if (is_down(link)) continue;
            // The whole network may fail, and with it the way to a device or an arbitrator in it.
            std::string unserved;
            for (const auto& text : state_.config.cluster.subnets) {
                auto subnet = parse_subnet(text);
                if (!subnet || !has_address_in(link, *subnet)) continue;
                without_.network = subnet;
                of_links_.insert(text);
                if (unserved.empty()) unserved = why_unserved(text);
            }
            auto why = why_not_without(link.name, all);
            add(fault::kind::link, link.name, why.empty() ? unserved : why);
            without_ = {};
        }
    }

    // The networks that packages need, unless a heartbeat link stands for them already.
    void subnets() {
        std::set<std::string> all(state_.config.cluster.subnets.begin(), state_.config.cluster.subnets.end());
        for (const auto& package : state_.config.packages)
            for (const auto& address : package.addresses) all.insert(address.subnet);
        for (const auto& text : all)
            if (auto why = of_links_.contains(text) ? "" : why_unserved(text); !why.empty())
                add(fault::kind::subnet, text, why);
    }

    void switches() {
        std::set<std::string> declared;
        for (const auto& node : state_.config.cluster.nodes)
            for (const auto& interface : node.interfaces) declared.insert(interface.network_switch);
        for (const auto& item : state_.config.cluster.heartbeats) declared.insert(item.network_switch);
        for (const auto& item : state_.config.cluster.stonith) declared.insert(item.network_switch);
        for (const auto& item : state_.config.cluster.arbitrators) declared.insert(item.network_switch);
        declared.erase("");
        for (const auto& name : declared) {
            without_ = {{}, {}, name, {}};
            auto why = why_split(counting(effective_links(state_.config.cluster)));
            add(fault::kind::network_switch, name, why.empty() ? why_unguarded(now_.present) : why);
            without_ = {};
        }
    }

    void devices() {
        const auto& cluster = state_.config.cluster;
        if (cluster.fencing == cluster_config::fencing_mode::none) return;
        for (const auto& device : cluster.stonith) {
            std::string alone;
            without_ = {device.name, {}, {}, {}};
            for (const auto& node : cluster.nodes) {
                if (device.covers(node.name) && !provable(node.name)) alone += (alone.empty() ? "" : ", ") + node.name;
            }
            without_ = {};
            // A spare device that is broken already is no fault that the cluster may still survive.
            bool works = std::any_of(state_.ids.begin(), state_.ids.end(), [&](const auto& node) {
                return device.covers(node.first) && works_against(device, node.second);
            });
            if (alone.empty() && !works) continue;
            add(fault::kind::stonith, device.name, alone.empty() ? "" : "the only one of " + alone);
        }
    }

    void arbitrators() {
        if (now_.tie != cluster_config::tie::arbitrator) return;
        bool even = now_.voters.size() % 2 == 0;
        for (const auto& item : state_.config.cluster.arbitrators) {
            without_ = {};
            if (!answers(item, now_.present)) continue;  // it is lost already, and an alarm says so
            without_ = {{}, item.name, {}, {}};
            add(fault::kind::arbitrator, item.name,
                even && !arbitrator_works(now_.present) ? "no other could break a tie" : "");
            without_ = {};
        }
    }

    void power() {
        for (const auto& source : state_.config.cluster.event_sources) {
            auto left = now_.present;
            bool feeds = feeds_something(source.name);
            std::string runs;
            for (const auto& node : state_.config.cluster.nodes) {
                if (node.power_source != source.name) continue;
                feeds = true;
                left.erase(state_.find_node(node.name));
                if (runs.empty()) runs = unmissed(state_.find_node(node.name));
            }
            if (!feeds) continue;
            without_ = {{}, {}, {}, source.name};
            auto why = runs.empty() ? why_not_with(left) : runs;
            add(fault::kind::power, source.name, why.empty() ? why_unguarded(left) : why);
            without_ = {};
        }
    }

    // ---- what has to hold ----

    // Names an active package that no node could serve without this whole subnet.
    [[nodiscard]] std::string why_unserved(const std::string& text) const {
        auto subnet = parse_subnet(text);
        for (const auto& [name, item] : state_.packages) {
            const auto* config = item.active() && subnet ? state_.find_package(name) : nullptr;
            if (config == nullptr) continue;
            std::vector<std::string> addresses;
            for (const auto& one : config->addresses) addresses.push_back(one.address);
            for (const auto& one : config->resources) addresses.push_back(address_of(one));
            for (const auto& one : addresses)
                if (auto address = parse_address(one); address && mainstay::contains(*subnet, *address))
                    return std::string("clients could not reach ").append(name).append(" at ") += one;
            for (const auto& one : config->monitored_subnets)
                if (one.subnet == text)
                    return std::string(name).append(" monitors ").append(text) += " and would be halted";
        }
        return {};
    }

    [[nodiscard]] bool feeds_something(const std::string& source) const {
        auto fed = [&source](const auto& item) { return item.power_source == source; };
        const auto& cluster = state_.config.cluster;
        return std::any_of(cluster.stonith.begin(), cluster.stonith.end(), fed) ||
               std::any_of(cluster.arbitrators.begin(), cluster.arbitrators.end(), fed);
    }

    // The loss of a detached node would go unnoticed, because Mainstay may be stopped there. Names its packages.
    [[nodiscard]] std::string unmissed(node_id node) const {
        if (!state_.is_detached(node)) return {};
        std::string names;
        for (const auto& [name, item] : state_.packages)
            if (item.active() && item.owner == node) names += (names.empty() ? "" : ", ") + name;
        return names.empty() ? names : state_.node_name(node) + " is detached, " + names + " would not fail over";
    }

    // True if the arbitrator is not gone and, as far as we know, answers one of the remaining voters.
    [[nodiscard]] bool answers(const arbitrator_config& item, const std::set<node_id>& left) const {
        auto host = state_.find_node(node_of_arbitrator(state_.config.cluster, item));
        if (now_.present.contains(host) && !left.contains(host)) return false;
        // The alarms of a node end with its daemon. So after a restart no alarm does not mean that all is well.
        bool is_doubted_here =
            state_.alarms.contains(cluster::arbitrator_alarm(item.name, state_.node_name(now_.self)));
        if (now_.arbitrators_unseen.contains(item.name) && !is_doubted_here) return false;
        auto misses_it = [&](node_id id) {
            return state_.alarms.contains(cluster::arbitrator_alarm(item.name, state_.node_name(id)));
        };
        bool is_missed = std::any_of(now_.present.begin(), now_.present.end(), misses_it);
        return !without_.takes(item, without_.arbitrator) && std::any_of(left.begin(), left.end(), [&](node_id id) {
            return now_.voters.contains(id) && !misses_it(id) && !(is_missed && is_too_new_to_miss_it(id));
        });
    }
    // A daemon raises its alarm only when it has asked in vain for 15 s. This node knows its own answers.
    [[nodiscard]] bool is_too_new_to_miss_it(node_id id) const {
        constexpr duration until_alarm{21'000'000};
        auto found = state_.nodes.find(id);
        return id != now_.self && found != state_.nodes.end() &&
               duration{now_.at.us - found->second.status_by.when.us} < until_alarm;
    }
    [[nodiscard]] bool arbitrator_works(const std::set<node_id>& left) const {
        const auto& list = state_.config.cluster.arbitrators;
        return std::any_of(list.begin(), list.end(), [&](const auto& item) { return answers(item, left); });
    }

    // Returns which device would be missing at the next fault, with nothing to replace it.
    [[nodiscard]] std::string why_unguarded(const std::set<node_id>& left) const {
        if (state_.config.cluster.fencing == cluster_config::fencing_mode::none) return {};
        std::string alone;
        for (node_id id : left) {
            auto name = state_.node_name(id);
            if (provable(name) || fence_levels(state_.config.cluster, name).empty()) continue;
            alone += (alone.empty() ? "" : ", ") + name;
        }
        if (!alone.empty()) return "no fencing device would be left for " + alone;
        bool even = now_.voters.size() % 2 == 0;
        if (now_.tie == cluster_config::tie::arbitrator && even && !arbitrator_works(left))
            return "no arbitrator would be left to break a tie";
        return {};
    }

    // Only the named arbitrator counts. Any other refuses until a quorum has named it (R4a).
    [[nodiscard]] bool named_arbitrator_works(const std::set<node_id>& left) const {
        if (now_.no_arbitrator_named) return false;
        const auto& list = state_.config.cluster.arbitrators;
        return std::any_of(list.begin(), list.end(), [&](const auto& item) {
            return (now_.arbitrator.empty() || item.name == now_.arbitrator) && answers(item, left);
        });
    }

    // Proofs of death that do not depend on the node's own return.
    [[nodiscard]] bool provable(const std::string& name) const {
        const auto& cluster = state_.config.cluster;
        if (cluster.fencing == cluster_config::fencing_mode::none) return true;
        auto id = state_.find_node(name);
        auto known = state_.nodes.find(id);
        // With two voters a lease may never end, so a watchdog proves nothing ("Two voters").
        bool endless = now_.tie == cluster_config::tie::proof && now_.voters.size() <= 2 && now_.voters.contains(id);
        if (known != state_.nodes.end() && known->second.watchdog.count() > 0 && !endless) return true;
        return can_switch_off(name);
    }

    // The device has failed to switch off some node, and has not been seen working since.
    [[nodiscard]] bool has_failed(const stonith_device& device) const {
        if (cluster::fences_in_vain(state_, device)) return true;
        auto seen = now_.devices_seen.find(device.name);
        return std::any_of(state_.ids.begin(), state_.ids.end(), [&](const auto& node) {
            auto alarm = state_.alarms.find(cluster::subject_of(cluster::alarm_kind::fence_failed, node.first));
            return device.covers(node.first) && alarm != state_.alarms.end() &&
                   !cluster::failed_by_executor(state_, node.second) &&
                   !cluster::was_test_of_another(state_, device.name, node.second) &&
                   (seen == now_.devices_seen.end() || seen->second.us <= alarm->second.since.us);
        });
    }

    [[nodiscard]] bool is_doubted_for_another(const std::string& node) const {
        const auto& devices = state_.config.cluster.stonith;
        return !state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::fence_failed, node)) &&
               std::any_of(devices.begin(), devices.end(), [&](const auto& device) {
                   return device.covers(node) && !cluster::fences_in_vain(state_, device) && has_failed(device);
               });
    }

    // As far as we know, a remaining node can use the device. A node that can't use it has reported that.
    [[nodiscard]] bool works_against(const stonith_device& device, node_id target) const {
        if (has_failed(device) || cluster::has_failed_its_test(state_, device.name, target)) return false;
        return std::any_of(now_.present.begin(), now_.present.end(), [&](node_id id) {
            if (id == target || (id == now_.self && now_.devices_unseen.contains(device.name))) return false;
            return !cluster::device_fails(state_, device.name, state_.node_name(id), state_.node_name(target));
        });
    }

    // The device has been repaired since that failure.
    [[nodiscard]] bool seen_since(const std::string& node, wall_time failure) const {
        const auto& devices = state_.config.cluster.stonith;
        return std::any_of(devices.begin(), devices.end(), [&](const auto& device) {
            auto seen = now_.devices_seen.find(device.name);
            return device.covers(node) && seen != now_.devices_seen.end() && seen->second.us > failure.us;
        });
    }

    // Only a confirmed power-off breaks a tie; an expired watchdog does not (R4b).
    [[nodiscard]] bool can_switch_off(const std::string& name) const {
        const auto& cluster = state_.config.cluster;
        auto id = state_.find_node(name);
        if (id && cluster::ran_on(state_, id)) return false;
        auto tried = state_.fences.find(id);
        bool failing = tried != state_.fences.end() && tried->second.done &&
                       tried->second.result.outcome != cluster::fence_outcome::off_confirmed &&
                       tried->second.result.outcome != cluster::fence_outcome::cancelled;
        if (failing && !cluster::failed_by_executor(state_, id) && !seen_since(name, tried->second.confirmed))
            return false;
        auto levels = fence_levels(cluster, name);
        return std::any_of(levels.begin(), levels.end(), [&](const auto& level) {
            return std::none_of(level.begin(), level.end(), [&](const auto* device) {
                auto goes_with_it = [&](const auto& other) {
                    return other.name == without_.stonith && have_one_host(other, *device, name);
                };
                return without_.takes(*device, without_.stonith) ||
                       std::any_of(cluster.stonith.begin(), cluster.stonith.end(), goes_with_it) ||
                       !works_against(*device, id);
            });
        });
    }

    [[nodiscard]] std::string why_no_quorum(const std::set<node_id>& left) const {
        std::size_t here = 0;
        bool fenceable = false;
        for (node_id voter : now_.voters) {
            here += left.contains(voter) && !now_.without_store.contains(voter) ? 1 : 0;
            auto name = state_.node_name(voter);
            fenceable = fenceable || (!left.contains(voter) && can_switch_off(name));
        }
        auto all = now_.voters.size();
        if (2 * here > all) return {};
        bool broken = (now_.tie == cluster_config::tie::proof && fenceable) ||
                      (now_.tie == cluster_config::tie::arbitrator && named_arbitrator_works(left));
        if (2 * here == all && here > 0 && broken) return {};
        bool needs_fence = 2 * here == all && now_.tie == cluster_config::tie::proof;
        return std::to_string(here) + " of " + std::to_string(all) + " voters would be left" +
               (needs_fence ? ", and no fence would break the tie" : "");
    }

    // The package leaves a halted node, and has a node to go to. The fault may take that node away.
    [[nodiscard]] bool is_on_its_way(const std::string& name, const cluster::package_state& item,
                                     const std::set<node_id>& left) const {
        if (item.phase != cluster::package_phase::halting || !left.contains(item.owner) ||
            !state_.nodes.at(item.owner).halted)
            return false;
        auto planned = node_without_fault(name);
        return planned && planned != item.owner;
    }

    [[nodiscard]] node_id node_without_fault(const std::string& package) const {
        if (!as_it_is_) as_it_is_.emplace(state_);
        const auto* planned = as_it_is_->find(package);
        return planned == nullptr ? node_id{} : planned->where;
    }

    // Neither a tie-break nor a watchdog would give the proof sooner.
    [[nodiscard]] bool waits_for_fence_limit(node_id lost, const std::set<node_id>& left) const {
        if (state_.config.cluster.fencing == cluster_config::fencing_mode::none) return false;
        auto here = std::count_if(left.begin(), left.end(), [this](node_id id) { return now_.voters.contains(id); });
        bool by_tie =
            now_.tie == cluster_config::tie::proof && 2 * static_cast<std::size_t>(here) == now_.voters.size();
        return !by_tie && state_.nodes.at(lost).watchdog.count() == 0 && cluster::fencing_pause(state_, now_.at);
    }

    // A fault changes only the nodes, the packages and the subnets. The configuration is large, and is copied once.
    [[nodiscard]] cluster::state& state_to_change() const {
        if (!changed_) return changed_.emplace(state_);
        changed_->nodes = state_.nodes;
        changed_->packages = state_.packages;
        changed_->subnets = state_.subnets;
        return *changed_;
    }

    // Says which package that now runs on another node could not go on with only the nodes in `left`.
    [[nodiscard]] std::string why_packages_stay(const std::set<node_id>& left) const {
        auto& after = state_to_change();
        std::set<std::string> moving;
        for (auto& [id, node] : after.nodes)
            if (!left.contains(id)) node.status = node_status::fenced;
        for (auto& [name, item] : after.packages) {
            if (is_on_its_way(name, item, left)) {
                item.phase = cluster::package_phase::down;
                moving.insert(name);
            }
            if (!item.active() || left.contains(item.owner)) continue;
            item.phase = cluster::package_phase::down;
            for (node_id id : left)
                if (cluster::is_unfit(after, name, id)) item.node_off[id].reason = "it is unfit";
            // An instance of a multi-node package belongs to its node. A package that waits already is not this fault's
            // doing.
            if (name.find('@') != std::string::npos || !now_.present.contains(item.owner)) continue;
            auto owner = state_.node_name(item.owner);
            if (auto runs = unmissed(item.owner); !runs.empty()) return runs;
            if (!provable(owner) && is_doubted_for_another(owner))
                return "its fencing device has just failed for another node, " + name + " may wait";
            if (!provable(owner))
                return std::string("nothing could prove that ").append(owner).append(" is dead, ").append(name) +
                       " would wait";
            if (waits_for_fence_limit(item.owner, left)) return "fence_limit is used up, " + name + " would wait";
            const auto* config = state_.find_package(name);
            if (config != nullptr && cluster::state::has_spent_failovers(*config, item, now_.at))
                return name + " has used up its failover_limit and would stay down";
            if (auto disk = config == nullptr ? "" : cluster::disk_held_outside(state_, *config, item); !disk.empty())
                return std::string(name).append(" would stay down: ") += disk;
            if (auto part = cluster::failed_to_add(state_, name); !part.empty())
                return std::string(name).append(" did not take ").append(part) +=
                       " when it was added, and may not start elsewhere";
            if (cluster::says_never_passed(cluster::service_warning(state_, name)) ||
                cluster::fails_changed_check(state_, name))
                return name + " has a check that has never passed, and may fail at its next start";
            if (!cluster::parts_warned_of(state_, name, "service_busy").empty())
                return name + " does not serve according to its check, and its next start may wait for that";
            moving.insert(name);
        }
        cut_subnets(after, left, moving);
        if (without_.network_switch.empty() && moving.empty()) return {};
        const plan made(after);
        for (const auto& name : moving) {
            const auto* item = made.find(name);
            if (item != nullptr && !item->where) return name + " has nowhere to go";
            if (auto why = item == nullptr ? "" : why_not_there(made, *item); !why.empty()) return why;
        }
        for (const auto& item : made.all())
            // This includes a package whose switching is off: it runs now, and would start nowhere else.
            if (item.may_stay() && !item.where && !moving.contains(item.name()) && node_without_fault(item.name()))
                return item.name() + " would have to make room, and has nowhere to go";
        return why_unreachable(made);
    }

    // If its start fails, the package goes on to the next node.
    [[nodiscard]] bool has_another_node(const plan& made, const subject& item) const {
        auto next = made.without(item.where).find(item.name())->where;
        return next && !cluster::has_failed_start(state_, item.name(), next) &&
               !may_find_mount_point_busy(state_, item.name(), next);
    }

    // The plan gives the package a node. This says why it might not serve there all the same.
    [[nodiscard]] std::string why_not_there(const plan& made, const subject& item) const {
        auto head = item.name() + " would go to " + state_.node_name(item.where);
        if (auto link = cluster::silent_link_of(state_, *item.config, item.where); !link.empty())
            return head + ", where link " + link + " in the network of its clients is down";
        if (cluster::has_failed_start(state_, item.name(), item.where) && !has_another_node(made, item))
            return head + ", where its last start has failed";
        if (may_find_mount_point_busy(state_, item.name(), item.where) && !has_another_node(made, item))
            return head + ", where its stray server may keep a mount point busy";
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
    [[nodiscard]] bool cut(node_id node, const std::string& subnet) const {
        if (without_.network_switch.empty()) return false;
        for (const auto& config : state_.config.cluster.nodes) {
            const auto* found = state_.find_node(config.name) == node ? interface_on(config, subnet) : nullptr;
            if (found != nullptr) return found->network_switch == without_.network_switch;
        }
        return false;
    }

    // The nodes will see their subnets down, and the packages that watch them leave.
    void cut_subnets(cluster::state& after, const std::set<node_id>& left, std::set<std::string>& moving) const {
        for (node_id node : left)
            for (auto& [subnet, seen] : after.subnets[node])
                if (cut(node, subnet)) seen.up = false;
        for (auto& [name, item] : after.packages) {
            const auto* config = after.find_package(name);
            if (!item.active() || config == nullptr || name.find('@') != std::string::npos) continue;
            const auto& watched = config->monitored_subnets;
            node_id owner = item.owner;
            bool leaves =
                std::any_of(watched.begin(), watched.end(), [&](const auto& one) { return cut(owner, one.subnet); });
            if (!leaves) continue;
            item.phase = cluster::package_phase::down;
            moving.insert(name);
        }
    }

    // A package whose address is on a subnet that nobody watches stays where it can't be reached.
    [[nodiscard]] std::string why_unreachable(const plan& made) const {
        for (const auto& item : made.all()) {
            if (!item.where || item.config == nullptr) continue;
            for (const auto& address : item.config->addresses) {
                if (!cut(item.where, address.subnet)) continue;
                auto text = std::string(item.name()).append(" could not be reached at ").append(address.address);
                bool watched = std::any_of(item.config->monitored_subnets.begin(), item.config->monitored_subnets.end(),
                                           [&](const auto& one) { return one.subnet == address.subnet; });
                return watched ? text : text + ": subnet " + address.subnet + " is not monitored";
            }
        }
        return {};
    }

    [[nodiscard]] std::string why_not_with(const std::set<node_id>& left) const {
        if (left.empty()) return "no node would be left";
        if (std::all_of(left.begin(), left.end(), [this](node_id id) { return cluster::is_shutting_down(state_, id); }))
            return "the other nodes are being stopped";
        auto why = why_no_quorum(left);
        return why.empty() ? why_packages_stay(left) : why;
    }

    // ---- links ----

    // No node is heard over this link, so its loss would change nothing.
    [[nodiscard]] bool is_down(const plugin_instance& link) const {
        auto heard = now_.heard_on.find(link.name);
        // A node that is alone still knows whether its own end of the link works.
        return heard != now_.heard_on.end() && heard->second.size() < std::min<std::size_t>(now_.present.size(), 2);
    }

    // Judged by what this node hears. For a link between other nodes we assume that it works, unless they are apart.
    [[nodiscard]] bool joins(const plugin_instance& link, node_id one, node_id other) const {
        const auto& gone = without_.network_switch;
        for (node_id node : {one, other}) {
            auto name = state_.node_name(node);
            if (!link.nodes.empty() && !contains(link.nodes, name)) return false;
            if (!gone.empty() && switch_of(state_.config.cluster, link, name) == gone) return false;
        }
        if (now_.apart.contains(std::minmax(one, other))) return false;
        auto heard = now_.heard_on.find(link.name);
        if (heard == now_.heard_on.end()) return true;
        // Of the links of a node that we hear only through others we know nothing.
        bool of_others = one != now_.self && other != now_.self;
        auto is_on_it = [&](node_id node) {
            return heard->second.contains(node) || (of_others && now_.apart.contains(std::minmax(node, now_.self)));
        };
        return is_on_it(one) && is_on_it(other);
    }

    [[nodiscard]] std::set<node_id> reached_from(node_id start, const std::vector<plugin_instance>& links,
                                                 const std::set<node_id>& among) const {
        std::set<node_id> seen{start};
        std::vector<node_id> todo{start};
        while (!todo.empty()) {
            auto from = todo.back();
            todo.pop_back();
            for (node_id to : among) {
                auto joined = [&](const auto& link) { return joins(link, from, to); };
                if (!seen.contains(to) && std::any_of(links.begin(), links.end(), joined)) {
                    seen.insert(to);
                    todo.push_back(to);
                }
            }
        }
        return seen;
    }

    [[nodiscard]] std::string why_not_without(const std::string& name, const std::vector<plugin_instance>& all) const {
        auto rest = counting(all);
        std::erase_if(rest, [&name](const auto& link) { return link.name == name; });
        auto why = why_split(rest);
        if (why.empty()) return why;
        if (!rest.empty() && now_.present.size() > 2 && reached_from(now_.self, rest, now_.present).size() == 1)
            return state_.node_name(now_.self) +
                   " hears nobody over the other links, and can't tell whether the others do";
        return "the only one that joins the nodes: " + why;
    }

    // Keeps the links that count for hearing a node. A slow link only keeps a node from being fenced.
    [[nodiscard]] std::vector<plugin_instance> counting(std::vector<plugin_instance> links) const {
        std::erase_if(links, [this](const auto& link) { return !timing_of(state_.config.cluster, link).counts; });
        return links;
    }

    // The arbitrator lets this node go on. But a node whose links are all down fences nobody (D5).
    [[nodiscard]] std::string why_waits_without_carrier(node_id node) const {
        const auto& cluster = state_.config.cluster;
        if (without_.network_switch.empty() || now_.tie != cluster_config::tie::arbitrator ||
            cluster.fencing == cluster_config::fencing_mode::none)
            return {};
        for (const auto& link : effective_links(cluster))
            if (switch_of(cluster, link, state_.node_name(node)) != without_.network_switch) return {};
        for (const auto& [name, item] : state_.packages)
            if (item.active() && item.owner != node && name.find('@') == std::string::npos &&
                state_.nodes.at(item.owner).watchdog.count() == 0)
                return "a node without any heartbeat link fences nobody, " + name + " would wait";
        return {};
    }

    // Returns why no group of nodes could go on with only these links; empty = one group can.
    [[nodiscard]] std::string why_split(const std::vector<plugin_instance>& links) const {
        std::string why;
        std::set<node_id> seen;
        for (node_id node : now_.present) {
            if (seen.contains(node)) continue;
            auto part = reached_from(node, links, now_.present);
            seen.insert(part.begin(), part.end());
            if (part == now_.present && without_.network_switch.empty()) return {};
            auto found = why_not_with(part);
            if (found.empty() && part.size() == 1) found = why_waits_without_carrier(node);
            if (found.empty()) return {};
            bool larger_problem = why_no_quorum(part).empty();
            if (why.empty() || larger_problem) why = found;
        }
        return why;
    }

    const cluster::state& state_;
    const standing& now_;
    missing without_;
    mutable std::optional<cluster::state> changed_;
    mutable std::optional<plan> as_it_is_;  // made on first use
    std::set<std::string> of_links_;        // the subnets that heartbeat links stand for
    std::vector<fault> out_;
};

}  // namespace

const char* to_string(fault::kind what) {
    switch (what) {
        case fault::kind::node:
            return "node";
        case fault::kind::link:
            return "link";
        case fault::kind::subnet:
            return "subnet";
        case fault::kind::network_switch:
            return "switch";
        case fault::kind::stonith:
            return "stonith";
        case fault::kind::arbitrator:
            return "arbitrator";
        default:
            return "power";
    }
}

std::vector<fault> single_faults(const cluster::state& state, const standing& now) {
    if (!state.formed()) return {};
    return examiner(state, now).run();
}

std::vector<std::string> protection_lost(const cluster::state& state, const standing& now,
                                         const configuration& wanted) {
    auto after = state;
    cluster::command item;
    item.body = cluster::configure{print_configuration(wanted), {}};
    auto outcome = cluster::apply(after, log_index{state.applied.value + 1}, {{}, consensus::payload{encode(item)}});
    if (!outcome.accepted) return {};
    // The nodes will report the subnets that are new.
    for (const auto& subnet : after.monitored_subnets())
        for (node_id node : now.present) after.subnets[node].try_emplace(subnet, cluster::subnet_status{true, {}});
    // So will the monitors of new generic resources.
    for (auto& package : after.config.packages)
        std::erase_if(package.generic_resources, [&state](const auto& each) {
            return !each.before_start && state.find_resource(each.name) == nullptr;
        });
    auto then = now;
    then.tie = after.times().tie_break;
    then.apart.clear();
    then.heard_on.clear();  // the links may change, so their present state says nothing
    for (auto* list : {&then.present, &then.voters, &then.without_store})
        std::erase_if(*list, [&after](node_id node) { return !after.nodes.contains(node); });
    std::set<std::pair<fault::kind, std::string>> survived;
    for (const auto& one : single_faults(state, now))
        if (one.why.empty()) survived.emplace(one.what, one.name);
    std::vector<std::string> lost;
    for (const auto& one : single_faults(after, then))
        if (!one.why.empty() && survived.contains({one.what, one.name}))
            lost.push_back("PROTECTION gets worse: the loss of " + std::string(to_string(one.what)) + " " + one.name +
                           " would not be survived any more: " + one.why);
    return lost;
}

}  // namespace mainstay::policy
