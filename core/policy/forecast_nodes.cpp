// The actions of nodes, devices and voters in a forecast.
#include <algorithm>

#include "cluster/configuration.hpp"
#include "cluster/fail_fast.hpp"
#include "cluster/failed_starts.hpp"
#include "cluster/fence_test.hpp"
#include "cluster/silent_subnet.hpp"
#include "cluster/staying.hpp"
#include "cluster/tie_preference.hpp"
#include "cluster/unfit_node.hpp"
#include "consensus/voters.hpp"
#include "model/arbitrator_place.hpp"
#include "policy/forecaster.hpp"
#include "policy/nested_mounts.hpp"
#include "policy/short_limits.hpp"
#include "policy/start_in_doubt.hpp"
#include "policy/subnet_outage.hpp"

namespace mainstay::policy {

using cluster::node_status;
using cluster::package_phase;
using cluster::report;

namespace {

// Another node that has an address of the package in its own settings. It answers the probe before the start.
node_id holder_of_address(const cluster::state& known, const std::string& package, node_id starter) {
    for (const auto& [id, node] : known.nodes) {
        const auto alarm = known.alarms.find(cluster::stray_alarm(package, node.name));
        if (id == starter || node.status != node_status::up || alarm == known.alarms.end()) continue;
        const auto& text = alarm->second.text;
        if (text.ends_with(cluster::stray_blocks_start) && !cluster::tells_of_stray_disk(text)) return id;
    }
    return {};
}

}  // namespace

duration forecaster::wait_in_tie(const std::vector<node_id>& half, const std::vector<node_id>& silent) const {
    auto down = subnets_gone(half.front());
    if (const auto own = state_.subnets.find(half.front()); own != state_.subnets.end())
        for (const auto& [subnet, seen] : own->second)
            if (!seen.up) down.insert(subnet);
    const bool comes_last = half.size() == 1 && cluster::serves_nobody(state_, state_.node_name(half.front()), down);
    return cluster::wait_in_tie(state_, voters_.kind, cluster::preferred_in_tie(state_, half, silent), comes_last,
                                from_.tie_wait.value_or(times_.tie_break_delay));
}

bool forecaster::alive(node_id node) const {
    auto found = state_.nodes.find(node);
    return found != state_.nodes.end() && found->second.status == node_status::up && !dead_.contains(node);
}

bool forecaster::runs_its_packages(node_id node) const {
    return alive(node) || (state_.is_detached(node) && !dead_.contains(node)) || cut_off_.contains(node);
}

bool forecaster::serves(const cluster::package_state& item) const {
    return item.phase == package_phase::running && !item.failing && runs_its_packages(item.owner) &&
           (!stopped_ || !alive(item.owner) || outlasts_quorum(item.owner));
}

void forecaster::nodes_act() {
    report_new_subnets();
    attach();
    while (report_lacks()) continue;
    for (const auto& [name, item] : state_.packages) work(name, item);
    fences();
}

// Each living node that was asked to attach reports that it has done so (SG 7.4).
void forecaster::attach() {
    auto all = state_.detached;
    for (const auto& [id, item] : all) {
        bool asked = !item.attach_asked_by.empty();
        if (!alive(id) || (item.let_go && !asked)) continue;
        say(cluster::detachment_report{id, state_.nodes.at(id).boot, item.since, asked}, state_.node_name(id));
    }
}

// A change may name a subnet that nobody has watched so far. Nothing is known against it, so it is taken to be up.
void forecaster::report_new_subnets() {
    for (const auto& subnet : state_.monitored_subnets()) {
        for (const auto& [id, node] : state_.nodes) {
            if (!alive(id) || state_.subnets[id].contains(subnet)) continue;
            say(cluster::subnet_seen{id, node.boot, subnet, !subnets_gone(id).contains(subnet)}, node.name);
        }
    }
}

// A node reports that a subnet or resource of its package is gone, one at a time (SG 3.5, 3.7).
bool forecaster::report_lacks() {
    for (const auto& [name, item] : state_.packages) {
        bool known = item.failing || item.maintained || !item.wish.halt_by.empty();
        known = known || state_.is_detached(item.owner);
        if (item.phase != package_phase::running || known || !alive(item.owner)) continue;
        const auto& config = *state_.find_package(name);
        auto missing = state_.lacks(config, item.owner);
        std::erase_if(missing, [](const auto& lack) { return lack.unknown; });  // as in runner::lacks
        auto owner = item.owner;
        if (!awaited_subnets(state_, config).empty() && !wait_before_halt(state_, config, seen_.wall))
            std::erase_if(missing, [](const auto& lack) { return lack.what == report::subnet_down; });
        if (missing.empty()) continue;
        if (config.node_fail_fast) {
            die(owner, "node_fail_fast_enabled: " + missing.front().text);
        } else {
            says(std::string(name), missing.front().what, missing.front().text);
        }
        return true;
    }
    return false;
}

void forecaster::tell_doubts(const std::string& name, node_id node) {
    auto warn = [&](const std::string& text) { tell(text, "package_failed", "warning", node); };
    const auto there = name + " on " + state_.node_name(node);
    if (auto doubt = doubtful_.find(name); doubt != doubtful_.end())
        warn("package " + name + ' ' + doubt->second + ": this start may fail, here and on each other node");
    if (cluster::has_failed_start(state_, name, node))
        warn("last start of " + there + " has failed: this one may fail too");
    if (auto slow = start_limit_too_short(state_, name); !slow.empty()) warn(slow);
    // A third node may be lost only in this forecast. It has shown at which end the link is broken.
    const auto link_of = began_with_two_ ? cluster::doubtful_link_of : cluster::silent_link_of;
    if (auto link = link_of(state_, *state_.find_package(name), node); !link.empty() && node != before_[name])
        warn("clients of " + there + " may not reach it, because heartbeat link " + link +
             " in their network is down there");
    // The forecast lets this start fail. If the alarm is out of date, the package stays there.
    if (auto other = cluster::is_unfit(state_, name, node) ? stranded_follower(state_, name, node) : ""; !other.empty())
        warn("package " + other + " may stay down, because " + name + " may stay on " + state_.node_name(node) +
             ", where " + other + " can't run");
    if (!copy_of_service_on(state_, name, node).empty())
        warn("start of " + there + " makes a second copy of a service that runs there outside of the cluster");
    if (may_find_mount_point_busy(state_, name, node) && !cluster::is_unfit(state_, name, node))
        warn("stray server of " + there + " may keep a mount point busy: this start may fail");
}

// Begins the work that the log asks of a node, unless it has begun already.
void forecaster::work(const std::string& name, const cluster::package_state& item) {
    if (!alive(item.owner)) return;
    const auto& config = *state_.find_package(name);
    pending next{pending::kind::start_done, {}, item.owner, name, item.generation, 0};
    if (item.phase == package_phase::starting) {
        for (const auto& [resource, value] : own_values_[name])
            if (auto& known = state_.resources[resource];
                !known.contains(item.owner) || known[item.owner].by.actor == decided_by)
                known[item.owner] = {value, {}};
        auto missing = state_.lacks(config, item.owner);
        bool awaits = !item.maintained && std::any_of(missing.begin(), missing.end(), [](const auto& lack) {
            return lack.what == report::during_resource_down;
        });
        const auto holder = holder_of_address(state_, name, item.owner);
        if (!awaits && !holder) {
            if (!begun_.emplace(name, item.generation, item.phase).second) return;
            const auto needed = unready_need(state_, name, item.owner);
            next.when =
                needed.empty() ? later(item.start_took, "start " + name) : later("start " + needed + " and " + name);
            tell_doubts(name, item.owner);
        } else {
            // This schedules the timeout, not the end of the start. The start is looked at again then.
            if (!begun_.emplace(name, item.generation, package_phase::down).second) return;
            if (holder)
                tell("the start of " + name + " waits while " + state_.node_name(holder) + " has its address by itself",
                     "address_not_added", "alarm", item.owner);
            if (!config.run_script_timeout) return;
            next.what = pending::kind::start_timeout;
            next.when = later(*config.run_script_timeout);
        }
    } else if (item.phase == package_phase::halting) {
        if (!begun_.emplace(name, item.generation, item.phase).second) return;
        next.what = pending::kind::halt_done;
        next.when = later(item.halt_took, "halt " + name);
        if (auto slow = halt_limit_too_short(state_, name); !slow.empty())
            tell(slow, "package_failed", "warning", item.owner);
        if (auto inner = package_mounted_inside(state_, name); !inner.empty())
            tell("package " + inner + " has a file system inside one of " + name + ": this halt may fail, or end " +
                     inner,
                 "package_failed", "warning", item.owner);
    } else {
        return;
    }
    schedule(std::move(next));
}

void forecaster::fences() {
    for (const auto& [target, fence] : state_.fences) {
        if (fence.done || !alive(fence.request.executor) ||
            state_.nodes.at(fence.request.executor).boot != fence.request.executor_boot ||
            !fences_begun_.insert(fence.request.id).second)
            continue;
        pending next{pending::kind::fence_done, {}, target, {}, {}, fence.request.id};
        next.when = later("fence " + state_.node_name(target));
        schedule(std::move(next));
    }
}

void forecaster::says(const std::string& name, report what, std::string detail) {
    const auto& item = state_.packages.at(name);
    auto owner = item.owner;
    say(cluster::package_report{name, item.generation, owner, what, std::move(detail)}, state_.node_name(owner));
}

void forecaster::happens(const pending& item) {
    if (item.what == pending::kind::node_silent) return silent(item.node);
    if (item.what == pending::kind::lease_over) {
        if (cut_off_.erase(item.node) > 0)
            tell("the lease of node " + state_.node_name(item.node) + " ends: it halts what it runs, or resets itself" +
                     or_later_by_former_lease(),
                 "lease_ended", "alarm", item.node);
        return;
    }
    if (item.what == pending::kind::fence_done) return fence_ends(item);
    work_ends(item);
}

std::vector<const stonith_device*> forecaster::working_level(node_id target, node_id from) const {
    auto name = state_.node_name(target);
    auto levels = cluster::levels_to_use(state_, target);
    for (auto& level : levels) {
        bool fails = std::any_of(level.begin(), level.end(), [&](const auto* device) {
            return cluster::fences_in_vain(state_, *device) ||
                   cluster::needs_another_test(state_, device->name, target) ||
                   cluster::device_fails(state_, device->name, state_.node_name(from), name);
        });
        if (!fails) return level;
    }
    // An administrator's fence tries a device in spite of its alarms, usually after a repair. So expect the outage.
    auto node = state_.nodes.find(target);
    bool is_expected = node != state_.nodes.end() &&
                       (!node->second.fence_asked_by.empty() || node->second.status == cluster::node_status::fenced);
    return is_expected && !levels.empty() ? levels.front() : std::vector<const stonith_device*>();
}

void forecaster::fence_ends(const pending& item) {
    auto fence = state_.fences.find(item.node);
    bool open = fence != state_.fences.end() && fence->second.request.id == item.fence && !fence->second.done;
    if (!open || !alive(fence->second.request.executor)) return;
    auto executor = fence->second.request.executor;
    auto level = working_level(item.node, executor);
    if (level.empty()) {
        bool others = std::any_of(state_.nodes.begin(), state_.nodes.end(), [&](const auto& node) {
            return alive(node.first) && !working_level(item.node, node.first).empty();
        });
        if (!others) seen_.fence_again[item.node] = never;
        ++seen_.fence_tries[item.node];
        say(cluster::fence_result{item.fence, cluster::fence_outcome::failed, "", "no fencing device works from there"},
            state_.node_name(executor));
        return;
    }
    std::string devices;
    for (const auto* device : level) devices += (devices.empty() ? "" : ", ") + device->name;
    bool was_alive = alive(item.node);
    // The machine loses its power at some time during the fence, and not at its end.
    for (const auto& [name, package] : state_.packages)
        if (package.owner == item.node && gaps_[name].serving)
            gaps_[name].total.unknown.push_back("fence " + state_.node_name(item.node));
    dead_.insert(item.node);
    cut_off_.erase(item.node);
    say(cluster::fence_result{item.fence, cluster::fence_outcome::off_confirmed, devices, ""},
        state_.node_name(executor));
    if (was_alive) recount();
}

void forecaster::work_ends(const pending& item) {
    auto found = state_.packages.find(item.package);
    if (found == state_.packages.end() || found->second.generation != item.number || !alive(item.node)) return;
    bool starting = found->second.phase == package_phase::starting;
    // Don't record a duration that was zero here only because it is unknown.
    auto start_took = found->second.start_took;
    auto halt_took = found->second.halt_took;
    if (item.what == pending::kind::halt_done) {
        if (found->second.phase == package_phase::halting) ends(item.package, report::halted);
    } else if (item.what == pending::kind::start_done) {
        if (starting) ends(item.package, report::running);
    } else if (starting && !begun_.contains({item.package, item.number, package_phase::starting})) {
        auto missing = state_.lacks(*state_.find_package(item.package), item.node);
        says(item.package, report::start_timeout, missing.empty() ? std::string() : missing.front().text);
    }
    found->second.start_took = start_took;
    found->second.halt_took = halt_took;
}

// Ends the script normally, or as script_ends says.
void forecaster::ends(const std::string& package, report as_it_should) {
    auto wanted = script_ends_.extract({package, as_it_should == report::running});
    auto unfit = cluster::why_unfit(state_, package, state_.packages.at(package).owner);
    if (wanted.empty() && as_it_should == report::running && !unfit.empty())
        return says(package, report::start_exit_2, unfit);
    auto lack = cluster::why_halt_fails(state_, package);
    const auto owner = state_.packages.at(package).owner;
    auto resets = [&](report how) {
        return cluster::resets_node(*state_.find_package(package), state_.packages.at(package).maintained.has_value(),
                                    how);
    };
    if (wanted.empty() && as_it_should == report::halted && !lack.empty())
        return cluster::lacks_script_for_halt(state_, package) && resets(report::failing_fast)
                   ? die(owner, "node_fail_fast_enabled: " + lack)
                   : says(package, report::halt_exit_1, lack);
    if (wanted.empty()) return says(package, as_it_should, "");
    auto how = wanted.mapped();
    auto detail = "simulated: " + std::string(to_string(how));
    if (resets(how)) return die(owner, "node_fail_fast_enabled: " + detail);
    says(package, how, detail);
}

// ---- hearing, votes and leaders ----

// A node keeps a lease that it got before the lease was made shorter. Only that node knows when it ends.
std::string forecaster::or_later_by_former_lease() const {
    const auto age = from_.now - from_.times_since.value_or(from_.now);
    const auto more = std::chrono::ceil<std::chrono::seconds>(state_.longest(times_).lease - age - times_.lease);
    if (more.count() <= 0) return {};
    return ". That may be up to " + std::to_string(more.count()) + " s later, because the lease was once longer";
}

void forecaster::set_lost_for_sure(node_id node, time_point acknowledged) {
    auto age = acknowledged - from_.times_since.value_or(acknowledged);
    auto wait = lease_wait(times_, state_.longest(times_), age, state_.nodes.at(node).watchdog);
    seen_.lost_for_sure[node] = acknowledged + wait + wait / 100;
}

void forecaster::silent(node_id node) {
    if (!dead_.contains(node)) return;
    seen_.silent[node] = true;
    recount();
}

void forecaster::recount() {
    if (stopped_) return;
    std::vector<consensus::voter> here;
    for (const auto& item : voters_.voters)
        if (alive(item.node)) here.push_back(item);
    auto all = voters_.voters.size();
    if (2 * here.size() < all || here.empty()) return no_quorum(here.size());
    if (2 * here.size() == all) {
        if (!break_tie(here)) return no_quorum(here.size());
        voters_.voters = std::move(here);
    } else if (!alive(seen_.self)) {
        to(later("election"));
        lead(here.front().node);
    }
    tend_voters();
}

void forecaster::tend_voters() {
    constexpr int changes_max = 20;
    if (stopped_ || !alive(seen_.self)) return;
    consensus::voter_wish wish;
    wish.kind = cluster::kind_of(times_.tie_break);
    wish.leader = seen_.self;
    wish.tie_works = tie_works(wish.kind);
    wish.arbitrator = voters_.arbitrator ? voters_.arbitrator : store_id{1};
    for (const auto& [id, item] : state_.nodes)
        wish.members.push_back({{id, item.store}, alive(id), alive(id), state_.gives_vote_up(id) && id != seen_.self});
    for (int i = 0; i < changes_max; ++i) {
        auto next = consensus::next_voters(voters_, wish);
        if (!next) return;
        voters_ = std::move(*next);
    }
}

bool forecaster::tie_works(consensus::tie_break kind) const {
    if (kind == consensus::tie_break::proof) return true;
    const auto& list = state_.config.cluster.arbitrators;
    return kind == consensus::tie_break::arbitrator && std::any_of(list.begin(), list.end(), [this](const auto& item) {
               auto host = state_.find_node(node_of_arbitrator(state_.config.cluster, item));
               if (host && (!alive(host) || cluster::is_shutting_down(state_, host))) return false;
               return std::any_of(state_.ids.begin(), state_.ids.end(), [&](const auto& node) {
                   return voters_.contains(node.second) && alive(node.second) &&
                          !state_.alarms.contains(cluster::arbitrator_alarm(item.name, node.first));
               });
           });
}

// The fence that breaks a tie is the proof for the node's packages as well (R3).
bool forecaster::break_tie(const std::vector<consensus::voter>& here) {
    if (!tie_works(voters_.kind)) return false;
    auto leader = alive(seen_.self) ? seen_.self : here.front().node;
    // A detached node fences no other node, and is not fenced (SG 7.4).
    if (voters_.kind == consensus::tie_break::proof && state_.is_detached(leader)) return false;
    std::vector<node_id> half;
    std::vector<node_id> silent;
    for (const auto& item : voters_.voters) (alive(item.node) ? half : silent).push_back(item.node);
    bool has_proof =
        voters_.kind == consensus::tie_break::proof && std::any_of(silent.begin(), silent.end(), [this](node_id id) {
            return state_.nodes.contains(id) && state_.nodes.at(id).status == cluster::node_status::fenced;
        });
    if (!has_proof) to(later(wait_in_tie(half, silent)));
    if (voters_.kind == consensus::tie_break::arbitrator) {
        to(later("tie-break by the arbitrator"));
        tell(state_.node_name(leader) + " is granted the decision by the arbitrator", "tie_broken", "alarm", leader);
        lead(leader);
        return true;
    }
    for (const auto& item : voters_.voters) {
        auto level = working_level(item.node, leader);
        bool spared = level.empty() || state_.is_detached(item.node) ||
                      cluster::is_spared_in_tie(state_, silent.size(), item.node);
        if (alive(item.node) || spared || !state_.nodes.contains(item.node)) continue;
        // An administrator's fence that has just ended is the proof already.
        if (state_.nodes.at(item.node).status != cluster::node_status::fenced)
            to(later("fence " + state_.node_name(item.node)));
        consensus::voter_set set;
        set.version = ++voters_.version;
        set.voters = here;
        set.kind = voters_.kind;
        set.proof = consensus::death_proof{item.node, state_.nodes.at(item.node).boot, level.front()->name, ""};
        set.when = seen_.wall;
        lead(leader);
        write(std::move(set));
        return true;
    }
    return false;
}

// A new leader does not know until when the former leader acknowledged leases. After a tie the leader is a new
// one even if it is the same node.
void forecaster::lead(node_id node) {
    seen_.self = node;
    auto lost = seen_.lost_for_sure;
    for (const auto& item : lost) set_lost_for_sure(item.first, seen_.now);
}

// No other node can lead without this one ("Two voters").
bool forecaster::has_endless_lease(node_id node) const {
    return voters_.voters.size() <= 2 && voters_.kind == consensus::tie_break::proof && voters_.contains(node);
}

// Without a quorum, all running packages end when the leases end (D6).
void forecaster::no_quorum(std::size_t here) {
    out_.stopped =
        "no quorum: " + std::to_string(here) + " of " + std::to_string(voters_.voters.size()) + " voters are left";
    if (2 * here == voters_.voters.size() && here > 0) out_.stopped += ", and nothing breaks the tie";
    tell(out_.stopped, "no_quorum", "alarm");
    auto has_lease = [this](const auto& item) {
        return item.second.active() && alive(item.second.owner) && !outlasts_quorum(item.second.owner);
    };
    if (here > 0 && has_endless_lease(voters_.voters.front().node) &&
        std::none_of(state_.packages.begin(), state_.packages.end(), has_lease)) {
        stopped_ = true;
        tell("of two voters no lease ends: what runs goes on, but nothing starts or moves", "no_quorum", "alarm");
        return queue_.clear();
    }
    bool halts = state_.config.cluster.on_quorum_loss == cluster_config::quorum_loss::halt;
    to({times_.lease, {}});
    stopped_ = true;
    // Detached packages need no lease (SG 7.4).
    tell(std::string("the leases end: what still runs is ") + (halts ? "halted" : "ended by a reset of its node") +
             (state_.detached.empty() ? "" : "; detached packages run on") + or_later_by_former_lease(),
         "lease_ended", "alarm");
    queue_.clear();
}

}  // namespace mainstay::policy
