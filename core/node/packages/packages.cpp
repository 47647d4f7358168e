#include "node/packages/packages.hpp"
#include "node/packages/repairs.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/mutation.hpp"
#include "cluster/dependents.hpp"
#include "cluster/plan_id.hpp"
#include "cluster/staying.hpp"
#include "model/address.hpp"
#include "model/events.hpp"
#include "model/relocatable_addresses.hpp"
#include "model/rules/validations.hpp"
#include "node/packages/active_twice.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/hearing.hpp"
#include "node/requests.hpp"
#include "policy/next_nodes.hpp"
#include "policy/plan.hpp"

namespace mainstay::node {

using cluster::package_phase;
using cluster::report;

namespace {

// The subject of a report that is on its way into the log.
std::string report_on(const std::string& package) { return "report on " + package; }

// The packages that others need to be up. Mostly there are none.
std::set<std::string> needed_packages(const configuration& config) {
    std::set<std::string> names;
    for (const auto& package : config.packages)
        for (const auto& link : package.dependencies)
            if (link.up) names.insert(link.package);
    return names;
}

// The package as its instance here runs it: NAME@NODE is what processes and plugins are called by.
std::optional<package_config> config_of(const view& now, const std::string& instance) {
    const auto* found = now.state.find_package(instance);
    if (found == nullptr) return std::nullopt;
    auto config = *found;
    config.name = instance;
    return config;
}

// What a Serviceguard script expects (SG 3.10), and the same under names of our own.
string_pairs environment_of(const view& now, const package_config& package, generation number) {
    auto name = cluster::package_of(package.name);
    std::string addresses;
    for (const auto& item : package.addresses) addresses += (addresses.empty() ? "" : " ") + item.address;
    string_pairs list{{"SG_PACKAGE", name},
                      {"SG_PACKAGE_NAME", name},
                      {"SG_NODE", now.self.name},
                      {"SG_CLUSTER", now.state.config.cluster.name},
                      {"SG_SCRIPT_LOG_FILE", package.script_log_file},
                      {"SG_LOG_LEVEL", std::to_string(package.log_level)},
                      {"MAINSTAY_PACKAGE", name},
                      {"MAINSTAY_NODE", now.self.name},
                      {"MAINSTAY_CLUSTER", now.state.config.cluster.name},
                      {"MAINSTAY_GENERATION", std::to_string(number.value)},
                      {"MAINSTAY_ADDRESSES", addresses}};
    for (const auto& [variable, value] : package.variables) list.emplace_back(environment_name(variable), value);
    return list;
}

halt_reason reason_of_halt(const cluster::state& state, const cluster::package_state& item) {
    if (item.failed) return halt_reason::failure;
    bool asked = state.halted || state.nodes.at(item.owner).halted || !item.wish.halt_by.empty() || item.wish.to_run();
    return asked ? halt_reason::user_halt : halt_reason::automatic_halt;
}

local_record::active record_of(const view& now, const runner& item, runner_phase phase) {
    return {item.generation(), now.self.boot.machine, phase, item.recorded(), item.taken_only(), item.kept_variables()};
}

// A leader is heard while this node halts a package without its order. The others would call the package running.
void tell_of_own_halt(turn& now, const std::string& name, const cluster::package_state& logged, const runner& here) {
    if (logged.phase != cluster::package_phase::running || here.phase() != runner_phase::halting || !now.settled() ||
        !is_led(now) || now.ask.is_open(report_on(name)))
        return;
    now.ask.submit_about(now, report_on(name),
                         cluster::package_halt{name, logged.generation,
                                               halts_for_its_stop(now) ? "the service of its node is stopped"
                                                                       : "the lease of its node has ended"});
}

}  // namespace

// ---- what comes in -------------------------------------------------------------------------------

void packages::recover(std::map<std::string, local_record::active> recorded, bool lost) {
    recovered_ = std::move(recorded);
    record_lost_ = lost;
}

void packages::guard_says(turn& now, const guard_hello& hello) {
    living_ = hello.living;
    // The store was replaced by an old copy if a service runs here that it does not know. A node whose store is empty
    // is not let in by the others, so it need not be reset.
    bool unknown = std::any_of(living_.begin(), living_.end(), [&now](const auto& process) {
        return process.label.starts_with("service:") && !now.disk.record().packages.contains(process.package);
    });
    record_lost_ = record_lost_ || (unknown && now.raft.last_index().value > 0);
    adopt_recovered(now);
}

void packages::process_ended(turn& now, const process_exited& exit) {
    if (now.out.resets_node()) return;
    for (auto& [name, item] : runners_)
        if (item.process_ended(exit, now.at, now.out)) return;
    // No runner has taken it over yet, or it is detached.
    std::erase_if(living_, [&exit](const auto& process) { return process.request == exit.request; });
}

void packages::plugin_answered(turn& now, const plugin_answer& answer) {
    for (auto& [name, item] : runners_)
        if (item.plugin_answered(answer, now.out)) return;
}

void packages::probe_answered(const view& now, const plugin_answer& answer) {
    auto probe = probes_.extract(answer.request);
    if (!probe.empty() && answer.outcome == call_outcome::ok) free_[probe.mapped()] = now.at;
}

void packages::cleared(turn& now, const package_cleared& answer) {
    for (auto& [name, item] : runners_)
        if (item.cleared(answer, now.out)) return;
}

bool packages::takes_event(const view& now, const plugin_event& event) {
    conditions_.seen(now, event);
    auto slash = event.instance.find('/');  // the instance of a resource is PACKAGE/NAME
    if (slash == std::string::npos) return false;
    auto found = runners_.find(event.instance.substr(0, slash));
    if (found == runners_.end()) return true;  // a plugin's process outlives the halt of its package
    if (event.event != "resource_ended") return false;
    found->second.resource_ended(event.instance.substr(slash + 1), now.at);
    return true;
}

// The record is durable. The first step is taken if the lease still allows it.
void packages::stored(turn& now, const begin_package& due) {
    auto item = runners_.find(due.package);
    if (item == runners_.end() || item->second.generation() != due.generation || unbegun_.erase(due.package) == 0)
        return;
    auto found = now.state.packages.find(due.package);
    bool wanted = found != now.state.packages.end() && found->second.generation == due.generation &&
                  found->second.phase == package_phase::starting && !is_over(due.package, due.generation);
    if (wanted && !now.lease.is_lost() && !now.self.leaves && now.may_start()) {
        item->second.start(now.out);
    } else {
        runners_.erase(item);  // reconcile() tries again, or says that it is over
    }
}

void packages::stored(turn& now, const go_on_with_package& due) {
    auto item = runners_.find(due.package);
    if (item != runners_.end() && item->second.generation() == due.generation) item->second.record_stored(now.out);
}

void packages::stored(turn& now, const report_package_over& due) {
    unreported_.erase(due.report.package);
    auto told = due.report;
    switched_off_.erase(told.package);
    auto item = now.state.packages.find(told.package);
    if (told.what == report::start_exit_1 || told.what == report::start_exit_2) {
        // A machine that shuts down takes away what a start needs. That says nothing about the package.
        if (now.self.leaves)
            told.what = report::halted;
        else if (item != now.state.packages.end() && item->second.switching)
            switched_off_[told.package] = now.at;
    }
    now.ask.submit_about(now, report_on(due.report.package), std::move(told));
}

std::vector<cluster::package_switching> packages::undo_failed_starts(const view& now, time_point since) const {
    std::vector<cluster::package_switching> commands;
    for (const auto& [name, when] : switched_off_) {
        auto found = now.state.packages.find(name);
        if (when < since || found == now.state.packages.end()) continue;
        const auto& item = found->second;
        const auto package = cluster::package_of(name);
        auto off = item.node_off.find(now.self.id);
        if (off != item.node_off.end() && off->second.reason.starts_with(to_string(report::start_exit_2)))
            commands.push_back({package, now.self.name, true});
        else if (!item.switching && item.owner == now.self.id &&
                 item.switching_by.reason.starts_with(to_string(report::start_exit_1)))
            commands.push_back({package, package == name ? "" : now.self.name, true});
    }
    return commands;
}

void packages::stored(turn& now, const answer_script& due) {
    auto item = runners_.find(due.asked.package);
    if (item != runners_.end()) return item->second.script_recorded(due.asked, due.admin, now.out);
    now.out.add(admin_done{due.admin, admin_result::refused, "package " + due.asked.package + " is halted"});
}

void packages::applied(turn& now, const applied_entry& done) {
    if (done.record) tell_dependents(now, *done.record);
    if (!done.command || !done.outcome.accepted) return;
    if (const auto* request = std::get_if<cluster::fence_request>(&done.command->body)) probe_addresses(now, *request);
    auto asked = cluster::asked_of(done.command->body);
    const auto* reset = std::get_if<cluster::restarts_reset>(&asked);
    if (reset == nullptr || (!reset->node.empty() && reset->node != now.self.name)) return;
    for (auto& [name, item] : runners_)
        if (cluster::package_of(name) == reset->package) item.reset_restarts(reset->service);
}

void packages::configuration_is_new(turn& now) {
    for (auto& [name, item] : runners_)
        if (auto config = config_of(now, name)) {
            auto environment = environment_of(now, *config, item.generation());
            item.take_config(std::move(*config), std::move(environment), now.out);
        }
}

void packages::put_configurations_back(const view& now) {
    for (auto& [name, item] : runners_)
        if (auto config = config_of(now, name)) item.set_config(*config);
}

// ---- each turn -----------------------------------------------------------------------------------

void packages::collect_results(turn& now) {
    if (!busy_) return;
    for (auto& [name, item] : runners_) runner_says(now, name, item);
}

// A node that was paused or cut off may have told the clients that our addresses are its own.
void packages::announce_after_a_return(const view& now) {
    auto last = last_return_;
    for (const auto& [id, known] : now.heard.all()) last = std::max(last, known.steady);
    if (last == last_return_ || !is_led(now)) return;  // without a leader, this node may be that one
    last_return_ = last;
    for (auto& [name, item] : runners_) item.announce_addresses(now.at);
    busy_ = true;
}

void packages::finish_turn(turn& now) {
    announce_after_a_return(now);
    const auto waiting = halts_by_.size();
    halt_in_order(now);
    bool due = now.at >= due_ || halts_by_.size() != waiting;
    if (!busy_ && !due) return;
    for (auto& [name, item] : runners_) {
        due = due || now.at >= item.deadline();  // this turn may have set a timer that is due at once
        item.tick(now.at, now.out);
        due = due || item.has_news();
    }
    record_phases(now);
    due_ = conditions_.deadline(now.at);
    for (const auto& [name, item] : runners_) due_ = std::min(due_, item.deadline());
    for (const auto& [name, latest] : halts_by_) due_ = std::min(due_, latest);
    busy_ = due;  // the next turn has to see what the timers have changed
}

std::vector<std::string> packages::active(const local_record& record) const {
    std::vector<std::string> list;
    for (const auto& [name, item] : runners_) {
        // A package that has ended well is off the record; one whose halt has failed stays on it.
        if (!unbegun_.contains(name) && (item.phase() != runner_phase::over || record.packages.contains(name)))
            list.push_back(name);
    }
    for (const auto& [name, item] : recovered_) list.push_back(name);
    return list;
}

bool packages::any(const local_record& record) const {
    return !unbegun_.empty() || are_at_work() || !active(record).empty();
}

bool packages::are_at_work() const {
    return std::any_of(runners_.begin(), runners_.end(),
                       [](const auto& item) { return item.second.phase() != runner_phase::over; });
}

bool packages::reconcile(turn& now) {
    if (record_is_lost(now) || !now.state.formed() || now.out.resets_node()) return false;
    bool waits = waits_to_begin_ || now.lease.has_lapsed() || !recovered_.empty() || !now.disk.record().paused.empty();
    if (!busy_ && !waits && reconciled_ == now.state.applied) return false;
    busy_ = true;
    waits_to_begin_ = false;
    reconciled_ = now.state.applied;
    adopt_recovered(now);
    for (const auto& [name, item] : now.state.packages) follow_log(now, name, item);
    auto needed = needed_packages(now.state.config);
    const auto paused = behind_a_pause(now.state, needed);
    // A runner that catches up judges the services that have ended. It has to know first what they rest on.
    if (std::any_of(runners_.begin(), runners_.end(), [](const auto& each) { return each.second.is_behind(); }))
        tell_repairs(runners_, now.state.config, now.self.name, now.at);
    // A generation that the log knows to be over must not run on here.
    for (auto& [name, runner] : runners_) {
        auto found = now.state.packages.find(name);
        runner.needed_by_others(needed.contains(cluster::package_of(name)) &&
                                !now.state.active_dependents(name).empty());
        runner.needed_pauses(paused.contains(name), now.at);
        if (now.settled()) {
            bool newest = found != now.state.packages.end() && found->second.generation == runner.generation();
            if (newest && runner.is_behind()) runner.restarts_counted(found->second.restarts);
            runner.resume_asking(now.state);
            runner.caught_up(now.at, now.out);
        }
        bool over = found == now.state.packages.end() || found->second.generation != runner.generation() ||
                    !found->second.active() || found->second.owner != now.self.id;
        if (!over && is_over(name, runner.generation())) tell_of_own_halt(now, name, found->second, runner);
        bool behind = found != now.state.packages.end() && found->second.generation < runner.generation();
        if (!over || behind || runner.phase() == runner_phase::over || unbegun_.contains(name)) continue;
        if (found != now.state.packages.end() && found->second.generation > runner.generation() &&
            runner.phase() == runner_phase::running)
            say_active_twice(now, name);
        runner.halt(now.out);
    }
    look_back_at_pause(now);
    tell_repairs(runners_, now.state.config, now.self.name, now.at);
    tell_parts_gone(now);
    tell_conditions(now);
    forget_ended(now);
    conditions_.report(now, runners_);
    return true;
}

void packages::follow_log(turn& now, const std::string& name, const cluster::package_state& item) {
    bool this_life = item.owner_boot.machine == now.self.boot.machine || mutated(mutation::start_for_any_boot);
    if (item.owner != now.self.id || !this_life || !item.active()) return;
    if (recovered_.contains(name) || now.ask.is_open(report_on(name)) || unreported_.contains(name)) return;
    auto found = runners_.find(name);
    // A restarted daemon has not applied as much as the former one yet. This generation has long been over.
    if (found != runners_.end() && found->second.generation() > item.generation) return;
    bool here = found != runners_.end() && found->second.generation() == item.generation;
    if (item.phase == package_phase::starting && !here) {
        waits_to_begin_ = true;
        return begin_generation(now, name, item);
    }
    if (here && item.phase == package_phase::halting) {
        if (unbegun_.erase(name) > 0) {
            // Asked to halt before its first step: nothing has begun.
            runners_.erase(found);
            here = false;
        } else {
            // The old failure must not stand in the package's log as if it were the result of this try.
            const auto why = cluster::has_failed_to_halt(item) ? "once more" : item.phase_by.reason;
            return found->second.halt(now.out, why, reason_of_halt(now.state, item));
        }
    }
    bool unsaid = here && item.phase == package_phase::starting && found->second.phase() == runner_phase::running;
    if (unsaid && now.settled()) {
        // The former daemon died while its report was on its way. Nobody else would ever send it.
        now.ask.submit_about(now, report_on(name),
                             cluster::package_report{name, item.generation, now.self.id, report::running, ""});
        return;
    }
    if (!here && item.phase != package_phase::starting && now.lease.guard_known()) {
        // Nothing of it was ever begun in this life of the machine.
        ended_[name] = item.generation;
        report_over(now, {name, item.generation, now.self.id, report::halted, "nothing of it runs here"});
    }
}

// Reports the parts that were taken out of a running package and are gone, so that another package may have them.
void packages::tell_parts_gone(turn& now) {
    std::set<std::pair<std::string, log_index>> told;
    for (const auto& [name, leaving] : now.state.leaving) {
        auto runner = runners_.find(name);
        if (!now.settled() || runner == runners_.end() || runner->second.generation() != leaving.generation) continue;
        for (const auto& [part, entry] : leaving.parts) {
            if (runner->second.parts().has(part)) continue;
            // A halt ends the processes that a script has left only as its last step.
            if (runner->second.phase() == runner_phase::halting && part.starts_with("external_")) continue;
            auto known = name;
            known.append("/").append(part);
            auto item = *told.emplace(std::move(known), entry).first;
            if (parts_told_.contains(item)) continue;
            string_pairs details{
                {"package", name}, {"said", part}, {"part", part}, {"entry", std::to_string(entry.value)}};
            now.submit(cluster::cluster_event{now.self.id, "", cluster::part_gone_event, "info", std::move(details)});
        }
    }
    parts_told_ = std::move(told);
}

bool packages::is_over(const std::string& name, generation number) const {
    auto ended = ended_.find(name);
    return ended != ended_.end() && ended->second >= number && !mutated(mutation::restart_ended_generation);
}

// The network was asked while the fence ran: the start need not wait for that again.
bool packages::was_free(const view& now, const std::string& address) {
    constexpr duration good_for{60'000'000};
    auto asked = free_.find(address);
    if (asked == free_.end()) return false;
    bool lately = now.at - asked->second < good_for;
    free_.erase(asked);
    return lately;
}

void packages::begin_generation(turn& now, const std::string& name, const cluster::package_state& item) {
    if (is_over(name, item.generation)) {
        return report_over(now, {name, item.generation, now.self.id, report::lease_ended, "the lease was lost"});
    }
    // A generation names the life it is meant for; only that life, settled, may obey.
    bool this_life = item.owner_boot.machine == now.self.boot.machine || mutated(mutation::start_for_any_boot);
    if (!this_life || !now.settled() || now.replicated.stopped_applying() || now.out.resets_node() ||
        now.lease.is_lost() || now.self.leaves)
        return;
    if (!now.may_start()) return;
    auto former = runners_.find(name);
    if (former != runners_.end() && former->second.phase() != runner_phase::over) return;
    auto config = config_of(now, name);
    if (!config) return;
    runner fresh(*config, item.generation, now.self.name, environment_of(now, *config, item.generation));
    if (const auto* partly = now.state.runs_partly(name)) fresh.take_only(partly->steps);
    runners_.insert_or_assign(name, std::move(fresh));
    // Nothing has switched the former node off. If a machine answers for the address, it is the kernel of that node,
    // whose programs hang. So there is no probe; this node announces the address again and again.
    bool still_answered =
        item.proof == cluster::proof_kind::assumed || item.proof == cluster::proof_kind::lease_expired;
    for (const auto& address : relocatable_addresses(now.state.config.cluster, *config))
        if (!was_free(now, address.address) && !still_answered) runners_.at(name).probe_before_start(address.address);
    now.disk.record().packages[name] = record_of(now, runners_.at(name), runner_phase::starting);
    now.disk.write_record_after_log();
    unbegun_.insert(name);
    if (mutated(mutation::start_before_record)) return stored(now, begin_package{name, item.generation});
    now.disk.then(begin_package{name, item.generation});
}

void packages::adopt_recovered(turn& now) {
    if (!now.lease.guard_known() || recovered_.empty() || !now.state.formed()) return;
    // The log is not yet applied as far as by the former daemon.
    if ((now.lease.was_detached() || now.state.is_detached(now.self.id)) && !now.settled()) return;
    for (auto next = recovered_.begin(); next != recovered_.end();) {
        auto config = config_of(now, next->first);
        if (!config || stays_detached(now, next->first)) {
            ++next;
            continue;
        }
        auto recorded = next->second;
        auto known = now.state.packages.find(next->first);
        bool over = known != now.state.packages.end() && known->second.generation >= recorded.generation &&
                    (known->second.generation != recorded.generation || known->second.owner != now.self.id ||
                     !known->second.active() || known->second.phase == package_phase::halting);
        // The lease passed while the daemon was down: nothing of it may go on here.
        over = over || !now.lease.holds(now);
        // A service that was halted on purpose must not count as one that died.
        if (over && recorded.phase == runner_phase::running) recorded.phase = runner_phase::halting;
        runner item(*config, recorded.generation, now.self.name, environment_of(now, *config, recorded.generation));
        if (!recorded.only.empty()) item.take_only(recorded.only);
        item.recall(recorded.parts, recorded.kept_variables);
        bool counted = known != now.state.packages.end() && known->second.generation == recorded.generation;
        if (counted) item.restarts_counted(known->second.restarts);
        item.maintained(known != now.state.packages.end() && known->second.maintained);
        if (const auto end = now.lease.dates().end(); !now.lease.holds(now) && end != time_point::min())
            wait_for_dependents(now, item, end);
        item.adopt(living_, recorded.phase, now.out, !over);
        runners_.insert_or_assign(next->first, std::move(item));
        next = recovered_.erase(next);
    }
    if (recovered_.empty()) living_.clear();
}

// The record forgets the package before the cluster is told that it is over. Else a restarted daemon would take it back
// while another node runs it.
void packages::report_over(turn& now, cluster::package_report told) {
    auto name = told.package;
    auto recorded = now.disk.record().packages.find(name);
    if (recorded == now.disk.record().packages.end() || recorded->second.generation > told.generation) {
        now.ask.submit_about(now, report_on(name), std::move(told));
        return;
    }
    now.disk.record().packages.erase(recorded);
    now.disk.write_record();
    unreported_.insert(name);
    now.disk.then(report_package_over{std::move(told)});
}

void packages::runner_says(turn& now, const std::string& name, runner& item) {
    bool of_the_reset = now.out.resets_node();
    for (auto& news : item.take_news()) {
        if (of_the_reset) continue;
        if (news.fail_fast)
            now.out.reset_node(std::string(news.report == report::failing_fast ? "node" : "service") +
                               "_fail_fast_enabled: " + news.detail);
        if (!news.event.empty()) {
            string_pairs details{{"package", name}, {"said", std::move(news.detail)}};
            if (!news.part.empty()) details.emplace_back("part", news.part);
            now.submit(
                cluster::cluster_event{now.self.id, "", news.event, severity_of(news.event), std::move(details)});
            continue;
        }
        if (news.ignored) {
            now.submit(cluster::service_down{name, item.generation(), news.service, news.detail});
            continue;
        }
        if (!news.report) {
            now.submit(cluster::service_restarted{name, item.generation(), news.service, news.restarts, news.detail});
            continue;
        }
        auto what = *news.report;
        if (what == report::halted && is_over(name, item.generation()) && !halts_for_its_stop(now))
            what = report::lease_ended;
        // The address failed because its network is down here. This node may run the package again when that is back.
        if (what == report::start_exit_2 && conditions_.has_subnet_down(now, item.config())) what = report::halted;
        // An outage of the network ends services, and takes addresses along. That is no reason to avoid this node.
        if (what == report::service_failed && conditions_.went_with_subnet(now, item.config(), news.detail))
            what = report::subnet_down;
        auto& record = now.disk.record().packages[name];
        record = record_of(now, item, item.phase());
        bool gone = item.phase() == runner_phase::over &&
                    (what == report::halted || what == report::halt_exit_2 || what == report::lease_ended ||
                     what == report::start_exit_1 || what == report::start_exit_2 || what == report::start_timeout);
        cluster::package_report told{name, item.generation(), now.self.id, what, std::move(news.detail)};
        if (gone) {
            report_over(now, std::move(told));
        } else {
            now.disk.write_record();
            now.ask.submit_about(now, report_on(name), std::move(told));
        }
    }
    // This comes after the reports of the look, because the administrator who asked goes by them.
    if (auto asked = item.finished_check()) now.submit(cluster::parts_look{name, *asked});
}

// A halt or an undoing goes on record when it begins. A restarted daemon then ends it, and does not take its dead
// services for failed ones. A start is recorded before it begins, an end with its report.
void packages::record_phases(turn& now) {
    bool changed = false;
    std::vector<std::string> waiting;
    for (auto& [name, item] : runners_) {
        auto found = now.disk.record().packages.find(name);
        bool ending = item.phase() == runner_phase::halting || item.phase() == runner_phase::undoing;
        if (found == now.disk.record().packages.end() || found->second.generation != item.generation()) continue;
        auto parts = item.recorded();
        if (item.take_record_wish()) waiting.push_back(name);
        changed = changed || (ending && found->second.phase != item.phase()) || found->second.parts != parts;
        if (ending) found->second.phase = item.phase();
        found->second.parts = std::move(parts);
        auto& kept = found->second.kept_variables;
        if (const auto former = std::exchange(kept, item.kept_variables()); former != kept) changed = true;
    }
    if (!changed && waiting.empty()) return;
    waiting.empty() ? now.disk.write_record() : now.disk.write_record_after_log();
    for (const auto& name : waiting) now.disk.then(go_on_with_package{name, runners_.at(name).generation()});
}

void packages::forget_ended(turn& now) {
    // A start that was given up before its first step, and whose generation others have ended since.
    auto stale = std::erase_if(now.disk.record().packages, [&](const auto& item) {
        const auto& [name, record] = item;
        if (runners_.contains(name) || recovered_.contains(name)) return false;
        auto found = now.state.packages.find(name);
        return found == now.state.packages.end() || found->second.generation > record.generation;
    });
    if (stale > 0) now.disk.write_record();
    std::erase_if(runners_, [&](const auto& item) {
        if (item.second.phase() != runner_phase::over || unbegun_.contains(item.first)) return false;
        if (now.ask.is_open(report_on(item.first)) || unreported_.contains(item.first)) return false;
        auto found = now.state.packages.find(item.first);
        bool still_ours = found != now.state.packages.end() && found->second.active() &&
                          found->second.owner == now.self.id && found->second.generation == item.second.generation();
        return !still_ours;
    });
}

// While the fence runs there is time to look whether somebody else answers for the addresses.
void packages::probe_addresses(turn& now, const cluster::fence_request& request) {
    policy::plan made(now.state);
    policy::next_nodes next(now.state, made);
    for (const auto& [name, item] : now.state.packages) {
        const auto* config = now.state.find_package(name);
        if (config == nullptr || config->addresses.empty()) continue;
        if (!item.active() || item.owner != request.node || next.of(name) != now.self.id) continue;
        for (const auto& address : config->addresses)
            probes_[now.out.call(asker::address_probe, name + "/address " + address.address, "prepare", {},
                                 duration{5'000'000})] = address.address;
    }
}

void packages::tell_conditions(turn& now) {
    conditions_.follow_log(now, runners_);
    for (auto& [name, item] : runners_) {
        auto found = now.state.packages.find(name);
        if (found == now.state.packages.end()) continue;
        const auto& maintained = found->second.maintained;
        item.maintained(maintained.has_value());
        item.unfit(conditions_.is_unfit_for(now, item.config().name));
        if (maintained && maintained->awaits_look() && now.settled()) item.check_all_parts(maintained->look);
        if (maintained && maintained->look && now.settled()) item.check_services(maintained->look, now.out);
        item.ask_services(now.at, now.out);
        item.lacks(conditions_.lacking(now, item.config()), now.at, now.out);
    }
}

// A service that needs another package may die with each restart in that package. That is no fault of its own.
void packages::tell_dependents(const view& now, const happened& what) {
    bool restarts =
        what.event == "service_restarted" || what.event == "resource_restarted" || what.event == "service_replaced";
    if (!restarts) return;
    for (auto& [name, runner] : runners_)
        if (runner.config().needs(cluster::package_of(what.package))) runner.needed_restarts(now.at);
    if (!now.state.packages.contains(what.package)) return;
    for (const auto& name : cluster::all_active_dependents(now.state, what.package))
        if (auto found = runners_.find(name); found != runners_.end()) found->second.needed_restarts(now.at);
}

// The record can't tell which packages are active here, so only the end of the machine surely ends them. Detached
// packages are left alone until the lease binds them again.
bool packages::record_is_lost(turn& now) {
    if (!record_lost_) return false;
    if (now.lease.guard_known() && !now.lease.is_unbound(now) && !now.out.resets_node()) {
        now.out.reset_node("the store lost what it knew of packages that may be active here");
    }
    return true;
}

void packages::script_asks(turn& now, const admin_call& call, script_call asked) {
    auto refuse = [&](std::string why) { now.out.add(admin_done{call.id, admin_result::refused, std::move(why)}); };
    auto found = runners_.find(asked.package);
    if (found == runners_.end())
        return refuse("no script of package " + asked.package + " is under way on " + now.self.name);
    bool address = asked.verb == script_verb::add_address || asked.verb == script_verb::remove_address;
    if (address)
        if (auto wrong = against_address(now, asked); !wrong.empty()) return refuse(wrong);
    auto record = now.disk.record().packages.find(asked.package);
    bool known = record != now.disk.record().packages.end() && record->second.generation == found->second.generation();
    if (!found->second.script_asks(asked, call.id, now.out)) return;
    MAINSTAY_ASSERT(known);
    record->second.parts = found->second.recorded();
    now.disk.write_record();
    now.disk.then(answer_script{call.id, std::move(asked)});
}

// Makes address and subnet canonical. Empty: the package may have it.
std::string packages::against_address(const view& now, script_call& asked) const {
    const auto* owner = now.state.find_package(asked.package);
    if (owner != nullptr && owner->everywhere())
        return "package " + asked.package + " runs on several nodes: an address can be on one only";
    auto address = parse_address(asked.name);
    if (!address || is_special(*address)) return "'" + asked.name + "' is no address that a package can carry";
    asked.name = to_string(*address);
    std::optional<ip_subnet> subnet;
    for (const auto& text : now.state.config.cluster.subnets) {
        auto known = parse_subnet(text);
        auto same = known && (parse_subnet(asked.text) == known || parse_address(asked.text) == known->network);
        if (same) subnet = known;
    }
    if (!subnet) return "'" + asked.text + "' is no subnet of the cluster";
    asked.text = to_string(*subnet);
    if (!contains(*subnet, *address) || is_reserved_in(*subnet, *address))
        return asked.name + " is no address of a host in " + asked.text;
    for (const auto& each : now.state.config.cluster.nodes)
        for (const auto& interface : each.interfaces)
            for (const auto* list : {&interface.heartbeat_ip, &interface.stationary_ip})
                for (const auto& text : *list)
                    if (auto own = parse_subnet(text); own && own->network == *address)
                        return asked.name + " is an address of node " + each.name;
    for (const auto& package : now.state.config.packages)
        for (const auto& item : relocatable_addresses(now.state.config.cluster, package))
            if (parse_address(item.address) == address)
                return asked.name + " is an ip_address of package " + package.name;
    for (const auto& [name, item] : runners_)
        if (name != asked.package && item.parts().find(part_kind::script_address, asked.name) != nullptr)
            return "package " + name + " has added " + asked.name + " here";
    return {};
}

// The running packages are on record, and are later adopted from there, as after a daemon restart. False: a package is
// still in the middle of a change.
bool packages::let_go(turn& now) {
    // The packages around such a one have to stay watched too: one may be the cause, or be hit next.
    // The user of a service can keep it unsettled for ever, so only a restart in place is awaited without a limit.
    constexpr duration patience{45'000'000};
    const auto detachment = now.state.detached.at(now.self.id).since;
    if (std::exchange(lets_go_for_, detachment) != detachment) settles_until_ = now.at + patience;
    auto is_unsettled = [&](const auto& each) {
        return each.second.is_unsettled(now.at) && (now.at < settles_until_ || each.second.repairs());
    };
    if (std::any_of(runners_.begin(), runners_.end(), is_unsettled)) return false;
    bool all = true;
    for (auto next = runners_.begin(); next != runners_.end();) {
        auto& [name, item] = *next;
        auto known = now.state.packages.find(name);
        auto record = now.disk.record().packages.find(name);
        bool runs = item.phase() == runner_phase::running && known != now.state.packages.end() &&
                    known->second.phase == cluster::package_phase::running && known->second.owner == now.self.id &&
                    known->second.generation == item.generation() && record != now.disk.record().packages.end() &&
                    record->second.generation == item.generation();
        bool recorded = runs && !item.is_changing() && record->second.parts == item.recorded();
        if (!recorded) {
            all = all && !runs;
            ++next;
            continue;
        }
        item.stop_asking(now.out);
        for (auto& process : item.living()) living_.push_back(std::move(process));
        recovered_.insert_or_assign(name, record->second);
        next = runners_.erase(next);
    }
    return all;
}

// True: left alone where it runs, until the node attaches or an administrator has it halted.
bool packages::stays_detached(const view& now, const std::string& name) const {
    if (!now.lease.is_detached(now)) return false;
    auto known = now.state.packages.find(name);
    auto record = recovered_.find(name);
    return known != now.state.packages.end() && record != recovered_.end() && known->second.owner == now.self.id &&
           known->second.generation == record->second.generation &&
           known->second.phase == cluster::package_phase::running;
}

}  // namespace mainstay::node
