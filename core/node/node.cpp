// The turn of a node: one input, then everything that follows from it.
#include "node/node.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/limits.hpp"
#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "cluster/newer_keywords.hpp"
#include "cluster/plan_id.hpp"
#include "node/admission.hpp"
#include "policy/next_nodes.hpp"

namespace mainstay::node {

namespace {

constexpr std::size_t history_max = 4000;

}  // namespace

consensus::timing node::raft_timing(const timings& times) {
    return {times.member_timeout, times.rank_step, std::max(times.heartbeat_interval, duration{20'000}),
            times.tie_break_timeout};
}

node::node(const start_info& info, moment at)
    : name_(info.name),
      boot_(info.boot),
      store_(info.store),
      seed_(info.seed),
      watchdog_(info.watchdog),
      kernel_(info.kernel),
      snapshot_every_(std::max<std::uint64_t>(info.snapshot_every, 1)),
      feature_level_(info.feature_level),
      store_trouble_(info.trouble),
      store_cramped_(info.cramped),
      record_lost_(info.record_lost),
      at_(at),
      started_at_(at.now),
      times_since_(at.now),
      times_(timings_of(cluster_config{})),
      raft_({}, {}, raft_timing(times_), info.seed, at.now) {
    out_.start_life(boot_);
    probes_devices_ = info.probes_devices;
    last_turn_ = at.now;
    auto record = read_stored_form(info.local);
    if (record) {
        for (const auto& [package, item] : record->packages)
            if (item.machine == boot_.machine && !info.went_back) recovered_.emplace(package, item);
    }
    local_.packages = recovered_;
    if (record) local_.joined = record->joined;
    // Else the next daemon would find the older record, and nothing that says so.
    if (info.went_back) persist_local();
    if (!info.log.empty()) {
        // The own id is in the log; read it before the log needs to know who we are.
        raft_ = consensus::raft({}, info.log, raft_timing(times_), info.seed, at.now);
        apply_committed(true);
        self_ = state_.find_node(name_);
        // A log that has not caught up may know an earlier node of this name; ids only grow (R1).
        if (local_.joined) self_ = std::max(self_, local_.joined->self);
        raft_ = consensus::raft({self_, store_}, info.log, raft_timing(times_), info.seed, at.now);
        out_.add(configuration_changed{});
        links_news_ = true;
    } else if (local_.joined) {
        self_ = local_.joined->self;
        raft_ = consensus::raft({self_, store_}, {}, raft_timing(times_), info.seed, at.now);
        raft_.join();
    }
    finish_turn();
}

void node::step(const input& item, moment at) {
    at_ = at;
    begin_turn();
    parts_busy_ = parts_busy_ || !std::holds_alternative<datagram>(item) || leaving_;
    check_lease();  // R6: after any pause this comes before anything else
    std::visit([this](const auto& body) { handle(body); }, item);
    finish_turn();
}

// A node that was itself late listens again before it judges others (architecture.md section 4).
void node::begin_turn() {
    raft_.set_wall_time(at_.wall);
    auto late = at_.now - last_turn_;
    if (late > std::max(times_.member_timeout / 4, 2 * times_.heartbeat_interval)) {
        judge_after_ = at_.now + 2 * times_.heartbeat_interval;
        raft_.hold_judgement(judge_after_);
    }
    last_turn_ = at_.now;
}

void node::finish_turn() {
    raft_.set_settled(settled());
    raft_.set_mute(foreign_lineage_ != 0 || raft_.lost_end());
    raft_.set_narrow(narrow_peers());
    raft_.set_barred(stopped_applying_ || is_outlived() || foreign_lineage_ != 0, at_.now);
    raft_.tick(at_.now);
    judge_snapshot();
    pursue_ties();
    bool again = true;
    for (int round = 0; again; ++round) {
        MAINSTAY_ASSERT(round < 1000);
        again = apply_committed(false);
        parts_busy_ = parts_busy_ || again;
        end_if_proven_dead();
        begin_fences();
        tend_detachment();
        follow_links();
        tell_links_reached();
        news_of_parts();
        lead();
        send_notices();
        tell_no_leader();
        raft_.set_settled(settled());
        reconcile();
        tell_of_store();
        news_of_parts();
        send_submissions();
        again = flush_stores() || again;
    }
    follow_certified_history();
    check_lease();
    if (!held_changes_.empty()) release_held_changes();
    write_events();
    keep_leaving();
    news_of_parts();
    send_submissions();
    bool due = at_.now >= parts_due_;
    parts_busy_ = parts_busy_ || due;
    if (parts_busy_)
        for (auto& [name, item] : runners_) item.tick(at_.now, out_);
    // Who judges nobody yet shoots nobody again.
    if (at_.now >= judge_after_)
        fencer_.tick(
            state_, [this](const auto& request) { return still_to_fence(request); }, at_.now, out_);
    fencer_.break_off([this](const auto& request) { return is_back(request); }, out_);
    look_at_devices();
    record_parts(due);
    for (auto serial : operations_.expire(at_.now, static_cast<bool>(raft_.leader()), out_))
        submissions_.withdraw(serial);
    keep_forming();
    answer_founder();
    answer_certifier();
    flush_stores();
    for (auto& item : raft_.take_messages()) transmit(item.to, std::move(item.body));
    publish();
}

time_point node::deadline() const {
    auto due = std::min({raft_.deadline(), operations_.deadline(), look_again_, look_at_arbitrators_,
                         std::max(fencer_.deadline(), judge_after_), last_turn_ + times_.heartbeat_interval});
    if (!submissions_.empty()) due = std::min(due, submit_again_);
    if (certification_ && certification_->version) due = std::min(due, certification_->until);
    due = std::min(due, posted_.deadline());
    if (forming_) due = std::min({due, forming_->deadline, forming_->ask_at});
    due = std::min(due, leave_deadline());
    for (const auto& item : held_changes_) due = std::min(due, item.until);
    if (guard_known_ && packages_here() && !lease_lost_ && !lease_endless() && !unbound())
        due = std::min(due, lease_.end());
    for (const auto& attempt : ties_)
        if (attempt.open.empty() && !attempt.fencing && !raft_.ties_wanted().empty())
            due = std::min(due, std::max(attempt.again, last_turn_ + duration{1'000}));
    return std::min(due, parts_due_);
}

bool node::settled() const {
    auto found = state_.nodes.find(self_);
    return found != state_.nodes.end() && found->second.boot == boot_;
}

// ---- store ---------------------------------------------------------------------------------------

bool node::flush_stores() {
    bool any = false;
    for (auto& item : raft_.take_writes()) {
        store next;
        next.log = std::move(item);
        out_.add(std::move(next));
        stores_open_.push_back(true);
        ++stores_made_;
        any = true;
    }
    return any;
}

void node::persist_local() {
    store next;
    next.local = stored_form(local_);
    out_.add(std::move(next));
    stores_open_.push_back(false);
    ++stores_made_;
}

void node::handle(const stored& item) {
    MAINSTAY_ASSERT(item.count <= stores_made_);
    while (stores_done_ < item.count) {
        if (stores_open_.front()) ++log_writes_done_;
        stores_open_.pop_front();
        ++stores_done_;
    }
    raft_.stored(log_writes_done_, at_.now);
    check_lease();  // a larger voter set that is in the log now gives a lease its end
    if (join_after_store_ != 0 && stores_done_ >= join_after_store_) joined();
    start_stored();
    reports_stored();
    scripts_stored();
    std::erase_if(change_after_store_, [this](const auto& item) {
        if (item.second > stores_done_) return false;
        if (runners_.contains(item.first)) runners_.at(item.first).record_stored(out_);
        return true;
    });
}

// ---- the log ---------------------------------------------------------------------------------------

bool node::apply_committed(bool replay) {
    bool any = load_snapshot();
    auto until = mutated(mutation::apply_uncommitted) ? raft_.last_index() : raft_.commit();
    while (!stopped_applying_ && state_.applied < until) {
        log_index next{state_.applied.value + 1};
        const auto& entry = raft_.at(next);
        auto outcome = cluster::apply(state_, next, entry);
        if (outcome.unknown) {
            stopped_applying_ = true;
            out_.say("error", outcome.refusal + ": this node stops applying; install the newer version");
            break;
        }
        any = true;
        auto copy = entry;  // a snapshot taken below drops it
        applied_entry(next, copy, outcome, replay);
        if (const auto* data = std::get_if<consensus::payload>(&copy.body)) since_snapshot_ += data->data.size();
        if (!replay && (next.value % snapshot_every_ == 0 || since_snapshot_ >= limits::log_bytes)) take_snapshot();
        stopped_applying_ = too_old_for(state_);
    }
    return any;
}

// D2: from here on there may be entries that this software does not know, or takes for something else.
bool node::too_old_for(const cluster::state& state) {
    if (state.feature_level <= feature_level_) return false;
    out_.say("error", "the cluster is at feature level " + std::to_string(state.feature_level) + ", this node reads " +
                          std::to_string(feature_level_) +
                          ": it stops applying and only has its vote; install the newer version");
    return true;
}

void node::applied_entry(log_index index, const consensus::entry& entry, const cluster::applied& outcome, bool replay) {
    if (outcome.configuration_changed) configuration_is_new();
    // A daemon that starts again has to beat at the pace of the configuration in force, and on its links.
    if (outcome.configuration_changed && !replay) raft_.keep_commit();
    links_news_ = links_news_ || outcome.links_changed;
    if (std::holds_alternative<consensus::boot_entry>(entry.body)) times_are_new();
    const auto* data = std::get_if<consensus::payload>(&entry.body);
    std::optional<cluster::command> item;
    if (data != nullptr) item = decode<cluster::command>(data->data);
    if (!outcome.duplicate) {
        auto what = cluster::describe(state_, entry, outcome);
        happened record{index,     {},           {},        what.event,        what.severity,
                        what.text, what.package, what.node, !outcome.accepted, what.details};
        if (item) {
            record.when = item->when;
            record.actor = item->actor;
        } else if (const auto* boot = std::get_if<consensus::boot_entry>(&entry.body)) {
            record.when = boot->when;
            record.actor = "cluster";
        } else if (const auto* set = std::get_if<consensus::voter_set>(&entry.body)) {
            record.when = set->when;
            record.actor = "cluster";
        }
        const auto* event = item ? std::get_if<cluster::cluster_event>(&item->body) : nullptr;
        // What machines say all the time must not drive out what people have asked for.
        bool posted = (event != nullptr && (!event->source.empty() || !record.package.empty())) ||
                      record.event == "resource_set" || record.event == "service_restarted" ||
                      record.event == "resource_restarted";
        keep_in_history(record, posted);
        if (!replay) {
            out_.add(record);
            operations_.applied(state_, record, out_);
            tell_dependents(record);
        }
    }
    const auto* voters = std::get_if<consensus::voter_set>(&entry.body);
    if (voters != nullptr && voters->proof) fence_confirmed_[voters->proof->node] = at_.now;
    if (replay || !item) return;
    note_clock(*item);
    if (item->origin == self_ && item->origin_boot == boot_) {
        if (submissions_.counted(item->serial)) submit_again_ = at_.now;
        std::erase_if(reports_open_, [&](const auto& open) { return open.second <= item->serial; });
        std::erase_if(words_open_, [&](const auto& open) { return open.second <= item->serial; });
        if (reached_told_ <= item->serial) reached_told_ = 0;
        auto told = outcome;
        if (outcome.planned_at) told.refusal += changes_since(history_, outcome.planned_at);
        operations_.counted(item->serial, state_, told, out_);
    }
    if (std::holds_alternative<cluster::feature_level>(item->body)) times_are_new();
    if (outcome.accepted) consequences(*item, outcome);
}

// An entry that was written before now, and says that it is of later: the leader, by whose clock entries are written,
// is ahead of this node.
void node::note_clock(const cluster::command& item) {
    auto leader = raft_.leader();
    if (leader && leader != self_) note_clock(leader, std::max(duration{0}, duration{item.when.us - at_.wall.us}));
}

void node::note_clock(node_id of, duration ahead) {
    constexpr duration alike{10'000'000};
    clocks_ahead_[of] = ahead > -alike && ahead < alike ? duration{0} : ahead;
}

// Who posts much pushes out only what was posted before. A snapshot's part of history is shorter than that, and so the
// same on all nodes.
void node::keep_in_history(const happened& record, bool posted) {
    constexpr std::size_t posted_max = history_max / 4;
    history_.push_back(record);
    if (posted) posted_history_.push_back(record.index);
    if (posted_history_.size() > posted_max) {
        auto oldest = std::lower_bound(history_.begin(), history_.end(), posted_history_.front(),
                                       [](const auto& item, log_index index) { return item.index < index; });
        history_.erase(oldest);
        posted_history_.pop_front();
    }
    if (history_.size() <= history_max) return;
    if (!posted_history_.empty() && posted_history_.front() == history_.front().index) posted_history_.pop_front();
    history_.pop_front();
}

// What can't work without another package dies with each restart of that one, and is no worse for it.
void node::tell_dependents(const happened& what) {
    bool restarts =
        what.event == "service_restarted" || what.event == "resource_restarted" || what.event == "service_replaced";
    if (!restarts) return;
    for (auto& [name, runner] : runners_)
        if (runner.config().needs(cluster::package_of(what.package))) runner.needed_restarts(at_.now);
}

void node::consequences(const cluster::command& item, const cluster::applied&) {
    auto asked = cluster::asked_of(item.body);
    if (const auto* reset = std::get_if<cluster::restarts_reset>(&asked)) {
        for (auto& [name, runner] : runners_)
            if (cluster::package_of(name) == reset->package && (reset->node.empty() || reset->node == name_))
                runner.reset_restarts(reset->service);
    }
    if (const auto* request = std::get_if<cluster::fence_request>(&item.body)) {
        probe_addresses(*request);
    } else if (const auto* broken = std::get_if<cluster::proof_broken>(&item.body)) {
        raft_.refuted(broken->node);
    } else if (const auto* result = std::get_if<cluster::fence_result>(&item.body)) {
        fence_ended(*result);
        // What the devices had said of themselves before is out of date. A later level is used only when those before
        // it have failed.
        if (!cluster::is_off_at_once(state_, *result)) devices_.ask_again();
    }
}

// Takes up the fence requests that name this node. Judged by the whole known log under a fresh
// acknowledgement: a node that was paused must not shoot by a request that others settled long ago.
// R5: a node that is not settled executes no fence request found in its log.
void node::begin_fences() {
    if (!settled() || stopped_applying_ || !lease_.may_start(at_.now, times_.member_timeout, state_.applied)) return;
    for (const auto& [target, fence] : state_.fences) {
        const auto& request = fence.request;
        if (fence.done || request.executor != self_ || request.executor_boot != boot_) continue;
        auto& begun = fences_begun_[target];
        if (begun >= request.id) continue;
        const auto& victim = state_.nodes.at(target);
        if (cut_off() && victim.fence_asked_by.empty()) continue;
        begun = request.id;
        // Lost as far as the log goes: a request that was long on its way is applied before anybody could write down
        // that the node is back (invariant 5).
        bool heard = victim.status != cluster::node_status::lost || cluster::has_left(state_, target) ||
                     is_spared(target, who_hears(target, {}));
        if (heard && victim.fence_asked_by.empty()) {
            submit_command(cluster::fence_result{request.id, cluster::fence_outcome::cancelled, "", "heard again"},
                           name_);
        } else {
            fencer_.begin(state_, request, out_);
        }
    }
}

void node::times_are_new() {
    auto former = std::exchange(times_, state_.times());
    if (times_.lease != former.lease || times_.member_timeout != former.member_timeout) times_since_ = at_.now;
    // What was sent at the former pace is no older than it should be.
    if (times_.member_timeout < former.member_timeout) {
        paced_since_ = at_.now + 2 * former.heartbeat_interval;
        paced_from_ = state_.applied;
    }
    raft_.set_timing(raft_timing(times_));
}

void node::configuration_is_new() {
    times_are_new();
    devices_.ask_again();
    out_.add(configuration_changed{});
    links_news_ = true;
    for (auto& [name, item] : runners_) {
        auto config = config_of(name);
        if (config) item.take_config(*config, environment_of(*config, item.generation()), out_);
    }
}

// ---- what this node has to say -----------------------------------------------------------------------

std::uint64_t node::submit_command(cluster::command_body body, std::string actor) {
    cluster::command item;
    item.when = at_.wall;
    item.actor = std::move(actor);
    item.origin = self_;
    item.origin_boot = boot_;
    item.body = std::move(body);
    cut_to_size(item.body);
    // What follows a large one that is on its way waits for it.
    if (submissions_.weight() == 0) submit_again_ = at_.now;
    return submissions_.add(std::move(item));
}

void node::send_submissions() {
    if (submissions_.empty() || !state_.formed()) return;
    if (raft_.leads()) {
        auto mark = accepted_.find(self_);
        bool known = led_term_ == raft_.current_term() && mark != accepted_.end() && mark->second.first == boot_;
        accept(submissions_.oldest(known ? mark->second.second : 0), at_.wall);
        submit_again_ = never;
        return;
    }
    auto leader = raft_.leader();
    // It may be heard all the same: that its packages have ended lets others start them.
    if (!leader && lease_lapsed_ && settled()) {
        constexpr duration again{1'000'000};
        submitted_to_ = leader;
        if (at_.now < submit_again_) return;
        submit_again_ = at_.now + again;
        for (const auto& [id, item] : state_.nodes)
            if (id != self_) transmit(id, submit{submissions_.oldest(), at_.wall});
        return;
    }
    if (!leader) {
        submit_again_ = never;
        submitted_to_ = leader;
        return;
    }
    if (leader == submitted_to_ && at_.now < submit_again_) return;
    submitted_to_ = leader;
    // At a megabyte a second it is there by then: a copy of it would only delay the rest.
    submit_again_ = at_.now + std::max(times_.heartbeat_interval, duration{50'000}) +
                    duration{static_cast<std::int64_t>(submissions_.weight())};
    transmit(leader, submit{submissions_.oldest(), at_.wall});
}

void node::news_of_parts() {
    if (parts_busy_)
        for (auto& [name, item] : runners_) runner_says(name, item);
    for (auto& news : fencer_.take_news()) {
        if (news.result.id == 0 && !news.power_on) {
            tie_fence_ended(news);
        } else if (!news.power_on) {
            // R4(b): it may have been the other half of the voters, of which nobody is left to write that down.
            if (news.result.outcome == cluster::fence_outcome::off_confirmed)
                raft_.proven({news.node, news.boot, news.result.device, news.result.detail}, at_.now);
            submit_command(std::move(news.result), name_);
        } else {
            bool on = news.result.outcome != cluster::fence_outcome::failed;
            auto found = state_.nodes.find(news.node);
            bool back = found != state_.nodes.end() && found->second.status == cluster::node_status::up;
            if (back && !on) continue;  // somebody else has done it
            cluster::cluster_event event;
            event.node = self_;
            event.event = on ? cluster::power_on_event : cluster::power_on_failed_event;
            event.severity = on ? "info" : "alarm";
            event.details = {
                {"target", state_.node_name(news.node)}, {"device", news.result.device}, {"said", news.result.detail}};
            submit_command(std::move(event), name_);
        }
    }
}

void node::handle(const process_exited& item) {
    if (resets_itself()) return;
    for (auto& [name, runner] : runners_)
        if (runner.process_ended(item, at_.now, out_)) return;
    // Of one that nobody has taken over yet, or that is detached: by then it is not among the living.
    std::erase_if(living_, [&item](const auto& process) { return process.request == item.request; });
}

void node::handle(const package_cleared& item) {
    for (auto& [name, runner] : runners_)
        if (runner.cleared(item, out_)) return;
}

void node::handle(const plugin_answer& item) {
    for (auto& [name, runner] : runners_)
        if (runner.plugin_answered(item, out_)) return;
    auto wanted = [this](const auto& request) { return still_to_fence(request); };
    if (fencer_.answered(state_, item, wanted, at_.now, out_)) return;
    if (tie_answered(item) || arbitrator_answered(item) || certifier_answered(item)) return;
    if (devices_.answered(state_, item, heard_nodes(), at_)) return;
    auto probe = probes_.find(item.request);
    if (probe != probes_.end()) {
        if (item.outcome == call_outcome::ok) free_[probe->second] = at_.now;
        probes_.erase(probe);
        return;
    }
    auto notice = notices_open_.find(item.request);
    if (notice == notices_open_.end()) return;
    auto [entry, notifier] = notice->second;
    notices_open_.erase(notice);
    submit_command(cluster::notified{notifier, entry, item.outcome == call_outcome::ok, item.text}, name_);
}

void node::handle(const plugin_events& item) {
    for (const auto& each : item.list) take_event(each);
    write_events();
}

void node::handle(const plugin_event& item) {
    take_event(item);
    write_events();
}

// The end of a resource is news for its runner alone. The instance of a resource is PACKAGE/NAME.
void node::take_event(const plugin_event& item) {
    auto slash = item.instance.find('/');
    if (item.event != "resource_ended" || slash == std::string::npos) return posted_.post(item, at_.now);
    auto found = runners_.find(item.instance.substr(0, slash));
    if (found != runners_.end()) found->second.resource_ended(item.instance.substr(slash + 1), at_.now);
}

void node::write_events() {
    // Many sources while nobody leads must not fill the memory.
    constexpr std::size_t waiting_max = 1000;
    for (auto& item : posted_.take(at_.now)) {
        if (!state_.formed() || submissions_.size() >= waiting_max) {
            ++dropped_;
            continue;
        }
        submit_command(cluster::cluster_event{self_, std::move(item.instance), std::move(item.event),
                                              std::move(item.severity), std::move(item.details)},
                       name_);
    }
}

void node::handle(const admin_call& item) {
    if (const auto* asked = std::get_if<form_cluster>(&item.body)) return form(item, *asked);
    if (!state_.formed()) {
        out_.add(admin_done{item.id, admin_result::refused,
                            "this node is in no cluster yet: hactl cluster apply on one node forms it"});
        return;
    }
    if (const auto* asked = std::get_if<certify_down>(&item.body)) return certify(item, *asked);
    if (const auto* asked = std::get_if<script_call>(&item.body)) return script_asks(item, *asked);
    if (says_nothing_new(item)) return;
    auto body = std::get<cluster::command_body>(item.body);
    auto wrong = against_size(body);
    auto asked = cluster::asked_of(body);
    if (wrong.empty()) wrong = cluster::against_newer_command(state_, asked);
    if (wrong.empty()) wrong = policy::against_sending(state_, asked);
    if (const auto* change = std::get_if<cluster::configure>(&asked);
        change != nullptr && wrong.empty() && held_for_leaving(item, *change))
        return;
    if (!wrong.empty()) {
        out_.add(admin_done{item.id, admin_result::refused, std::move(wrong)});
        return;
    }
    if (auto slow = slow_over_serial(encode(body).size()); !slow.empty())
        out_.add(admin_progress{item.id, std::move(slow)});
    if (!is_led(at_.now))
        out_.add(admin_progress{item.id, "nobody decides now; this node waits for " + waiting_for(at_.now)});
    auto serial = submit_command(body, item.actor);
    operations_.add(item.id, serial, std::move(asked), at_.now + item.patience, self_);
}

void node::handle(const stood_still& item) {
    auto seconds = item.pause.count() / 1'000'000;
    out_.say("warning", "this machine stood still for about " + std::to_string(seconds) +
                            " s, or its hardware clock was set: what it was told before counts no more");
    lease_.stood_still(at_.now, item.pause, times_.member_timeout);
}

// A leader that can't write decides nothing, and while its beats come nobody else does. Where the others need its vote
// nothing would be won: that has to be written as well.
void node::handle(const store_silent&) {
    bool without_it = std::all_of(raft_.active().begin(), raft_.active().end(), [this](const auto& active) {
        const auto& voters = active.set.voters;
        auto here = std::count_if(voters.begin(), voters.end(), [this](const auto& item) {
            return item.node != self_ && !peers_.silent(item.node, {}, at_.now, times_.member_timeout);
        });
        return 2 * static_cast<std::size_t>(here) > voters.size();
    });
    if (!raft_.leads() || !without_it) return;
    out_.say("warning", "the disk of this node does not answer: somebody else leads the cluster");
    raft_.step_down(at_.now);
}

void node::handle(const watchdog_armed& item) {
    watchdog_ = item.timeout;
    bool configured =
        std::any_of(state_.config.cluster.nodes.begin(), state_.config.cluster.nodes.end(),
                    [this](const auto& each) { return each.name == name_ && !each.watchdog_device.empty(); });
    if (!configured) return watchdog_said_.reset();
    // An alarm of the cluster: without it a lost node's packages wait for another proof.
    std::string alarm = "watchdog of " + name_;
    // One that waits for the next start to get another timeout is armed and fed all the same.
    bool works = watchdog_.count() > 0;
    // What was said last may not be in the log yet: a device that answers a moment later would stay an alarm for ever.
    bool failed = watchdog_said_ ? !*watchdog_said_ : state_.alarms.contains(alarm + " failed");
    if (works != failed) return;
    watchdog_said_ = works;
    handle(
        plugin_event{alarm, "failed", works ? "info" : "alarm", {{"said", works ? "it works again" : item.trouble}}});
}

// Its own life is not in the log, or not as it is now.
bool node::life_to_tell() const {
    if (!settled()) return true;
    return state_.nodes.at(self_).watchdog != watchdog_;
}

void node::handle(const guard_hello& item) {
    guard_known_ = true;
    living_ = item.living;
    guard_detached_ = item.detached;
    // The store was replaced by an old copy: a service runs here that the copy does not know. Scripts that are only
    // validated are on no record. A node whose store is empty is not let in by the others, so it need not be reset.
    bool unknown = std::any_of(living_.begin(), living_.end(), [this](const auto& process) {
        return process.label.starts_with("service:") && !local_.packages.contains(process.package);
    });
    record_lost_ = record_lost_ || (unknown && raft_.last_index().value > 0);
    // The guard was told the lease's end and the time to halt on top (check_lease).
    // One without end counted only while the voter sets make it so: as an end that is past.
    if (item.detached) {
        // None at all: what binds again is acknowledged first.
    } else if (item.lease_end >= lease_without_end) {
        lease_.inherited(at_.now);
    } else if (item.lease_end != time_point::min()) {
        lease_.inherited(item.lease_end - times_.halt_timeout);
    }
    adopt_recovered();
}

// Each event source has one reader: the first node, in the order of its list, that is up. When the
// reader is lost the reading moves (mission U1).
void node::keep_event_sources() {
    std::vector<std::string> mine;
    for (const auto& source : state_.config.cluster.event_sources)
        if (state_.reader_of(source) == self_) mine.push_back(source.name);
    if (!settled()) mine.clear();
    if (mine == event_sources_) return;
    event_sources_ = mine;
    out_.add(run_event_sources{std::move(mine)});
}

// ---- the whole state as bytes ---------------------------------------------------------------------------

bytes node::save() const { return encode(*this); }

std::optional<node> node::load(std::string_view saved, const cluster::state* former) {
    node value;
    codec::reader reader(saved);
    reader.get(value);
    if (!reader.ok() || !reader.at_end()) return std::nullopt;
    if (!cluster::complete(value.state_, former)) return std::nullopt;
    value.times_ = value.state_.times();
    for (auto& [name, item] : value.runners_) {
        auto config = value.config_of(name);
        if (config) item.set_config(*config);
    }
    return value;
}

}  // namespace mainstay::node
