// What runs on this node: starts only by committed decisions under a fresh lease, ends with it
// (invariant 2, D6, "Packages").
#include <algorithm>
#include <utility>

#include "base/mutation.hpp"
#include "model/rules/validations.hpp"
#include "node/node.hpp"
#include "policy/next_nodes.hpp"

namespace mainstay::node {

using cluster::package_phase;
using cluster::report;

namespace {

// Of which another one says that it needs them to be up: mostly none, and that is quickly seen.
std::set<std::string> needed_packages(const configuration& config) {
    std::set<std::string> names;
    for (const auto& package : config.packages)
        for (const auto& link : package.dependencies)
            if (link.up) names.insert(link.package);
    return names;
}

}  // namespace

void node::reconcile() {
    if (record_is_lost() || !state_.formed() || resets_itself()) return;
    bool waits = waits_to_begin_ || lease_lapsed_ || !recovered_.empty();
    if (!parts_busy_ && !waits && reconciled_ == state_.applied) return;
    parts_busy_ = true;
    waits_to_begin_ = false;
    reconciled_ = state_.applied;
    adopt_recovered();
    for (const auto& [name, item] : state_.packages) reconcile(name, item);
    auto needed = needed_packages(state_.config);
    // A generation that the log knows to be over must not run on here.
    for (auto& [name, runner] : runners_) {
        auto found = state_.packages.find(name);
        runner.needed_by_others(needed.contains(cluster::package_of(name)) && !state_.active_dependents(name).empty());
        if (settled()) {
            bool newest = found != state_.packages.end() && found->second.generation == runner.generation();
            if (newest && runner.is_behind()) runner.restarts_counted(found->second.restarts);
            runner.resume_asking(state_);
            runner.caught_up(at_.now, out_);
        }
        bool over = found == state_.packages.end() || found->second.generation != runner.generation() ||
                    !found->second.active() || found->second.owner != self_;
        bool behind = found != state_.packages.end() && found->second.generation < runner.generation();
        if (!over || behind || runner.phase() == runner_phase::over || start_after_store_.contains(name)) continue;
        if (found != state_.packages.end() && found->second.generation > runner.generation()) say_active_twice(name);
        runner.halt(out_);
    }
    tell_repairs();
    tell_parts_gone();
    tell_conditions();
    forget_ended();
    keep_event_sources();
    report_subnets();
    report_links();
    report_strays();
    report_clocks();
}

// systemd stops the units that require the one which is restarted, whatever package they belong to.
void node::tell_repairs() {
    std::vector<std::string> repairing;
    for (const auto& [name, item] : runners_)
        if (item.repairs()) repairing.push_back(cluster::package_of(name));
    for (auto& [name, item] : runners_) {
        auto is_needed = [&config = item.config()](const std::string& other) { return config.needs(other); };
        item.needed_repairs(std::any_of(repairing.begin(), repairing.end(), is_needed), at_.now);
    }
}

// What was taken out of a running package may go to another one now.
void node::tell_parts_gone() {
    std::set<std::pair<std::string, log_index>> told;
    for (const auto& [name, leaving] : state_.leaving) {
        auto runner = runners_.find(name);
        if (!settled() || runner == runners_.end() || runner->second.generation() != leaving.generation) continue;
        for (const auto& [part, entry] : leaving.parts) {
            if (runner->second.parts().has(part)) continue;
            auto known = name;
            known.append("/").append(part);
            auto item = *told.emplace(std::move(known), entry).first;
            if (parts_told_.contains(item)) continue;
            string_pairs details{
                {"package", name}, {"said", part}, {"part", part}, {"entry", std::to_string(entry.value)}};
            submit_command(cluster::cluster_event{self_, "", cluster::part_gone_event, "info", std::move(details)},
                           name_);
        }
    }
    parts_told_ = std::move(told);
}

// Its lease should have ended it before another node could start it: the clock of this machine stood still, or what was
// taken for a proof was none. Whoever looks at the data has to know, also next week.
void node::say_active_twice(const std::string& name) {
    const auto& item = runners_.at(name);
    const auto& other = state_.packages.at(name);
    if (!settled() || item.phase() != runner_phase::running || other.owner == self_) return;
    auto text = "it still ran on " + name_ + " when " + state_.node_name(other.owner) +
                " had taken it over: compare what both have written";
    submit_command(cluster::cluster_event{self_, name, "active_twice", "alarm", {{"said", std::move(text)}}}, name_);
}

void node::reconcile(const std::string& name, const cluster::package_state& item) {
    bool this_life = item.owner_boot.machine == boot_.machine || mutated(mutation::start_for_any_boot);
    if (item.owner != self_ || !this_life || !item.active()) return;
    if (recovered_.contains(name) || reports_open_.contains(name) || reports_after_store_.contains(name)) return;
    auto found = runners_.find(name);
    // A restarted daemon has not applied as far yet as the one before it: this generation is over long since.
    if (found != runners_.end() && found->second.generation() > item.generation) return;
    bool here = found != runners_.end() && found->second.generation() == item.generation;
    if (item.phase == package_phase::starting && !here) {
        waits_to_begin_ = true;
        return begin_generation(name, item);
    }
    if (here && item.phase == package_phase::halting) {
        if (start_after_store_.erase(name) > 0) {
            // Asked to halt before its first step: nothing has begun.
            runners_.erase(found);
            here = false;
        } else {
            return found->second.halt(out_, item.phase_by.reason);
        }
    }
    bool unsaid = here && item.phase == package_phase::starting && found->second.phase() == runner_phase::running;
    if (unsaid && settled()) {
        // The daemon before this one died with the word of it on its way: nobody else would ever say it.
        reports_open_[name] =
            submit_command(cluster::package_report{name, item.generation, self_, report::running, ""}, name_);
        return;
    }
    if (!here && item.phase != package_phase::starting && guard_known_) {
        // Nothing of it was ever begun in this life of the machine.
        ended_[name] = item.generation;
        report_over({name, item.generation, self_, report::halted, "nothing of it runs here"});
    }
}

bool node::is_over_here(const std::string& name, generation number) const {
    auto ended = ended_.find(name);
    return ended != ended_.end() && ended->second >= number && !mutated(mutation::restart_ended_generation);
}

// The network was asked while the fence ran: the start need not wait for that again.
bool node::was_free(const std::string& address) {
    constexpr duration good_for{60'000'000};
    auto asked = free_.find(address);
    if (asked == free_.end()) return false;
    bool lately = at_.now - asked->second < good_for;
    free_.erase(asked);
    return lately;
}

void node::begin_generation(const std::string& name, const cluster::package_state& item) {
    if (is_over_here(name, item.generation)) {
        return report_over({name, item.generation, self_, report::lease_ended, "the lease was lost"});
    }
    // A generation names the life it is meant for; only that life, settled, may obey.
    bool this_life = item.owner_boot.machine == boot_.machine || mutated(mutation::start_for_any_boot);
    if (!this_life || !settled() || stopped_applying_ || reset_asked_ || lease_lost_ || leaving_) return;
    if (!lease_.may_start(at_.now, times_.member_timeout, state_.applied)) return;
    auto former = runners_.find(name);
    if (former != runners_.end() && former->second.phase() != runner_phase::over) return;
    auto config = config_of(name);
    if (!config) return;
    runner fresh(*config, item.generation, name_, environment_of(*config, item.generation));
    if (const auto* partly = state_.runs_partly(name)) fresh.take_only(partly->steps);
    runners_.insert_or_assign(name, std::move(fresh));
    // Nothing has switched its former node off. If a station answers it is that node's kernel, whose programs hang:
    // here the address is announced again and again.
    bool still_answered =
        item.proof == cluster::proof_kind::assumed || item.proof == cluster::proof_kind::lease_expired;
    for (const auto& address : config->addresses)
        if (!was_free(address.address) && !still_answered) runners_.at(name).doubt(address.address);
    for (const auto& resource : config->resources)
        if (auto address = address_of(resource); !address.empty() && !still_answered) runners_.at(name).doubt(address);
    local_.packages[name] = record_of(runners_.at(name), runner_phase::starting);
    persist_local();
    start_after_store_[name] = stores_made_;
    if (mutated(mutation::start_before_record)) start_after_store_[name] = 0, start_stored();
}

// The record is durable: the first step may be taken, if the lease still allows it.
void node::start_stored() {
    for (auto next = start_after_store_.begin(); next != start_after_store_.end();) {
        auto [name, number] = *next;
        if (number > stores_done_) {
            ++next;
            continue;
        }
        auto& item = runners_.at(name);
        auto found = state_.packages.find(name);
        bool wanted = found != state_.packages.end() && found->second.generation == item.generation() &&
                      found->second.phase == package_phase::starting && !is_over_here(name, item.generation());
        next = start_after_store_.erase(next);
        if (wanted && !lease_lost_ && !leaving_ && lease_.may_start(at_.now, times_.member_timeout, state_.applied)) {
            item.start(out_);
        } else {
            runners_.erase(name);  // reconcile() tries again or says that it is over
        }
    }
}

void node::adopt_recovered() {
    if (!guard_known_ || recovered_.empty() || !state_.formed()) return;
    // The log does not yet say all that the daemon before this one knew of it.
    if ((guard_detached_ || state_.is_detached(self_)) && !settled()) return;
    for (auto next = recovered_.begin(); next != recovered_.end();) {
        auto config = config_of(next->first);
        if (!config || stays_detached(next->first)) {
            ++next;
            continue;
        }
        auto recorded = next->second;
        auto known = state_.packages.find(next->first);
        bool over = known != state_.packages.end() && known->second.generation >= recorded.generation &&
                    (known->second.generation != recorded.generation || known->second.owner != self_ ||
                     !known->second.active() || known->second.phase == package_phase::halting);
        // The lease passed while the daemon was down: nothing of it may go on here.
        over = over || !lease_holds(at_.now);
        // A service that was halted on purpose must not count as one that died.
        if (over && recorded.phase == runner_phase::running) recorded.phase = runner_phase::halting;
        runner item(*config, recorded.generation, name_, environment_of(*config, recorded.generation));
        if (!recorded.only.empty()) item.take_only(recorded.only);
        item.recall(recorded.parts);
        bool counted = known != state_.packages.end() && known->second.generation == recorded.generation;
        if (counted) item.restarts_counted(known->second.restarts);
        item.maintained(known != state_.packages.end() && known->second.maintained);
        item.adopt(living_, recorded.phase, out_, !over);
        runners_.insert_or_assign(next->first, std::move(item));
        next = recovered_.erase(next);
    }
    if (recovered_.empty()) living_.clear();
}

void node::runner_says(const std::string& name, runner& item) {
    bool of_the_reset = resets_itself();
    for (auto& news : item.take_news()) {
        if (of_the_reset) continue;
        if (news.fail_fast && !reset_asked_) {
            reset_asked_ = true;
            out_.add(reset_node{std::string(news.report == report::failing_fast ? "node" : "service") +
                                "_fail_fast_enabled: " + news.detail});
        }
        if (!news.event.empty()) {
            bool well = news.event == "package_changed" || news.event == "resource_seen_again" ||
                        news.event == "step_over" || news.event == "service_replaced" ||
                        news.event == "service_warning_over";
            // Nothing fails now, and the next start would.
            bool grave = news.event == "storage_not_added" || news.event == "script_not_started" ||
                         news.event == "address_not_added";
            string_pairs details{{"package", name}, {"said", std::move(news.detail)}};
            if (!news.part.empty()) details.emplace_back("part", news.part);
            submit_command(cluster::cluster_event{self_, "", news.event,
                                                  well    ? "info"
                                                  : grave ? "alarm"
                                                          : "warning",
                                                  std::move(details)},
                           name_);
            continue;
        }
        if (news.ignored) {
            submit_command(cluster::service_down{name, item.generation(), news.service, news.detail}, name_);
            continue;
        }
        if (!news.report) {
            submit_command(
                cluster::service_restarted{name, item.generation(), news.service, news.restarts, news.detail}, name_);
            continue;
        }
        auto what = *news.report;
        if (what == report::halted && is_over_here(name, item.generation())) what = report::lease_ended;
        // The address failed because its network is down here. This node may run the package again when that is back.
        if (what == report::start_exit_2 && has_subnet_down(item.config())) what = report::halted;
        // A restart of the network takes the addresses along. That is no reason to avoid this node.
        if (what == report::service_failed && went_with_subnet(item.config(), news.detail)) what = report::subnet_down;
        auto& record = local_.packages[name];
        record = record_of(item, item.phase());
        bool gone = item.phase() == runner_phase::over &&
                    (what == report::halted || what == report::halt_exit_2 || what == report::lease_ended ||
                     what == report::start_exit_1 || what == report::start_exit_2 || what == report::start_timeout);
        cluster::package_report told{name, item.generation(), self_, what, std::move(news.detail)};
        if (gone) {
            report_over(std::move(told));
        } else {
            persist_local();
            reports_open_[name] = submit_command(std::move(told), name_);
        }
    }
    // After what was seen: who has asked goes by that.
    if (auto asked = item.looked_for()) submit_command(cluster::parts_look{name, *asked}, name_);
}

bool node::has_subnet_down(const package_config& config) const {
    return std::any_of(config.addresses.begin(), config.addresses.end(), [this](const auto& item) {
        auto seen = subnets_.find(item.subnet);
        return seen != subnets_.end() && !seen->second.is_up();
    });
}

bool node::went_with_subnet(const package_config& config, const std::string& failure) const {
    return std::any_of(config.addresses.begin(), config.addresses.end(), [&](const auto& item) {
        auto seen = subnets_.find(item.subnet);
        return failure.starts_with("address " + item.address + ' ') && seen != subnets_.end() &&
               seen->second.was_down_lately(at_.now);
    });
}

// Once another node may run it, no daemon that starts here may find it on record as its own.
void node::report_over(cluster::package_report told) {
    auto name = told.package;
    auto recorded = local_.packages.find(name);
    if (recorded == local_.packages.end() || recorded->second.generation > told.generation) {
        reports_open_[name] = submit_command(std::move(told), name_);
        return;
    }
    local_.packages.erase(recorded);
    persist_local();
    reports_after_store_[name] = {stores_made_, std::move(told)};
}

void node::reports_stored() {
    for (auto next = reports_after_store_.begin(); next != reports_after_store_.end();) {
        auto& [name, item] = *next;
        if (item.after > stores_done_) {
            ++next;
            continue;
        }
        reports_open_[name] = submit_command(std::move(item.told), name_);
        next = reports_after_store_.erase(next);
    }
}

void node::record_parts(bool ticked) {
    if (!parts_busy_) return;
    record_phases();
    parts_due_ = never;
    for (const auto& [name, item] : runners_) parts_due_ = std::min(parts_due_, item.deadline());
    for (const auto& [name, item] : subnets_) parts_due_ = std::min(parts_due_, item.deadline(at_.now));
    parts_busy_ = ticked;  // what that has changed the next turn has to see
}

// A halt or undoing that has begun goes on record, so that a restarted daemon ends it instead of
// taking its dead services for failed ones. Starts are recorded before, ends with their report.
void node::record_phases() {
    bool changed = false;
    std::vector<std::string> waiting;
    for (auto& [name, item] : runners_) {
        auto found = local_.packages.find(name);
        bool ending = item.phase() == runner_phase::halting || item.phase() == runner_phase::undoing;
        if (found == local_.packages.end() || found->second.generation != item.generation()) continue;
        auto parts = item.recorded();
        if (item.take_record_wish()) waiting.push_back(name);
        changed = changed || (ending && found->second.phase != item.phase()) || found->second.parts != parts;
        if (ending) found->second.phase = item.phase();
        found->second.parts = std::move(parts);
    }
    if (!changed && waiting.empty()) return;
    if (!waiting.empty()) raft_.keep_commit(), flush_stores();
    persist_local();
    for (const auto& name : waiting) change_after_store_[name] = stores_made_;
}

local_record::active node::record_of(const runner& item, runner_phase phase) const {
    return {item.generation(), boot_.machine, phase, item.recorded(), item.taken_only()};
}

void node::forget_ended() {
    // A start that was given up before its first step, and whose generation others have ended since.
    auto stale = std::erase_if(local_.packages, [this](const auto& item) {
        const auto& [name, record] = item;
        if (runners_.contains(name) || recovered_.contains(name)) return false;
        auto found = state_.packages.find(name);
        return found == state_.packages.end() || found->second.generation > record.generation;
    });
    if (stale > 0) persist_local();
    std::erase_if(runners_, [this](const auto& item) {
        if (item.second.phase() != runner_phase::over || start_after_store_.contains(item.first)) return false;
        if (reports_open_.contains(item.first) || reports_after_store_.contains(item.first)) return false;
        auto found = state_.packages.find(item.first);
        bool still_ours = found != state_.packages.end() && found->second.active() && found->second.owner == self_ &&
                          found->second.generation == item.second.generation();
        return !still_ours;
    });
}

// While the fence runs there is time to look whether somebody else answers for the addresses.
void node::probe_addresses(const cluster::fence_request& request) {
    policy::plan made(state_);
    policy::next_nodes next(state_, made);
    for (const auto& [name, item] : state_.packages) {
        const auto* config = state_.find_package(name);
        if (config == nullptr || config->addresses.empty()) continue;
        if (!item.active() || item.owner != request.node || next.of(name) != self_) continue;
        for (const auto& address : config->addresses) {
            auto id = out_.new_request();
            probes_[id] = address.address;
            out_.add(call_plugin{id, name + "/address " + address.address, "prepare", {}, duration{5'000'000}});
        }
    }
}

// One whose halt failed may have addresses up and data open: it binds this node as one that runs.
bool node::packages_here() const {
    // A start on record is one that the next daemon has to undo: the lease binds it before its first step.
    if (!start_after_store_.empty()) return true;
    return std::any_of(runners_.begin(), runners_.end(),
                       [](const auto& item) { return item.second.phase() != runner_phase::over; }) ||
           !active_packages().empty();
}

// "When the lease is lost the generation is over on that node": whether it runs, or was still to begin.
void node::mark_generations_over() {
    for (const auto& [name, item] : state_.packages)
        if (item.owner == self_ && item.owner_boot.machine == boot_.machine) ended_[name] = item.generation;
    for (auto& [name, item] : runners_) ended_[name] = std::max(ended_[name], item.generation());
}

bool node::has_parts_here(const std::string& name) const {
    auto found = runners_.find(name);
    return found != runners_.end() && found->second.phase() != runner_phase::over;
}

void node::end_generations() {
    parts_busy_ = true;
    mark_generations_over();
    for (auto& [name, item] : runners_) {
        if (!start_after_store_.contains(name) && item.phase() != runner_phase::over)
            item.halt(out_, "this node may not run packages any more");
    }
}

// "Two voters": one of two at most, with proof as the tie-break, can't be passed by: whoever would lead needs its
// vote or its power-off, or an administrator who promises that it is off. Evaluated on every turn, before a stored
// entry is answered.
bool node::lease_endless() const {
    if (foreign_lineage_ != 0) return false;  // somebody did promise that
    const auto& active = raft_.active();
    if (mutated(mutation::endless_lease_of_three)) return true;
    return raft_.of_two_at_most(self_) && std::all_of(active.begin(), active.end(), [this](const auto& item) {
               const auto* own = item.set.find(self_);
               return item.set.kind == consensus::tie_break::proof && own->store == store_;
           });
}

bool node::lease_holds(time_point now) const {
    if (mutated(mutation::run_past_lease)) return true;
    if (detached_here()) return true;
    return lease_.valid(now) || (lease_.end() != time_point::min() && lease_endless());
}

// The others have gone on without this node, and start elsewhere what runs here.
void node::give_way() {
    if (!lease_.valid(at_.now)) return;
    out_.say("error", "the others have gone on without this node: what runs here ends now");
    lease_.revoked(at_.now);
}

// A fencing device, or an administrator, has said that this machine is off, and it runs packages. The others start them
// as soon as it is silent. So there is no time for a halt: it ends as the proof says that it has, and says so before.
void node::end_if_proven_dead() {
    auto own = state_.nodes.find(self_);
    bool dead = own != state_.nodes.end() && own->second.status == cluster::node_status::fenced &&
                own->second.boot.machine == boot_.machine && packages_here();
    if (!dead) dead_since_.reset();
    if (!dead || reset_asked_) return;
    if (!dead_since_) {
        dead_since_ = at_.now;
        cluster::cluster_event event;
        event.node = self_;
        event.event = cluster::lived_on_event;
        event.severity = "alarm";
        event.details = {{"target", name_}, {"said", own->second.status_by.reason}};
        submit_command(std::move(event), name_);
    }
    if (at_.now < *dead_since_ + times_.member_timeout / 2) return;
    reset_asked_ = true;
    out_.add(reset_node{"it is written down that this machine is off, and it runs packages: " +
                        own->second.status_by.reason});
}

void node::check_lease() {
    // After a daemon restart the lease is what the guard was last told; until it says so, nothing
    // is known, and the guard watches its end meanwhile.
    if (!guard_known_) return;
    if (detached_here()) {
        lease_lost_ = lease_lapsed_ = holds_told_ = false;
        if (std::exchange(told_detached_, true)) return;
        told_packages_ = false;
        told_lease_end_ = lease_without_end;
        return out_.add(set_lease{lease_without_end, false, true});
    }
    if (unbound()) return;
    bool packages = packages_here();
    if (lease_holds(at_.now)) {
        lease_lost_ = false;
        lease_lapsed_ = false;
    } else if (!lease_lapsed_ && lease_.end() != time_point::min()) {
        lease_lapsed_ = true;
        mark_generations_over();
    }
    if (!lease_holds(at_.now) && packages && !lease_lost_) {
        lease_lost_ = true;
        out_.say("error", "the lease has ended: no quorate leader acknowledged this node in time");
        bool reset = state_.config.cluster.on_quorum_loss == cluster_config::quorum_loss::reset;
        if (reset && !reset_asked_) {
            reset_asked_ = true;
            out_.add(reset_node{"lease ended"});
        }
        if (!reset_asked_) end_generations();
    }
    if (lease_lost_ && !lease_endless() && packages && !reset_asked_ && at_.now >= lease_.end() + times_.halt_timeout) {
        reset_asked_ = true;
        out_.add(reset_node{"packages did not halt within lease_halt_timeout"});
    }
    auto end = lease_.end();
    if (end == time_point::min()) return;
    // Under `halt` the guard waits until the halting had its time.
    end = lease_endless() ? lease_without_end : end + times_.halt_timeout;
    bool shorter = end < told_lease_end_;
    bool bound_again = told_detached_ || (holds_for_ && !holds_told_);
    if (shorter || packages != told_packages_ || told_lease_end_ == time_point::min() || bound_again ||
        end - told_lease_end_ >= times_.heartbeat_interval / 2) {
        told_detached_ = false;
        holds_told_ = static_cast<bool>(holds_for_);
        told_packages_ = packages;
        told_lease_end_ = end;
        out_.add(set_lease{end, packages, false});
    }
}

// The package as its instance here runs it: NAME@NODE is what processes and plugins are called by.
std::optional<package_config> node::config_of(const std::string& instance) const {
    const auto* found = state_.find_package(instance);
    if (found == nullptr) return std::nullopt;
    auto config = *found;
    config.name = instance;
    return config;
}

// What a Serviceguard script expects (SG 3.10), and the same under names of our own.
string_pairs node::environment_of(const package_config& package, generation number) const {
    auto name = cluster::package_of(package.name);
    std::string addresses;
    for (const auto& item : package.addresses) addresses += (addresses.empty() ? "" : " ") + item.address;
    string_pairs list{{"SG_PACKAGE", name},
                      {"SG_PACKAGE_NAME", name},
                      {"SG_NODE", name_},
                      {"SG_CLUSTER", state_.config.cluster.name},
                      {"SG_SCRIPT_LOG_FILE", package.script_log_file},
                      {"SG_LOG_LEVEL", std::to_string(package.log_level)},
                      {"MAINSTAY_PACKAGE", name},
                      {"MAINSTAY_NODE", name_},
                      {"MAINSTAY_CLUSTER", state_.config.cluster.name},
                      {"MAINSTAY_GENERATION", std::to_string(number.value)},
                      {"MAINSTAY_ADDRESSES", addresses}};
    for (const auto& [variable, value] : package.variables) list.emplace_back(environment_name(variable), value);
    return list;
}

}  // namespace mainstay::node
