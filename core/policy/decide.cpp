// Decides what the leader writes next: node states, fences, package starts and halts, power.
#include "policy/decide.hpp"
#include "base/mutation.hpp"
#include "model/timing.hpp"

#include <algorithm>
#include <optional>

#include "cluster/dependents.hpp"
#include "cluster/fail_fast.hpp"
#include "cluster/late_fence.hpp"
#include "cluster/service_warnings.hpp"
#include "cluster/staying.hpp"
#include "cluster/stray_words.hpp"
#include "cluster/unfit_node.hpp"
#include "policy/decide_fences.hpp"
#include "policy/deciding.hpp"
#include "policy/own_monitor.hpp"
#include "policy/replaced_links.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::policy {

using cluster::node_status;
using cluster::package_phase;
using cluster::package_state;

namespace {

class decider : deciding {
public:
    decider(planner& with, const cluster::state& state, const view& seen, outcome& out)
        : deciding(state, seen, out), planner_(with) {}

    void run() {
        for (const auto& [id, node] : state_.nodes) watch(id, node);
        // A proof has turned out wrong. Decide nothing else now, because a start might rely on that proof (D5).
        if (proof_broken_) return;
        if (auto back = take_links_back(state_, seen_, out_.look_again)) add(std::move(*back));
        power();
        decide_fences(state_, seen_, out_);
        for (const auto& [name, pin] : state_.pins) end_pin(name, pin);
        for (auto& value : values_to_take_back(state_)) add(std::move(value));
        if (brake()) return;
        place();  // in the order of the configuration, so that the start order is the administrator's
    }

private:
    void watch(node_id id, const cluster::node_state& node) {
        if (falls_silent(id, node)) {
            bool deaf = seen_.deaf.contains(id);
            add(cluster::node_lost{id, node.boot,
                                   deaf ? "it is heard and hears nobody" : "not heard for member_timeout"});
        } else if (node.status == node_status::lost && is_set(seen_.heard_again, id) && !seen_.unheard.contains(id)) {
            // The executor would say this too, but a package might have been sent there by then.
            if (cluster::has_fresh_unknown_fence(state_, id, seen_.wall))
                add(cluster::late_fence_warning(seen_.self, node.name, cluster::fence_outcome::unknown));
            add(cluster::node_back{id, node.boot});
        } else if (node.status == node_status::fenced && is_set(seen_.heard_dead, id)) {
            add(cluster::proof_broken{id, node.boot});
            proof_broken_ = true;
        }
    }

    void place() {
        auto made = planner_.look(state_);
        plan_ = &made;
        auto used = made.used_now();
        used_now_ = &used;
        find_leaving(made);
        for (const auto& item : made.all()) {
            if (item.now->maintained && item.now->maintained->until) end_maintenance(item);
            tell_stranded(item);
            switch (item.now->phase) {
                case package_phase::down:
                    start(item);
                    break;
                case package_phase::starting:
                case package_phase::running:
                    stay_or_go(item);
                    break;
                default:
                    end_by_lease(item.name(), *item.now);
                    break;
            }
        }
        plan_ = nullptr;
        used_now_ = nullptr;
    }

    // Raises an alarm when a package should run but has had no node for a while, so that a notifier calls somebody.
    void tell_stranded(const subject& item) {
        auto alarm = item.name() + " package_down";
        bool missed = item.wanted && !item.held && !item.now->maintained && !cluster::is_away(state_, item.name());
        bool unproven = item.now->active() && !plan_->alive(item.now->owner) && !state_.is_detached(item.now->owner);
        bool stranded = missed && (unproven || (item.now->phase == package_phase::down && !item.where));
        bool told = !state_.alarms.empty() && state_.alarms.contains(alarm);
        // The alarm still waits for a proof that has come meanwhile. Only its beginning counts, because the rest may
        // quote a user.
        bool outdated =
            told && !unproven && state_.alarms.at(alarm).text.starts_with("package " + item.name() + " is on ");
        if (stranded == told && !outdated) return;
        constexpr duration patience{10'000'000};
        auto since = unproven ? state_.nodes.at(item.now->owner).status_by.when : item.now->phase_by.when;
        // That node has just joined, and is about to report its subnets.
        if (item.waits_for) since = std::max(since, state_.nodes.at(item.waits_for).status_by.when);
        auto left = std::min(patience, patience - duration{seen_.wall.us - since.us});
        if (stranded && !told && left.count() > 0) return at(seen_.now + left);
        add(cluster::cluster_event{
            seen_.self,
            item.name(),
            "package_down",
            stranded ? "alarm" : "info",
            {{"said", !stranded  ? std::string()
                      : unproven ? "nothing proves yet that " + state_.node_name(item.now->owner) + " is dead"
                                 : plan_->reason(item)},
             {"lost", stranded && unproven ? state_.node_name(item.now->owner) : std::string()},
             {"wanted", missed || (item.wanted && item.where && !unproven) ? "yes" : "no"}}});
    }

    // Finds the packages that must halt, then those that must halt because of them, and so on.
    void find_leaving(plan& made) {
        bool more = true;
        while (more) {
            more = false;
            for (std::size_t i = 0; i < made.all().size(); ++i) {
                const auto& item = made.all()[i];
                if (!item.here || item.leaving) continue;
                auto reason = why_halt(item);
                if (reason.empty()) continue;
                leaving_[item.name()] = std::move(reason);
                made.mark_leaving(i);
                more = true;
            }
        }
    }

    // Both were given the same time, perhaps by two commands some seconds apart. The needed package has to leave first.
    [[nodiscard]] bool follows_a_needed_one(const subject& item) const {
        constexpr std::int64_t close_us = 60'000'000;
        const auto needed = cluster::needed_in_maintenance(state_, item.name());
        return std::any_of(needed.begin(), needed.end(), [&](const auto& name) {
            const auto& until = state_.packages.at(name).maintained->until;
            return until && until->us - close_us <= seen_.wall.us &&
                   !state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::maintenance_overdue, name));
        });
    }

    // Ends maintenance when --until has passed. If the package can't leave maintenance, an alarm says why. Somebody
    // is probably still at work then, and a trial start of theirs must not end the maintenance.
    void end_maintenance(const subject& item) {
        auto left = duration{item.now->maintained->until->us - seen_.wall.us};
        if (left.count() > 0) return at(seen_.now + left);
        if (item.now->phase == package_phase::starting || item.now->phase == package_phase::halting) return;
        if (state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::maintenance_overdue, item.name()))) return;
        if (item.now->phase == package_phase::running && follows_a_needed_one(item)) return;
        if (item.now->phase == package_phase::running && state_.may_host(item.now->owner)) {
            if (!item.now->maintained->look || seen_.looked_too_early.contains(item.name()))
                return add(cluster::parts_look{item.name(), {}});
            if (item.now->maintained->awaits_look()) return;
        }
        auto wrong = state_.against_leaving_maintenance(item.name());
        if (wrong.empty()) return add(cluster::package_maintenance{item.name(), "", false, "its time is over", {}});
        auto said =
            "at its time, " + wrong + ". It stays in maintenance until: hactl package maintenance off " + item.name();
        add(cluster::cluster_event{seen_.self, item.name(), "maintenance_overdue", "alarm", {{"said", said}}});
    }

    void end_pin(const std::string& package, const cluster::pin& item) {
        if (!item.until) return;
        auto left = duration{item.until->us - seen_.wall.us};
        if (left.count() > 0) return at(seen_.now + left);
        add(cluster::package_pin{package, "", "its time is over", item.until});
    }

    // Proof (3): the lease and the armed watchdog have surely run out. With `fencing none` and no watchdog
    // nothing is proven; the node counts as gone all the same.
    void end_by_lease(const std::string& name, const package_state& item) {
        auto owner = state_.nodes.find(item.owner);
        if (owner == state_.nodes.end() || owner->second.status != node_status::lost) return;
        if (left_alone(item.owner)) return;
        if (mutated(mutation::start_elsewhere_at_once)) return gone(name, item, "at once");
        auto fence = state_.fences.find(item.owner);
        bool told_off = fence != state_.fences.end() && fence->second.done &&
                        fence->second.result.outcome == cluster::fence_outcome::off_assumed &&
                        fence->second.request.boot == owner->second.boot;
        if (told_off)
            return gone(name, item,
                        "ASSUMED: " + fence->second.result.device +
                            " was told to switch the node off, and can't tell "
                            "whether it did");
        bool watched = owner->second.watchdog.count() > 0;
        if (!watched && state_.config.cluster.fencing != cluster_config::fencing_mode::none) return;
        // If the halt of a package failed, an expired lease proves nothing: the node may have left with the package
        // still active. Wait for a reboot or a fence.
        if (!watched && item.phase == package_phase::halt_failed) return;
        auto due = when(seen_.lost_for_sure, item.owner, never);
        if (due > seen_.now) return at(due);
        gone(name, item,
             watched ? "its lease and its watchdog have run out"
                     : "ASSUMED: fencing none, lease and halt timeout have passed");
    }

    void gone(const std::string& name, const package_state& item, std::string why) {
        cluster::package_report told;
        told.package = name;
        told.generation = item.generation;
        told.node = item.owner;
        told.what = cluster::report::lease_ended;
        told.detail = std::move(why);
        add(told);
    }

    // failover_limit: a package that fails again and again stays down until an administrator acts or time has passed.
    // The alarm is logged before any planning, so that no package makes room for one that will not start.
    bool brake() {
        bool changes = false;
        for (const auto& config : state_.config.packages) {
            if (cluster::failovers_allowed(config) == 0) continue;  // most packages have no limit, so skip the lookup
            for (const auto& name : state_.instances(config)) changes = brake(config, name) || changes;
        }
        return changes;
    }

    bool brake(const package_config& config, const std::string& name) {
        auto item = state_.packages.find(name);
        if (item == state_.packages.end() || !wanted(state_, item->second)) return false;
        auto until = state_.failover_waits_until(config, item->second);
        if (!until) return false;
        auto left = duration{until->us - seen_.wall.us};
        // A failure that lies in the future was written by a clock that was wrong then.
        bool holds = left.count() > 0 && left <= config.failover_limit_time;
        if (holds) at(seen_.now + left);
        if (holds == state_.alarms.contains(cluster::subject_of(cluster::alarm_kind::failover_limit, name)))
            return false;
        add(cluster::cluster_event{seen_.self,
                                   name,
                                   "failover_limit",
                                   holds ? "alarm" : "info",
                                   {{"said", holds ? "it has failed too often, and stays down" : "its time is over"}}});
        return true;
    }

    // A node that an administrator has named gets the start even if it is late with the log.
    [[nodiscard]] bool may_send(const subject& item, node_id node) const {
        bool is_late = seen_.unconfirmed.contains(node) && item.now->wish.node != node;
        return !is_set(seen_.silent, node) && !seen_.unheard.contains(node) && !seen_.deaf.contains(node) && !is_late;
    }

    // The plan changes if that node is lost, or gets the alarm log_stalled. So nothing is halted for this plan yet.
    [[nodiscard]] bool moves_to_unconfirmed_node() const {
        return (!seen_.unconfirmed.empty() || !seen_.unheard.empty()) &&
               std::any_of(plan_->all().begin(), plan_->all().end(), [this](const auto& item) {
                   if (!item.may_stay() || item.where == item.here) return false;
                   const bool is_unheard = seen_.unheard.contains(item.where);
                   if (item.why == subject::choice::taken_along && is_unheard) return true;
                   return (by_itself(item) || item.now->wish.avoid || state_.nodes.at(item.here).power_away) &&
                          (is_unheard || seen_.unconfirmed.contains(item.where));
               });
    }

    // A failback waits for a link or the first look of its node, and any other halt may be only for that failback. But
    // a package that has failed or must leave can't wait so long for its dependents, or for room.
    [[nodiscard]] bool waits_with_failback(const subject& item) const {
        auto is_early = [this](const subject& each) {
            return each.why == subject::choice::back_to_first && each.may_stay() && each.where != each.here &&
                   seen_.untried.contains(each.where);
        };
        auto is_urgent = [](const subject& each) { return each.here ? each.goes : each.where && each.now->failed; };
        const auto& all = plan_->all();
        if (seen_.untried.empty() || std::none_of(all.begin(), all.end(), is_early)) return false;
        if (std::none_of(all.begin(), all.end(), is_urgent)) return true;
        auto tied = cluster::tied_packages(state_, item.name());
        tied.insert(item.name());
        bool waits = false;
        for (const auto& name : tied) {
            const auto& each = *plan_->find(name);
            if (is_urgent(each)) return false;
            for (const auto& link : each.of->needs)
                for (auto target : link.targets)
                    if (is_urgent(all[target]) && at_place(link.location, all[target].now->owner, each.now->owner))
                        return false;
            waits = waits || is_early(each);
        }
        return waits;
    }

    // Starts the package on its planned node, once the packages around it are as the plan wants them.
    void start(const subject& item) {
        if (!item.where) return end_vain_wish(item);
        if (!may_send(item, item.where)) return;
        // Nodes report their subnets right after they join. Wait, or the fastest node would win instead of the best.
        if (item.waits_for && !is_set(seen_.silent, item.waits_for)) return;
        if (seen_.now < seen_.founders_come_until) return at(seen_.founders_come_until);
        // D5: a device may say "off" of a machine that lives.
        auto dead = when(seen_.dead_after, item.now->owner, time_point::min());
        if (item.now->proof == cluster::proof_kind::fenced && dead > seen_.now) return at(dead);
        if (auto off = when(seen_.dead_after, item.where, time_point::min()); off > seen_.now) return at(off);
        // A device is still switching that node off, though the node has booted meanwhile: a package that starts there
        // would lose its power. If a fence has only ended without a result, the risk is not worth a wait.
        const bool goes_off = state_.being_fenced(item.where);
        if (goes_off || should_avoid_late_fence(item)) {
            if (starts_ > 0 || start_elsewhere(item, goes_off) || goes_off) return;
        }
        (void)start_on(item, item.where, plan_->reason(item));
    }

    // A package that others need stays with the plan, because they may not be able to follow it.
    [[nodiscard]] bool should_avoid_late_fence(const subject& item) const {
        return cluster::may_still_lose_power(state_, item.where) && !item.now->wish.to_run() &&
               item.of->dependents.empty();
    }

    // Only if nothing has to make room for it. The plan does not know of this place, so nothing else starts in the same
    // turn.
    bool start_elsewhere(const subject& item, bool goes_off) {
        auto without = plan_->without(item.where);
        const auto* other = without.find(item.name());
        if (!other->where || !may_send(item, other->where) || cluster::gets_no_log(state_, other->where)) return false;
        if (!goes_off && (cluster::awaits_its_fence(state_, other->where) || other->where == item.now->owner ||
                          cluster::is_unfit(state_, item.name(), other->where)))
            return false;
        detours_ = start_on(item, other->where,
                            state_.node_name(item.where) + ", where it should be, " +
                                (goes_off ? "is just being switched off" : "may still be switched off"));
        return detours_;
    }

    [[nodiscard]] bool is_met_only_on_unheard_node(const need& link, node_id node) const {
        return std::any_of(link.targets.begin(), link.targets.end(), [&](std::size_t target) {
            const auto& other = plan_->all()[target];
            return seen_.unheard.contains(other.here) && !state_.is_detached(other.here) &&
                   !plan_->met_now(link, node, &other);
        });
    }

    // Without the server that it needs, the start could fail on one node after the other within seconds.
    bool waits_for_answer(const subject& item, node_id node) {
        const auto needed = seen_.is_forecast || item.of->needs.empty() ? "" : unready_need(state_, item.name(), node);
        if (needed.empty()) return false;
        // Another instance of a multi-node package may answer. A failed start leads there sooner than this wait.
        auto is_better = [&](node_id other) {
            const auto& needs = item.of->needs;
            return judge(state_, item.name(), other).eligible && unready_need(state_, item.name(), other).empty() &&
                   std::all_of(needs.begin(), needs.end(),
                               [&](const need& link) { return plan_->met_now(link, other); });
        };
        if (item.now->switching && std::any_of(item.of->list.begin(), item.of->list.end(), is_better)) return false;
        const auto left = cluster::longest_pause - duration{seen_.wall.us - cluster::unready_since(state_, needed)->us};
        // The clocks of the nodes may differ a little. A time far in the future is from a clock that was wrong.
        if (left.count() <= 0 || left > 2 * cluster::longest_pause) return false;
        at(seen_.now + left);
        return true;
    }

    bool start_on(const subject& item, node_id node, std::string reason) {
        for (const auto& link : item.of->needs)
            if (!plan_->met_now(link, node) || is_met_only_on_unheard_node(link, node)) return false;
        if (detours_ || !plan_->in_the_way_now(item, node).empty() || waits_for_answer(item, node)) return false;
        if (used_now_->too_heavy(node, *item.of)) return false;
        used_now_->add(node, *item.of);
        cluster::package_start begin;
        begin.package = item.name();
        begin.generation = generation{item.now->generation.value + 1};
        begin.node = node;
        begin.boot = state_.nodes.at(node).boot;
        begin.proof = item.now->proof;
        begin.reason = std::move(reason);
        add(begin);
        ++starts_;
        return true;
    }

    // Drops the request for a package that has failed to start on all its nodes. Otherwise the package would start by
    // itself weeks later, when one of these nodes boots.
    void end_vain_wish(const subject& item) {
        if (!item.now->wish.to_run() || item.now->proof != cluster::proof_kind::start_failed) return;
        // The failed start may have ended a stray server. Its alarm holds the other nodes back until the next looks.
        constexpr duration next_looks{15'000'000};
        const auto stray = state_.alarms.find(cluster::stray_alarm(item.name(), state_.node_name(item.now->owner)));
        const auto left = next_looks - duration{seen_.wall.us - item.now->phase_by.when.us};
        if (stray != state_.alarms.end() && cluster::tells_of_stray_server(stray->second.text) && left.count() > 0 &&
            left <= 2 * next_looks)
            return at(seen_.now + left);
        add(cluster::package_move_given_up{item.name(), "no node of its list can run it"});
    }

    // The start itself may have shut the machine down, and would do that to one node after the other.
    void end_request_at_shutdown(const subject& item) {
        const auto& now = *item.now;
        bool own = now.wish.node ? now.wish.node == now.owner : now.wish.anywhere && !now.wish.avoid;
        if (own && !now.switching && now.phase == package_phase::starting &&
            cluster::is_shutting_down(state_, now.owner))
            add(cluster::package_move_given_up{item.name(), "the request ends, because its node is shut down"});
    }

    void stay_or_go(const subject& item) {
        if (!item.here) return end_by_lease(item.name(), *item.now);  // its node is lost
        if (item.leaving) {
            if (waits_for_dependents(item)) return;
            if (!item.goes && (moves_to_unconfirmed_node() || waits_with_failback(item))) return;
            end_request_at_shutdown(item);
            return add(cluster::package_halt{item.name(), item.now->generation, leaving_.at(item.name())});
        }
        bool wish = item.now->wish.node || item.now->wish.avoid || item.now->wish.anywhere;
        if (!wish || item.now->phase != package_phase::running || item.where != item.now->owner) return;
        if (item.refused == 0) return add(cluster::package_move_given_up{item.name(), "it is where it should be"});
        const auto first = plan_->refused(item).front();
        add(cluster::package_move_given_up{item.name(), state_.node_name(first.node) + ": " + plan_->text_of(first)});
    }

    [[nodiscard]] std::string why_halt(const subject& item) {
        const auto& now = *item.now;
        if (item.goes) return why_leave(state_, now);
        if (now.maintained || state_.is_detached(now.owner)) return {};
        bool moves = now.phase == package_phase::running && item.where != now.owner;
        if (moves && item.where && now.wish.node == item.where)
            return "move to " + state_.node_name(item.where) + " by " + now.wish.by;
        if (moves && item.where && now.wish.avoid == now.owner) return "move by " + now.wish.by;
        if (moves && item.where && state_.nodes.at(now.owner).power_away)
            return "node " + state_.node_name(now.owner) + " is on battery";
        if (moves && item.where && by_itself(item)) return moving(item);
        for (const auto& link : item.of->needs)
            if (!plan_->met_now(link, now.owner) && !met_for_now(link, now.owner))
                return "needs " + link.package + what_of(link, now.owner);
        // This package makes room for a package of a lost node only when that one may start.
        if (!moves || stays_for_now(item)) return {};
        return item.where ? moving(item) : plan_->reason(item);
    }

    [[nodiscard]] bool met_for_now(const need& link, node_id node) {
        return std::any_of(link.targets.begin(), link.targets.end(), [&](std::size_t target) {
            const auto& other = plan_->all()[target];
            if (other.now->phase != package_phase::running || !other.here || other.leaving || other.goes) return false;
            return at_place(link.location, other.now->owner, node) && stays_for_now(other);
        });
    }

    [[nodiscard]] std::string moving(const subject& item) const {
        return "goes to " + state_.node_name(item.where) + ": " + plan_->reason(item);
    }

    // The package moves for a reason of its own, not because of other packages.
    static bool by_itself(const subject& item) {
        return item.why == subject::choice::back_to_first || item.why == subject::choice::asked_for;
    }

    // Says why the needed package is no longer there.
    [[nodiscard]] std::string what_of(const need& link, node_id node) const {
        for (auto target : link.targets) {
            const auto& other = plan_->all()[target];
            if (!other.here || !at_place(link.location, other.now->owner, node)) continue;
            auto leaves = leaving_.find(other.name());
            auto why = leaves != leaving_.end()                              ? leaves->second
                       : other.goes                                          ? why_leave(state_, *other.now)
                       : by_itself(other) && other.where != other.now->owner ? moving(other)
                                                                             : std::string();
            if (!why.empty()) return ", which leaves: " + why;
            if (other.where != other.here)
                return other.where ? ", which goes to " + state_.node_name(other.where) : ", which has to halt";
        }
        return ", which is not up any more";
    }

    // A package is halting for a move, and its target is away, perhaps only for a reload. It may never come here.
    [[nodiscard]] bool is_second_choice(node_id node) const {
        // A failover does not wait for that.
        for (const auto& other : plan_->all())
            if (other.where == node && !other.here &&
                (other.now->failed || other.now->proof != cluster::proof_kind::halted) && !other.now->active())
                return false;
        return std::any_of(plan_->all().begin(), plan_->all().end(), [&](const subject& other) {
            return other.now->phase == package_phase::halting && plan_->alive(other.now->owner) &&
                   other.now->wish.node && other.now->wish.node != node && other.where == node &&
                   other.now->owner != node;
        });
    }

    // It has to make room only if something comes true that is not sure yet.
    [[nodiscard]] bool stays_for_now(const subject& item) {
        if (is_second_choice(item.here)) return true;
        if (!plan_->any_unproven()) return false;
        if (!before_proof_) before_proof_ = plan_->without_unproven();
        return before_proof_->find(item.name())->where == item.now->owner;
    }

    // The packages that need this one halt first; wait at most successor_halt_timeout for them (SG 5.9). Don't wait for
    // a dependent whose halt has failed or whose node is lost.
    bool waits_for_dependents(const subject& item) {
        bool waits = false;
        for (auto index : item.of->dependents) {
            const auto& other = plan_->all()[index];
            if (!other.now->active() || other.now->phase == package_phase::halt_failed) continue;
            if (!plan_->alive(other.now->owner)) continue;
            if (state_.is_detached(other.now->owner)) continue;  // a detached package does not halt (SG 7.4)
            const auto& needs = other.of->needs;
            bool relies = std::any_of(needs.begin(), needs.end(), [&](const need& link) {
                return link.package == item.config->name &&
                       at_place(link.location, item.now->owner, other.now->owner) &&
                       !plan_->met_now(link, other.now->owner, &item);
            });
            if (!relies) continue;
            if (const auto& patience = item.config->successor_halt_timeout) {
                if (patience->count() == 0) continue;
                auto since = leaves_since(item, other);
                auto passed = duration{since ? seen_.wall.us - since->us : 0};
                if (passed >= *patience) continue;
                if (since) at(seen_.now + (*patience - passed));
            }
            waits = true;
        }
        return waits;
    }

    // Returns since when the package has had to leave. If the log does not say, use the earliest time at which
    // `dependent`, or a package that needs it directly or indirectly, began to halt.
    [[nodiscard]] std::optional<wall_time> leaves_since(const subject& item, const subject& dependent) const {
        auto owner = state_.nodes.find(item.now->owner);
        if (item.now->failing) return item.now->phase_by.when;
        if (state_.halted) return state_.halted_by.when;
        if (owner != state_.nodes.end() && owner->second.halted) return owner->second.halted_by.when;
        return halting_since(dependent);
    }

    [[nodiscard]] std::optional<wall_time> halting_since(const subject& item) const {
        if (item.now->phase == package_phase::halting) return item.now->phase_by.when;
        std::optional<wall_time> first;
        for (auto index : item.of->dependents) {
            auto found = halting_since(plan_->all()[index]);
            if (found && (!first || found->us < first->us)) first = found;
        }
        return first;
    }

    // on_battery_after: if a source has been on battery that long, or its battery is low, the nodes that it feeds give
    // their packages away. That ends when mains power returns or the machine boots.
    void power() {
        for (const auto& config : state_.config.cluster.nodes) {
            auto id = state_.find_node(config.name);
            auto node = state_.nodes.find(id);
            if (node == state_.nodes.end()) continue;
            const auto* source = source_of(config);
            const auto* battery = source == nullptr ? nullptr : state_.battery_of(id);
            bool away = battery != nullptr && is_too_long(*source, *battery);
            if (node->second.power_away == away) continue;
            auto known = source == nullptr ? state_.power.end() : state_.power.find(source->name);
            auto by = source == nullptr             ? std::string("no event source moves anything any more")
                      : away                        ? source->name + " on battery"
                      : known == state_.power.end() ? "nothing is known of " + source->name + " any more"
                      : known->second.on_battery    ? "it has booted since " + source->name + " was on battery"
                                                    : source->name + " on mains";
            add(cluster::power_action{id, away, std::move(by)});
            // The action may have been changed since it halted the node.
            if (!away || source->on_battery_action == event_source::action::halt) halt_for_power(node->second, away);
        }
    }

    [[nodiscard]] const event_source* source_of(const node_config& node) const {
        for (const auto& item : state_.config.cluster.event_sources)
            if (item.name == node.power_source && item.on_battery_after) return &item;
        return nullptr;
    }

    bool is_too_long(const event_source& source, const cluster::power_state& battery) {
        auto passed = duration{seen_.wall.us - battery.since.us};
        if (battery.low || passed >= *source.on_battery_after) return true;
        at(seen_.now + (*source.on_battery_after - passed));
        return false;
    }

    // on_battery_action halt: the node leaves as by `node halt`. With mains back it takes part again, unless somebody
    // else has halted it.
    void halt_for_power(const cluster::node_state& node, bool away) {
        bool by_power = node.halted && node.halted_by.actor == decided_by;
        if (away ? !node.halted : by_power) add(cluster::node_admin{node.name, !away});
    }

    planner& planner_;
    const plan* plan_ = nullptr;
    std::optional<plan> before_proof_;            // made on first use
    std::map<std::string, std::string> leaving_;  // reasons, by name
    load* used_now_ = nullptr;
    int starts_ = 0;
    bool detours_ = false;
    bool proof_broken_ = false;
};

}  // namespace

bool view::same_but_later(const view& other) const {
    return self == other.self && silent == other.silent && heard_again == other.heard_again && deaf == other.deaf &&
           unconfirmed == other.unconfirmed && unheard == other.unheard && untried == other.untried &&
           looked_too_early == other.looked_too_early && lost_for_sure == other.lost_for_sure &&
           heard_dead == other.heard_dead && dead_after == other.dead_after && fence_again == other.fence_again &&
           fence_tries == other.fence_tries && heard_by_majority == other.heard_by_majority &&
           cut_off == other.cut_off && standing_still == other.standing_still && unreached == other.unreached &&
           founders_come_until == other.founders_come_until && unheard_since_asked == other.unheard_since_asked;
}

outcome decide(const cluster::state& state, const view& seen) {
    planner fresh;
    return decide(fresh, state, seen);
}

outcome decide(planner& with, const cluster::state& state, const view& seen) {
    outcome out;
    decider(with, state, seen, out).run();
    return out;
}

}  // namespace mainstay::policy
