// The turn of a node: one input, then everything that follows from it.
#include "node/node.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/codec.hpp"
#include "base/mutation.hpp"
#include "node/lead/members.hpp"
#include "node/peers/audience.hpp"
#include "node/peers/hearing.hpp"
#include "node/waiting.hpp"

namespace mainstay::node {

node::node(const start_info& info, moment at)
    : self_{info.name, {}, info.boot, info.store, info.seed, info.kernel, info.watchdog, info.feature_level},
      clock_{.at = at, .started_at = at.now, .times = timings_of(cluster_config{}), .times_since = at.now},
      replica_(info.snapshot_every),
      alarms_(info),
      fencing_(info.probes_devices) {
    out_.start_life(self_.boot);
    self_.is_looking = info.looks_at_programs;
    auto& record = journal_.record() = read_stored_form(info.local).value_or(local_record{});
    // Packages of an earlier life of the machine have ended with that life.
    std::erase_if(record.packages,
                  [&](const auto& item) { return item.second.machine != self_.boot.machine || info.went_back; });
    packages_.recover(record.packages, info.record_lost);
    self_.joined = record.joined;
    for (const auto& name : record.outlived_by) peers_.note_elsewhere(name, time_point::min(), false);
    // Write now, or the next daemon would find the older record, and no sign that it is old.
    if (info.went_back) journal_.write_record_now(out_);
    auto now = begin_turn();
    // The own id is in the log, so the log is read before consensus has to know who we are.
    replica_.raft() = consensus::raft({}, info.log, clock_.of_raft(), self_.seed, at.now);
    if (!info.log.empty()) {
        apply_committed(now, true);
        // A log that has not caught up may know an earlier node of this name. Ids only grow (R1).
        self_.id = std::max(state().find_node(self_.name), self_.joined ? self_.joined->self : node_id{});
        begin_log(info.log);
        out_.add(configuration_changed{});
        links_.configuration_is_new();
    } else if (self_.joined) {
        self_.id = self_.joined->self;
        begin_log(info.log);  // it has no entry yet, but it may have a term
        replica_.raft().join();
    }
    finish_turn(now);
}

void node::begin_log(const consensus::durable_state& stored) {
    replica_.raft() = consensus::raft({self_.id, self_.store}, stored, clock_.of_raft(), self_.seed, clock_.at.now);
}

view node::look(time_point at) const {
    return {at,       clock_.at.wall, self_,  clock_, clock_.times, replica_.state(), replica_.raft(),
            replica_, peers_,         links_, lease_};
}

turn node::begin_turn() { return {look(), replica_.raft(), journal_, requests_, transport_, out_}; }

void node::step(const input& item, moment at) {
    bool was_late = clock_.begin_turn(at);
    auto now = begin_turn();
    now.log.set_wall_time(at.wall);
    if (was_late) now.log.hold_judgement(clock_.judge_after);
    if (!std::holds_alternative<datagram>(item) || leaving_) packages_.wake();
    check_lease(now);  // R6: after a pause this comes before anything else
    take(now, item);
    if (auto first = formation_.take_founding()) found(*first);
    const auto* got = std::get_if<datagram>(&item);
    finish_turn(now, got == nullptr || !got->more_follow || leaving_);
}

void node::finish_turn(turn& now, bool with_packages) {
    bool foreign = replica_.foreign_lineage() != 0;
    now.log.set_settled(now.settled());
    now.log.set_mute(foreign || now.raft.lost_end());
    now.log.set_narrow(narrow_peers(now));
    now.log.set_barred(note_outlived(now) || replica_.stopped_applying() || foreign, now.at);
    if (should_relieve_leader(now)) now.log.relieve_leader(now.at);
    now.log.tick(now.at);
    replica_.judge_snapshot(now);
    for (const auto& fence : fencing_.pursue_ties(now, packages_.relied_on())) packages_.probe_addresses(now, fence);
    bool again = true;
    for (int round = 0; again; ++round) {  // until nothing follows from anything any more
        MAINSTAY_ASSERT(round < 1000);
        again = apply_committed(now, false);
        lease_.end_if_proven_dead(now, packages_.any(journal_.record()));
        self_.is_looking = self_.is_looking && !packages_.relied_on().is_first_look_told(now);
        fencing_.begin_requested(now);
        if (lease_.tend_detachment(now) && packages_.let_go(now)) lease_.have_let_go(now);
        links_.follow(now);
        links_.tell_reached(now);
        collect_results(now, with_packages);
        lead(now);
        notices_.send(now);
        if (notices_.misses_leader(now)) tell_no_leader(now, waiting_for(now.at));
        now.log.set_settled(now.settled());
        // A new voter set may just have given the lease an end that has passed. No package may act before that is seen.
        if (packages_.any(journal_.record()) && !lease_.holds(now)) check_lease(now);
        if (with_packages && packages_.reconcile(now)) {
            links_.tell_dead(now);
            report_clocks(now);
        }
        alarms_.tell_of_store(now);
        alarms_.tell_of_false_proof(now);
        collect_results(now, with_packages);
        send_requests(now);
        again = journal_.flush(now.log, out_) || again;
    }
    // Others have gone on because somebody promised that this node was off, and they run its packages. If it is not
    // part of their history soon, it never will be.
    if (replica_.foreign_lineage() != 0 && now.at - replica_.foreign_since() > 2 * now.times.member_timeout)
        lease_.give_way(now);
    check_lease(now);
    requests_.release_held(now, [&] { return waiting_for(now.at); });
    requests_.write_events(now);
    if (leaving_ && leaving_->gives_up(now, packages_)) packages_.halt_all(now);
    if (leaving_) leaving_->finish(now, packages_);
    collect_results(now, with_packages);
    send_requests(now);
    if (with_packages) packages_.finish_turn(now);
    fencing_.finish_turn(now);
    requests_.expire(now);
    questions_.run_recorded(now);
    formation_.finish_turn(now);
    certifier_.answer(now);
    journal_.flush(now.log, out_);
    for (auto& message : now.log.take_messages()) transport_.transmit(now, message.to, std::move(message.body));
    slow_down(now);
    stalls_.look(now);
    transport_.ship(now);
    publish(now);
}

time_point node::deadline() const {
    auto now = look();
    return std::min({now.at + clock_.pace(), now.raft.deadline(), requests_.deadline(), transport_.deadline(),
                     formation_.deadline(), packages_.deadline(),
                     lease_.deadline(now, packages_.any(journal_.record())), fencing_.deadline(now),
                     arbitrators_.deadline(), certifier_.deadline(), leaving_ ? leaving_->deadline(now) : never,
                     leader_ ? leader_->deadline() : never});
}

// ---- the log -------------------------------------------------------------------------------------

bool node::apply_committed(turn& now, bool replay) {
    bool any = replica_.load_snapshot(now);
    if (any) {
        configuration_is_new(now);
        clock_.times_since = now.at;  // other times may have been in force in between
        requests_.snapshot_loaded(now);
    }
    while (auto done = replica_.apply_next(now, replay)) {
        applied(now, *done, replay);
        any = true;
    }
    if (any) packages_.wake();
    return any;
}

void node::applied(turn& now, const applied_entry& done, bool replay) {
    if (done.outcome.configuration_changed) configuration_is_new(now);
    if (done.outcome.configuration_changed && done.command) clock_.date_change(now.state.applied, done.command->when);
    if (done.outcome.links_changed) links_.configuration_is_new();
    if (std::holds_alternative<consensus::boot_entry>(done.entry.body)) times_are_new();
    if (replay) return;
    if (done.record) out_.add(*done.record);
    requests_.applied(now, done);
    questions_.applied(now, done);
    packages_.applied(now, done);
    if (!done.command) return;
    // Entries are dated by the leader's clock. An entry from the future shows that the leader's clock is ahead.
    if (auto leads = now.raft.leader(); leads && leads != self_.id)
        clock_.note_wall_clock(leads, std::max(duration{0}, duration{done.command->when.us - now.wall.us}));
    if (std::holds_alternative<cluster::feature_level>(done.command->body)) times_are_new();
    if (const auto* event = std::get_if<cluster::cluster_event>(&done.command->body);
        leader_ && event != nullptr && event->event == cluster::device_event && event->severity != "alarm")
        leader_->end_fence_pauses();
    const auto* result = std::get_if<cluster::fence_result>(&done.command->body);
    if (result == nullptr || !done.outcome.accepted) return;
    if (leader_) leader_->fence_ended(now, *result);
    // A later level is used only when those before it have failed.
    if (!cluster::is_off_at_once(now.state, *result)) fencing_.ask_devices_again();
}

// The last beat of a lost node, or its last echo, may be younger than the longer timeout.
void node::keep_lost_nodes_lost(duration longer) {
    const auto now = look();
    for (const auto& [id, item] : state().nodes) {
        const bool is_lost = item.status == cluster::node_status::lost || item.status == cluster::node_status::fenced;
        if (!is_lost || id == self_.id || peers_.find(id) == nullptr) continue;
        if (!hears_us(now, id)) peers_.keep_deaf(id, now.at);
        if (now.is_silent(id)) peers_.keep_silent(id, longer + std::chrono::milliseconds(1));
    }
}

void node::times_are_new() {
    if (const auto newer = state().times().member_timeout; newer > clock_.times.member_timeout)
        keep_lost_nodes_lost(newer);
    clock_.take_times(state().times(), state().applied);
    replica_.raft().set_timing(clock_.of_raft());
}

// A longer heartbeat interval is used only when each node that waits for our beats has it too.
void node::slow_down(const view& now) {
    if (clock_.former_interval.count() == 0) return;
    bool all_have_it = std::all_of(now.state.nodes.begin(), now.state.nodes.end(), [&](const auto& entry) {
        const auto& [id, item] = entry;
        if (id == self_.id || item.status != cluster::node_status::up || !beat_to_each_other(now, self_.id, id))
            return true;
        const auto* known = peers_.find(id);
        return known != nullptr && known->last.commit >= clock_.slowed_from;
    });
    if (!all_have_it) return;
    clock_.former_interval = duration{0};
    replica_.raft().set_timing(clock_.of_raft());
}

void node::configuration_is_new(turn& now) {
    times_are_new();
    fencing_.ask_devices_again();
    out_.add(configuration_changed{});
    links_.configuration_is_new();
    packages_.configuration_is_new(now);
}

// ---- between the owners --------------------------------------------------------------------------

// After its next boot this node may not hear the other cluster in time. So it writes down whom it has heard.
bool node::note_outlived(turn& now) {
    bool outlived = is_outlived(now);
    std::vector<std::string> names;
    if (outlived)
        for (const auto& [name, item] : peers_.elsewhere()) names.push_back(name);
    if (names == journal_.record().outlived_by) return outlived;
    if (outlived) out_.say("error", "former nodes of this cluster have made another one: this node runs no packages");
    journal_.record().outlived_by = std::move(names);
    journal_.write_record();
    return outlived;
}

void node::check_lease(turn& now) {
    auto news = lease_.check(now, packages_.any(journal_.record()));
    if (news == lease_news::lapsed) packages_.mark_generations_over(now);
    if (news == lease_news::halt) packages_.halt_all(now);
    if (news == lease_news::late) packages_.hurry_halts(now);
}

leader* node::as_leader() {
    return leader_ && log().leads() && leader_->term() == log().current_term() ? &*leader_ : nullptr;
}

void node::lead(turn& now) {
    if (as_leader() == nullptr) leader_.reset();
    arbitrators_.rest();
    // This node may be the half that is left one day. It finds out beforehand whether it reaches the arbitrators.
    if (!now.raft.leads() && now.settled() && !leaving_) arbitrators_.ask(now);
    // R3: a limited leader does nothing but get its one voter set committed.
    if (!now.raft.leads() || now.raft.limited() || !now.state.formed() || lease_.is_called_dead() || out_.resets_node())
        return;
    if (!leader_) {
        clock_.ahead.clear();  // the others' clocks are compared with this one from now on
        notices_.forget_sent();
        arbitrators_.forget();
        leader_.emplace(now);
    }
    if (now.raft.quorate(now.at)) replica_.note_leading(now.at);
    leader_->lead(now, arbitrators_, fencing_, stalls_);
}

void node::collect_results(turn& now, bool with_packages) {
    if (with_packages) packages_.collect_results(now);
    fencing_.collect_results(now);
}

void node::send_requests(turn& now) {
    if (requests_.empty() || !now.raft.leads()) return requests_.send(now);
    auto* own = as_leader();
    auto [life, serial] = own != nullptr ? own->accepted_of(self_.id) : std::pair<boot_id, std::uint64_t>{};
    auto commands = requests_.take_after(life == self_.boot ? serial : 0);
    if (own != nullptr) own->accept(now, commands, now.wall);
}

void node::publish(turn& now) {
    const bool acknowledges = transport_.publish(now, packages_.has_untold_end(now));
    if (auto* own = as_leader()) acknowledges ? own->note_acknowledged(peers_, now.at) : own->note_unacknowledged();
    if (!acknowledges) return;
    auto required = mutated(mutation::lease_names_no_entry) ? log_index{} : replica_.newest_package_entry();
    lease_.dates().acknowledged(now.raft.current_term(), now.raft.quorum_contact(now.at), now.times.lease, required);
}

std::string node::waiting_for(time_point at) const {
    return mainstay::node::waiting_for(look(at), fencing_.tied(), formation_.refusal(), alarms_.store_trouble(),
                                       {links_.other_key(), formation_.kept_out(look(at))});
}

// ---- the whole state as bytes --------------------------------------------------------------------

bytes node::save() const { return encode(*this); }

std::optional<node> node::load(std::string_view saved, const cluster::state* former) {
    node value;
    codec::reader reader(saved);
    reader.get(value);
    if (!reader.ok() || !reader.at_end() || !value.replica_.complete(former)) return std::nullopt;
    value.clock_.times = value.state().times();
    value.packages_.put_configurations_back(value.look());
    return value;
}

}  // namespace mainstay::node
