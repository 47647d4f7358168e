#include "policy/plan.hpp"

#include <algorithm>
#include <iterator>
#include <set>

#include "base/assert.hpp"
#include "cluster/silent_subnet.hpp"
#include "cluster/staying.hpp"
#include "cluster/unfit_node.hpp"
#include "model/rules/unit_lacks.hpp"
#include "policy/decide.hpp"
#include "policy/nested_mounts.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::policy {

using cluster::node_status;
using cluster::package_phase;
using place = dependency_config::place;

// These limits bound the search for one package on one node, with all that it takes along. Normally a few tries are
// enough. A need that can't be met must not cost the leader much time on every node, so all searches share the extra
// tries.
constexpr std::size_t tries_each = 256;
constexpr std::size_t more_tries_each = 4096;
constexpr std::size_t more_tries_all = 65536;

bool wanted(const cluster::state& state, const cluster::package_state& item) {
    if (state.halted || !item.wish.halt_by.empty()) return false;
    if (item.maintained) return item.wish.to_run();  // by command only
    return item.switching || item.wish.to_run();
}

std::string why_leave(const cluster::state& state, const cluster::package_state& item) {
    auto owner = state.nodes.find(item.owner);
    // A package on a detached node is left alone, unless a command halts it (SG 7.4).
    if (state.is_detached(item.owner))
        return item.wish.halt_by.empty() ? std::string() : "package halt by " + item.wish.halt_by;
    if (state.halted) return "cluster halt by " + state.halted_by.actor;
    if (owner == state.nodes.end()) return "its node is gone";
    if (owner->second.halted) return "node halt by " + owner->second.halted_by.actor;
    if (state.lacks_power(item.owner) && !item.maintained) return "node " + owner->second.name + " is on battery";
    if (!item.wish.halt_by.empty()) return "package halt by " + item.wish.halt_by;
    if (item.failing) return item.phase_by.reason;
    return {};
}

namespace {

// This holds for a node that has just booted too. The reader of its source will say so in a moment.
bool is_read_on_battery(const cluster::state& state, const std::string& source) {
    auto known = state.power.find(source);
    if (known == state.power.end() || !known->second.on_battery) return false;
    const auto& all = state.config.cluster.event_sources;
    return !state.alarms.contains(source + " ups_unreachable") &&
           std::any_of(all.begin(), all.end(),
                       [&](const auto& item) { return item.name == source && state.reader_of(item); });
}

}  // namespace

plan planner::look(const cluster::state& state) {
    auto now = layout_ ? layout_->read(state) : std::nullopt;
    if (now) return {state, layout_, *now};
    layout_ = std::make_shared<const layout>(state);
    now = layout_->read(state);
    MAINSTAY_ASSERT(now.has_value());  // a layout always fits the state that it was made from
    return {state, layout_, *now};
}

plan::plan(const cluster::state& state) : plan(planner().look(state)) {}

plan::plan(const cluster::state& state, std::shared_ptr<const layout> of, const package_states& now)
    : state_(&state), layout_(std::move(of)), used_(*layout_) {
    look_at_nodes();
    const auto& units = layout_->units();
    all_.resize(units.size());
    for (std::size_t i = 0; i < units.size(); ++i) {
        auto& item = all_[i];
        item.of = &units[i];
        item.config = &state.config.packages[units[i].package];
        item.now = now[i];
        item.wanted = policy::wanted(state, *item.now);
        item.held = item.now->failed && state.failover_waits_until(*item.config, *item.now) &&
                    state.alarms.contains(cluster::subject_of(cluster::alarm_kind::failover_limit, item.name()));
        if (!state.pins.empty() && !item.of->everywhere) item.pinned = state.find_pin(item.name());
        if (!item.now->active()) continue;
        any_unproven_ = any_unproven_ || unproven(item);
        // why_leave() looks only at these facts, and usually none of them holds.
        const auto& owner = hosts_[layout_->slot(item.now->owner)];
        bool troubled = !owner.open || state.halted || !item.now->wish.halt_by.empty() || item.now->failing;
        item.goes = troubled && !why_leave(state, *item.now).empty();
        bool runs = item.now->phase == package_phase::starting || item.now->phase == package_phase::running;
        if (runs && owner.up) item.here = item.now->owner;
    }
    for (auto& item : all_)
        if (item.of->prefers_site) item.site = current_site(item);
    place(false);
}

plan plan::without_unproven() const {
    auto other = *this;
    for (std::size_t i = 0; i < all_.size(); ++i) other.all_[i].only_at = all_[i].where;
    other.start_over();
    other.place(true);
    return other;
}

plan plan::without(node_id lost) const {
    auto other = *this;
    other.lost_ = lost;
    auto& gone = other.hosts_[layout_->slot(lost)];
    gone.up = gone.open = false;
    for (auto& item : other.all_)
        if (item.here == lost) item.here = node_id{};
    other.start_over();
    other.place(false);
    return other;
}

void plan::start_over() {
    used_ = load(*layout_);
    refused_.clear();
    for (auto& item : all_) {
        item.where = item.waits_for = node_id{};
        item.settled = item.leaving = false;
        item.why = subject::choice::none;
        item.refused = 0;
    }
}

const subject* plan::find(const std::string& name) const {
    auto found = layout_->find(name);
    return found ? &all_[*found] : nullptr;
}

load plan::used_now() const {
    load used(*layout_);
    for (const auto& item : all_)
        if (item.now->active()) used.add(item.now->owner, *item.of);
    return used;
}

// Uses the same rules as judge(). The last slot stays closed.
void plan::look_at_nodes() {
    hosts_.resize(layout_->slots());
    for (const auto& [id, node] : state_->nodes) {
        auto& found = hosts_[layout_->slot(id)];
        found.up = node.status == node_status::up || state_->is_detached(id);
        found.open = state_->may_host(id) && !cluster::has_said_it_stops(*state_, id);
        found.drained = found.open && node.power_away;
    }
    for (const auto& node : state_->config.cluster.nodes) {
        auto id = state_->find_node(node.name);
        if (state_->battery_of(id) != nullptr || is_read_on_battery(*state_, node.power_source))
            hosts_[layout_->slot(id)].battery = any_battery_ = true;
    }
}

void plan::place(bool leave_out_unproven) {
    leave_out_unproven_ = leave_out_unproven;
    more_tries_ = more_tries_all;
    trial_.at.assign(all_.size(), node_id{});
    for (auto& item : hosts_) item.packages = 0;
    for (const auto& item : all_) hosts_[layout_->slot(item.here)].packages += 1;
    // A package whose halt failed keeps its node and its resources. Nothing is planned for it.
    for (std::size_t i = 0; i < all_.size(); ++i) {
        if (all_[i].now->phase != package_phase::halt_failed) continue;
        all_[i].why = subject::choice::halt_failed;
        put(i, all_[i].now->owner);
    }
    // A package in maintenance or on a detached node stays where it is, whatever others need (SG 7.2, 7.4).
    for (std::size_t i = 0; i < all_.size(); ++i) {
        bool detached = state_->is_detached(all_[i].here);
        if (all_[i].settled || !(detached || all_[i].now->maintained) || !all_[i].may_stay()) continue;
        all_[i].why = detached ? subject::choice::detached : subject::choice::maintained;
        put(i, all_[i].here);
    }
    for (std::size_t i = 0; i < all_.size(); ++i)
        if (leave_out_unproven && !all_[i].settled && unproven(all_[i])) put(i, node_id{});
    const auto& ranked = layout_->by_rank();
    rests_.resize(all_.size());
    for (auto begin = ranked.begin(); begin != ranked.end();) {
        auto end = std::find_if(begin, ranked.end(), [&](auto i) { return all_[i].of->rank != all_[*begin].of->rank; });
        settle_equals(std::span(begin, end));
        begin = end;
    }
}

// A running package is never halted for an equal one that is down (SG 5.10). A package that moves may need one that is
// down, so the packages that can stay are settled first.
void plan::settle_equals(std::span<const std::size_t> equals) {
    ++round_;
    for (auto i : equals) static_cast<void>(at_rest(i));
    for (auto i : equals)
        if (rests_[i].found) settle(i);
    for (auto i : equals)
        if (all_[i].here && !drained(all_[i].here)) settle(i);
    // A package that leaves a node on battery keeps its new place. Otherwise another one would halt for it in vain.
    for (auto i : equals)
        if (all_[i].here || on_its_way(all_[i])) settle(i);
    for (auto i : equals) settle(i);
}

// The package is halting or down because its node is on battery.
bool plan::on_its_way(const subject& item) const {
    bool halts = item.now->phase == package_phase::halting || item.now->phase == package_phase::down;
    return halts && item.wanted && !item.now->failed && drained(item.now->owner);
}

// True if a package that needs this one on the same node could not follow it to any node on mains.
bool plan::would_strand(std::size_t index) const {
    const auto& item = all_[index];
    return std::any_of(item.of->dependents.begin(), item.of->dependents.end(), [&](std::size_t other) {
        const auto& needs = all_[other].of->needs;
        bool beside =
            all_[other].here == item.here && std::any_of(needs.begin(), needs.end(), [&](const auto& link) {
                return link.location == place::same_node && link.targets.size() == 1 && link.targets.front() == index;
            });
        if (!beside) return false;
        const auto& list = all_[other].of->list;
        return std::none_of(item.of->list.begin(), item.of->list.end(), [&](node_id node) {
            return !weak(node) && std::ranges::contains(list, node) && node_takes(all_[other], node) &&
                   node_takes(item, node);
        });
    });
}

bool plan::at_rest(std::size_t index) {
    const auto& item = all_[index];
    if (item.settled) return item.here && item.where == item.here;
    auto& known = rests_[index];
    if (known.asked == round_) return known.found;
    known = {round_, false};
    const auto& now = *item.now;
    bool wishes = now.wish.to_run() || now.wish.avoid;
    if (!item.may_stay() || wishes || drained(item.here) ||
        (may_fail_back(index) && item.of->list.front() != item.here))
        return false;
    for (const auto& link : item.of->needs) {
        for (auto target : link.targets) static_cast<void>(at_rest(target));
        if (!served(link, item.here)) return false;
    }
    rests_[index].found = true;
    return true;
}

// True if a package that is settled, or that will stay where it runs, meets the need.
bool plan::served(const need& item, node_id node) const {
    return std::any_of(item.targets.begin(), item.targets.end(), [&](std::size_t target) {
        const auto& other = all_[target];
        if (other.now->phase == package_phase::halt_failed) return false;
        bool rests = rests_[target].asked == round_ && rests_[target].found;
        auto where = other.settled ? other.where : rests ? other.here : node_id{};
        return where && at_place(item.location, where, node);
    });
}

bool plan::uprooted(std::size_t index) const {
    const auto& item = all_[index];
    const auto& needs = item.of->needs;
    return item.here && std::any_of(needs.begin(), needs.end(), [&](const auto& link) {
               bool any = false;
               for (auto target : link.targets) {
                   const auto& other = all_[target];
                   bool serves = other.here && other.now->phase == package_phase::running &&
                                 at_place(link.location, other.here, item.here);
                   if (serves && (!other.settled || other.where == other.here)) return false;
                   any = any || serves;
               }
               return any;
           });
}

void plan::put(std::size_t index, node_id node) {
    auto& item = all_[index];
    item.where = node;
    item.settled = true;
    hosts_[layout_->slot(item.here)].packages -= 1;
    hosts_[layout_->slot(node)].packages += 1;
    if (node) used_.add(node, *item.of);
}

void plan::settle(std::size_t index) {
    auto& item = all_[index];
    if (item.settled) return;
    auto before = [&](bool resting) {
        for (const auto& link : item.of->needs)
            for (auto target : link.targets) {
                const auto& other = *all_[target].of;
                bool rests = rests_[target].asked == round_ && rests_[target].found;
                if (other.rank <= item.of->rank && (rests || !resting)) settle(target);
            }
    };
    before(true);
    const auto& needs = item.of->needs;
    bool rests = rests_[index].asked == round_ && rests_[index].found;
    if (!rests || !std::all_of(needs.begin(), needs.end(), [&](const auto& link) { return served(link, item.here); }))
        before(false);
    if (settle_somewhere(index)) return;
    item.why = item.wanted && item.held ? subject::choice::limited : subject::choice::nowhere;
    put(index, node_id{});
}

// Tries the nodes that the package prefers, one after the other.
bool plan::settle_somewhere(std::size_t index) {
    using enum subject::choice;
    const auto& item = all_[index];
    const auto& now = *item.now;
    if (!item.wanted) return item.may_stay() && attempt(index, item.here, runs_there);
    if (item.held) return false;
    if (attempt(index, now.wish.node, asked_for)) return true;
    bool back = may_fail_back(index);
    // The package moves to a node on mains if it can. It does not move from one battery to another.
    // One that is switched off ends its start where it is. Once down it could take no other package along, so it would
    // come back here, and be halted again for ever.
    bool asked_start = !now.switching && now.phase == package_phase::starting;
    bool drains = drained(item.here) && !asked_start && !would_strand(index);
    // A package that must halt anyway is placed as if it were down, so that its new place is not given away meanwhile.
    if (item.may_stay() && now.wish.avoid != item.here && !drains && !uprooted(index)) {
        if (back && attempt(index, item.of->list.front(), back_to_first)) return true;
        if (attempt(index, item.here, runs_there)) return true;
    }
    if (back && attempt(index, item.of->list.front(), first_again)) return true;
    // If switching is off and a start has named a node, try no other node.
    bool anywhere = now.switching || now.wish.anywhere || now.wish.avoid;
    std::vector<node_id> sorted;
    auto begun = prepared_node(index);
    for (auto node : by_policy(index, sorted)) {
        if (!anywhere || node == now.wish.avoid || (node == item.here && !item.may_stay())) continue;
        if (drains && weak(node)) continue;
        // While the battery lasts, a package that serves is not halted for a start that is known to fail.
        if (drains && item.may_stay() &&
            (cluster::is_unfit(*state_, item.name(), node) || !start_in_doubt(*state_, item.name()).empty() ||
             !copy_of_service_on(*state_, item.name(), node).empty()))
            continue;
        // The node that the package was to leave is better than one where its start would wait.
        if (!item.here && cluster::gets_no_log(*state_, node) && attempt(index, now.wish.avoid, no_better)) return true;
        // A node that comes back must not break a failover off that is half done.
        if (begun && begun != node && would_fit(index, node) && attempt(index, begun, prepared)) return true;
        if (attempt(index, node, weak(node) ? no_better : by_list)) return true;
    }
    if (item.may_stay() && attempt(index, item.here, drains ? runs_there : no_other)) return true;
    return now.wish.avoid != item.here && attempt(index, now.wish.avoid, no_better);
}

node_id plan::prepared_node(std::size_t index) const {
    const auto& now = *all_[index].now;
    if (now.phase != package_phase::down || all_[index].of->needs.empty()) return {};
    auto since = std::max(now.phase_by.when, now.switching_by.when);
    std::set<std::size_t> seen;
    std::pair<wall_time, node_id> newest;
    for (std::vector<std::size_t> open{index}; !open.empty();) {
        const auto& needs = all_[open.back()].of->needs;
        open.pop_back();
        for (const auto& link : needs) {
            if (link.location != place::same_node || link.targets.size() != 1) continue;
            const auto& other = all_[link.targets.front()];
            if (other.settled || other.of->everywhere || !seen.insert(link.targets.front()).second) continue;
            if (other.may_stay() && other.now->start_by.when >= since)
                newest = std::max(newest, {other.now->start_by.when, other.here});
            open.push_back(link.targets.front());
        }
    }
    return newest.second == now.wish.avoid || weak(newest.second) || cluster::gets_no_log(*state_, newest.second)
               ? node_id{}
               : newest.second;
}

bool plan::would_fit(std::size_t index, node_id node) {
    tries_left_ = tries_each + std::min(more_tries_, more_tries_each);
    bool found = fits(index, node);
    trial_.back_to(0);
    return found;
}

bool plan::harms_in_vain() {
    if (state_->alarms.empty()) return false;
    auto moves = [this](std::size_t index) { return all_[index].here != trial_.at[index]; };
    bool drags = std::any_of(trial_.order.begin() + 1, trial_.order.end(),
                             [&](std::size_t other) { return moves(other) && all_[other].may_stay(); });
    auto takes_a_place = [&](std::size_t index) {
        const auto& item = all_[index];
        return moves(index) &&
               (!in_the_way_now(item, trial_.at[index]).empty() || used_now().too_heavy(trial_.at[index], *item.of));
    };
    auto unfit = std::find_if(trial_.order.begin(), trial_.order.end(), [&](std::size_t index) {
        // A unit may start without one of its parts, and that is better than no failover.
        auto why = moves(index) ? cluster::why_unfit(*state_, all_[index].name(), trial_.at[index]) : "";
        // The packages that make room may free a port.
        const bool may_get_port = !all_[index].may_stay() && why.contains(cluster::needs_port);
        return !why.empty() && !why.ends_with(lack_remedy) && !may_get_port;
    });
    if (unfit == trial_.order.end()) return false;
    if (!drags && std::none_of(trial_.order.begin(), trial_.order.end(), takes_a_place)) return false;
    refuse(*unfit, trial_.at[*unfit], refusal::kind::unfit);
    return true;
}

bool plan::attempt(std::size_t index, node_id node, subject::choice why) {
    auto& item = all_[index];
    auto tried = refused(item);
    bool known = std::any_of(tried.begin(), tried.end(), [node](const auto& one) { return one.node == node; });
    if (!node || known) return false;
    auto more = std::min(more_tries_, more_tries_each);
    tries_left_ = tries_each + more;
    bool taken = fits(index, node) && (why == subject::choice::asked_for || !harms_in_vain());
    more_tries_ -= more - std::min(more, tries_left_);
    if (taken) {
        item.why = why;
        for (auto other : trial_.order) {
            if (other != index && all_[other].of->everywhere) {
                all_[other].why = all_[other].here ? subject::choice::runs_there : subject::choice::by_list;
            } else if (other != index) {
                all_[other].why = subject::choice::taken_along;
                all_[other].taken_by = index;
            }
            put(other, trial_.at[other]);
        }
    } else {
        refusal_.node = node;
        if (item.refused++ == 0) item.first_refused = refused_.size();
        refused_.push_back(refusal_);
        bool untold = item.of->conditions && judge(*state_, *item.config, *item.now, node).untold;
        if (!item.waits_for && untold) item.waits_for = node;
    }
    trial_.back_to(0);
    return taken;
}

// ---- which node first ----------------------------------------------------------------------------

std::size_t plan::packages_on(node_id node, std::size_t except) const {
    const auto& item = all_[except];
    auto count = hosts_[layout_->slot(node)].packages;
    return count - ((item.settled ? item.where : item.here) == node ? 1 : 0);
}

std::vector<node_id> plan::unfit_for_followers(const unit& item) const {
    std::vector<node_id> nodes;
    if (state_->alarms.empty() || item.dependents.empty() || item.everywhere) return nodes;
    std::set<std::size_t> seen;
    for (std::vector<const unit*> left{&item}; !left.empty();) {
        const auto* needed = left.back();
        left.pop_back();
        for (auto index : needed->dependents) {
            const auto& other = all_[index];
            const bool follows = std::any_of(other.of->needs.begin(), other.of->needs.end(), [&](const auto& link) {
                return link.location == place::same_node && link.package == needed->name;
            });
            if (!follows || !other.wanted || !seen.insert(index).second) continue;
            left.push_back(other.of);
            // Most packages have no alarm, and that is quick to see.
            const auto alarm = state_->alarms.lower_bound(other.name() + ' ');
            if (alarm == state_->alarms.end() || !alarm->first.starts_with(other.name() + ' ')) continue;
            std::copy_if(item.list.begin(), item.list.end(), std::back_inserter(nodes),
                         [&](node_id node) { return cluster::is_unfit(*state_, other.name(), node); });
        }
    }
    return nodes;
}

bool plan::lacks_something(const unit& item, node_id node) const {
    // Most packages have no alarm, and that is quick to see.
    const auto alarm = state_->alarms.lower_bound(item.name);
    if (item.everywhere || alarm == state_->alarms.end() || !alarm->first.starts_with(item.name)) return false;
    return !cluster::reported_lack(*state_, item.name, node).empty();
}

const std::vector<node_id>& plan::by_policy(std::size_t index, std::vector<node_id>& sorted) const {
    const auto& item = *all_[index].of;
    auto site = all_[index].site;
    if (const auto* pinned = all_[index].pinned) return sorted = {pinned->node};
    auto is_reached = [&, &config = *all_[index].config](node_id node) {
        return cluster::silent_link_of(*state_, config, node).empty() &&
               (item.dependents.empty() || cluster::partner_without_subnet(*state_, config, node).empty());
    };
    bool any_silent = (!state_->alarms.empty() || !item.dependents.empty()) &&
                      !std::all_of(item.list.begin(), item.list.end(), is_reached);
    auto gets_log = [this](node_id node) { return !cluster::gets_no_log(*state_, node); };
    bool any_stalled = !std::all_of(item.list.begin(), item.list.end(), gets_log);
    // A package whose own start fails goes on to the next node. But once it runs, it does not move for a follower.
    auto suits_followers = [&](node_id node) { return stranded_follower(*state_, item.name, node).empty(); };
    const bool any_unfit = !unfit_for_followers(item).empty();
    auto has_all = [&](node_id node) { return !lacks_something(item, node); };
    const bool any_lack = !std::all_of(item.list.begin(), item.list.end(), has_all);
    if (!item.balances && site == 0 && !any_battery_ && !any_silent && !any_stalled && !any_unfit && !any_lack)
        return item.list;
    sorted = item.list;
    if (site != 0)
        std::stable_partition(sorted.begin(), sorted.end(), [&](node_id node) { return layout_->site(node) == site; });
    if (item.balances)
        std::stable_sort(sorted.begin(), sorted.end(),
                         [&](auto a, auto b) { return packages_on(a, index) < packages_on(b, index); });
    if (any_lack) std::stable_partition(sorted.begin(), sorted.end(), has_all);
    if (any_unfit) std::stable_partition(sorted.begin(), sorted.end(), suits_followers);
    std::stable_partition(sorted.begin(), sorted.end(), [this](node_id node) { return !weak(node); });
    if (any_silent) std::stable_partition(sorted.begin(), sorted.end(), is_reached);
    if (any_stalled) std::stable_partition(sorted.begin(), sorted.end(), gets_log);
    return sorted;
}

std::uint32_t plan::current_site(const subject& item) const {
    if (auto last = layout_->site(item.now->owner)) return last;
    std::uint32_t on_battery = 0;
    for (auto node : item.of->list) {
        // A node that is about to report its subnets counts too; the package waits for it.
        bool may =
            node_takes(item, node) || (item.of->conditions && judge(*state_, *item.config, *item.now, node).untold);
        if (may && !weak(node)) return layout_->site(node);
        if (may && on_battery == 0) on_battery = layout_->site(node);
    }
    return on_battery;
}

bool plan::strays(const subject& item, node_id node) const {
    if (!item.of->keeps_site || item.site == 0 || layout_->site(node) == item.site) return false;
    return node != item.now->wish.node && (item.pinned == nullptr || item.pinned->node != node);
}

// A package fails back to the first node of its list, unless that would halt a dependent that is at least as important
// (SG 5.5, 5.7).
bool plan::may_fail_back(std::size_t index) const {
    const auto& item = all_[index];
    // A new package is started first and enabled then. That must not move it.
    const bool is_new = item.now->generation.value == 0 && item.now->wish.anywhere;
    if (!item.of->fails_back || !(item.now->switching || is_new) || item.of->list.empty() ||
        weak(item.of->list.front()))
        return false;
    if (item.pinned != nullptr || strays(item, item.of->list.front())) return false;
    if (!cluster::silent_link_of(*state_, *item.config, item.of->list.front()).empty()) return false;
    if (cluster::gets_no_log(*state_, item.of->list.front())) return false;
    if (item.here != item.of->list.front() && lacks_something(*item.of, item.of->list.front())) return false;
    if (cluster::may_still_lose_power(*state_, item.of->list.front())) return false;
    if (const auto unfit = unfit_for_followers(*item.of);
        std::count(unfit.begin(), unfit.end(), item.of->list.front()) > 0)
        return false;
    // A package that serves is not halted for a start that is known to fail, or at the cost of another package.
    if (item.here && item.here != item.of->list.front() &&
        (is_likely_to_fail_on(*state_, item.name(), item.of->list.front()) ||
         !cluster::doubtful_link_of(*state_, *item.config, item.of->list.front()).empty() ||
         !package_mounted_inside(*state_, item.name()).empty()))
        return false;
    return std::all_of(item.of->dependents.begin(), item.of->dependents.end(), [&](std::size_t other) {
        const auto& now = *all_[other].now;
        return !now.active() || now.owner == lost_ || all_[other].of->rank > item.of->rank;
    });
}

// ---- what stands against a node --------------------------------------------------------------------

void plan::trial::put(std::size_t index, node_id node) {
    at[index] = node;
    order.push_back(index);
}

void plan::trial::back_to(std::size_t size) {
    for (; order.size() > size; order.pop_back()) at[order.back()] = node_id{};
}

node_id plan::place_of(std::size_t index) const {
    if (trial_.at[index]) return trial_.at[index];
    return all_[index].settled ? all_[index].where : node_id{};
}

bool plan::refuse(std::size_t index, node_id node, refusal::kind what, std::size_t which) {
    refusal_ = {};
    refusal_.what = what;
    refusal_.subject = index;
    refusal_.at = node;
    refusal_.which = which;
    return false;
}

bool plan::fits(std::size_t index, node_id node) {
    // If no tries are left, the last refusal is reported.
    if (tries_left_ == 0) return false;
    --tries_left_;
    const auto& item = all_[index];
    const auto& list = item.of->list;
    bool stays = item.may_stay() && item.here == node;
    if (!stays && !item.wanted) return refuse(index, node, refusal::kind::switching);
    if (!stays && item.held) return refuse(index, node, refusal::kind::limited);
    // A package that is down starts only on the node that it will have once the lost nodes are proven dead.
    bool elsewhere = leave_out_unproven_ && !item.now->active() && item.only_at != node;
    if (elsewhere) return refuse(index, node, refusal::kind::not_listed);
    if (!std::ranges::contains(list, node)) return refuse(index, node, refusal::kind::not_listed);
    if (!stays && strays(item, node)) return refuse(index, node, refusal::kind::site);
    if (!node_takes(item, node)) return refuse(index, node, refusal::kind::node);
    trial_.put(index, node);
    return !excluded(index, node) && has_room(index, node) && !would_disturb(index, node) && needs_hold();
}

bool plan::node_takes(const subject& item, node_id node) const {
    if (node == lost_) return false;
    bool stays = item.may_stay() && item.here == node;
    // A package that serves is not halted for a start that would wait.
    if (item.may_stay() && !stays && cluster::gets_no_log(*state_, node)) return false;
    // judge() is slow, so call it only if it could find an obstacle.
    bool flags = !item.now->node_off.empty() || item.of->conditions || item.pinned != nullptr ||
                 ((!item.config->filesystems.empty() || !item.now->active()) && !state_->alarms.empty());
    if (hosts_[layout_->slot(node)].open && !item.now->maintained && (stays || !flags)) return true;
    auto found = judge(*state_, *item.config, *item.now, node);
    return found.eligible || (found.flag_only && stays);  // a flag says where it may start, not where it may stay
}

// Tries all combinations, so that a package needed on any node takes no room from one that is needed on this node.
bool plan::needs_hold() {
    for (auto k = trial_.order.size(); k-- > 0;) {
        auto index = trial_.order[k];
        auto node = trial_.at[index];
        const auto& needs = all_[index].of->needs;
        for (std::size_t i = 0; i < needs.size(); ++i) {
            const auto& item = needs[i];
            bool met = std::any_of(item.targets.begin(), item.targets.end(), [&](std::size_t target) {
                if (all_[target].now->phase == package_phase::halt_failed) return false;
                auto where = place_of(target);
                return where && at_place(item.location, where, node);
            });
            if (!met) return take_along(index, i, node);
        }
    }
    return true;
}

// A package that is needed and not settled yet is less important: it goes where it is needed.
bool plan::take_along(std::size_t index, std::size_t which, node_id node) {
    const auto& item = all_[index].of->needs[which];
    bool tried = false;
    auto targets = item.targets;  // running targets are tried first
    std::stable_partition(targets.begin(), targets.end(), [this](auto target) { return bool(all_[target].here); });
    for (auto target : targets) {
        if (all_[target].settled || trial_.at[target]) continue;
        std::vector<node_id> sorted;
        auto nodes = item.location == place::same_node ? std::vector<node_id>{node} : by_policy(target, sorted);
        // Try its present node first, because being needed is no reason to move.
        auto present = all_[target].here;
        if (item.location != place::same_node && present) nodes.insert(nodes.begin(), present);
        for (auto other : nodes) {
            if (item.location == place::different_node && other == node) continue;
            auto size = trial_.order.size();
            if (fits(target, other)) return true;
            trial_.back_to(size);
            const auto& through = refusal_.through;
            if ((through.empty() ? refusal_.subject : through.back().first) == target)
                refusal_.through.emplace_back(index, which);
            tried = true;
        }
    }
    if (tried) return false;  // refusal_ is that of the last try
    refuse(index, node, refusal::kind::unmet, which);
    for (auto target : item.targets)
        if (auto at = place_of(target)) refusal_.placed = at;
    return false;
}

bool plan::excluded(std::size_t index, node_id node) {
    const auto& excludes = all_[index].of->excludes;
    for (std::size_t i = 0; i < excludes.size(); ++i) {
        for (auto target : excludes[i].targets) {
            auto where = place_of(target);
            // Until its node is proven dead, the package counts as running there.
            if (leave_out_unproven_ && unproven(all_[target])) where = all_[target].now->owner;
            if (!where || (excludes[i].location == place::same_node && where != node)) continue;
            refuse(index, node, refusal::kind::excluded, i);
            return true;
        }
    }
    return false;
}

bool plan::has_room(std::size_t index, node_id node) {
    const auto& weights = all_[index].of->weights;
    auto slot = layout_->slot(node);
    for (std::size_t i = 0; i < weights.size(); ++i) {
        if (weights[i] == 0 || layout_->limit(slot, i) == layout::unlimited) continue;
        auto taken = used_.taken(node, i);
        for (auto other : trial_.order) {
            const auto& theirs = all_[other].of->weights;
            if (other != index && trial_.at[other] == node && !theirs.empty()) taken += theirs[i];
        }
        if (weights[i] + taken <= layout_->limit(slot, i)) continue;
        refuse(index, node, refusal::kind::no_room, i);
        refusal_.taken = taken;
        return false;
    }
    return true;
}

bool plan::would_disturb(std::size_t index, node_id node) {
    const auto& item = all_[index];
    const auto& now = *item.now;
    if (!now.wish.anywhere || (now.switching && !now.wish.avoid) || item.here == node) return false;
    if (now.wish.node == node || state_->against_start(item.name(), node).empty()) return false;
    refuse(index, node, refusal::kind::disturbs);
    return true;
}

// ---- as things stand now ---------------------------------------------------------------------------

bool plan::stays(const subject& item) const {
    return item.now->phase == package_phase::running && !item.leaving && item.here && item.where == item.now->owner;
}

bool plan::met_now(const need& item, node_id node, const subject* without) const {
    return std::any_of(item.targets.begin(), item.targets.end(), [&](std::size_t target) {
        const auto& other = all_[target];
        return &other != without && stays(other) && at_place(item.location, other.where, node);
    });
}

std::string plan::in_the_way_now(const subject& item, node_id node) const {
    for (const auto& link : item.of->excludes)
        for (auto target : link.targets) {
            const auto& other = all_[target];
            if (other.now->active() && (link.location == place::all_nodes || other.now->owner == node))
                return other.name();
        }
    return {};
}

}  // namespace mainstay::policy
