#include "node/replica.hpp"

#include <algorithm>

#include "base/controls.hpp"
#include "base/limits.hpp"
#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "node/peers/fork.hpp"
#include "node/snapshots.hpp"

namespace mainstay::node {

namespace {

// Frequent events of machines must not push the commands of people out of the history.
bool is_posted(const applied_entry& done) {
    const auto* event = done.command ? std::get_if<cluster::cluster_event>(&done.command->body) : nullptr;
    const auto& name = done.record->event;
    return (event != nullptr && (!event->source.empty() || !done.record->package.empty())) || name == "resource_set" ||
           name == "service_restarted" || name == "service_excused" || name == "resource_restarted" ||
           name == "notified" || name == "notify_failed";
}

}  // namespace

std::optional<applied_entry> replica::apply_next(turn& now, bool replay) {
    auto until = mutated(mutation::apply_uncommitted) ? raft_.last_index() : raft_.commit();
    if (stopped_applying_ || state_.applied >= until) return std::nullopt;
    log_index next{state_.applied.value + 1};
    applied_entry done{raft_.at(next), {}, {}, {}};
    done.outcome = cluster::apply(state_, next, done.entry);
    if (done.outcome.unknown) {
        stopped_applying_ = true;
        now.out.say("error", done.outcome.refusal + ": this node stops applying; install the newer version");
        return std::nullopt;
    }
    if (const auto* data = std::get_if<consensus::payload>(&done.entry.body)) {
        done.command = decode<cluster::command>(data->data);
        since_snapshot_ += data->data.size();
    }
    if (!done.outcome.duplicate) {
        done.record = record_of(done);
        // With an arbitrator's key somebody can make the leader renew the voter set without end.
        bool is_repeated = done.record->event == "voters_changed" && !history().empty() &&
                           history().back().event == done.record->event;
        history_.add(*done.record, is_posted(done) || is_repeated);
    }
    // A restarted daemon has to beat at the pace of the configuration in force, and on its links.
    if (done.outcome.configuration_changed && !replay) raft_.keep_commit();
    note_proofs(done, replay, now.at);
    if (!replay && (next.value % snapshot_every_ == 0 || since_snapshot_ >= limits::log_bytes)) take_snapshot();
    stopped_applying_ = is_too_old(now);
    return done;
}

happened replica::record_of(const applied_entry& done) const {
    auto what = cluster::describe(state_, done.entry, done.outcome);
    happened record{state_.applied,         {},          "cluster",    what.event,
                    what.severity,          what.text,   what.package, what.node,
                    !done.outcome.accepted, what.details};
    if (const auto* boot = std::get_if<consensus::boot_entry>(&done.entry.body)) record.when = boot->when;
    if (const auto* set = std::get_if<consensus::voter_set>(&done.entry.body)) record.when = set->when;
    if (done.command) {
        record.when = done.command->when;
        record.actor = without_controls(done.command->actor);
    }
    // Somebody with the key chooses these words, and must not add a line or erase one on a terminal.
    record.text = without_controls(std::move(record.text));
    return record;
}

void replica::note_proofs(const applied_entry& done, bool replay, time_point at) {
    const auto* voters = std::get_if<consensus::voter_set>(&done.entry.body);
    if (voters != nullptr && voters->proof) fence_confirmed_[voters->proof->node] = at;
    if (replay || !done.command || !done.outcome.accepted) return;
    if (const auto* broken = std::get_if<cluster::proof_broken>(&done.command->body)) raft_.refuted(broken->node);
    const auto* result = std::get_if<cluster::fence_result>(&done.command->body);
    if (result == nullptr || result->outcome != cluster::fence_outcome::off_confirmed) return;
    for (const auto& [target, fence] : state_.fences)
        if (fence.request.id == result->id) fence_confirmed_[target] = at;
}

bool replica::load_snapshot(turn& now) {
    const auto& taken = raft_.snapshot();
    if (stopped_applying_ || taken.index <= state_.applied) return false;
    auto body = decode<snapshot_body>(taken.data);
    if (!body || body->state.feature_level > now.self.feature_level || !cluster::complete(body->state, &state_)) {
        stopped_applying_ = true;
        now.out.say("error", "the snapshot at entry " + std::to_string(taken.index.value) +
                                 " can't be read: this node stops applying; install the newer version");
        return false;
    }
    since_snapshot_ = 0;
    state_ = std::move(body->state);
    history_.replace(body->history);
    return true;
}

bool replica::complete(const cluster::state* former) { return cluster::complete(state_, former); }

bool replica::knows_enough() const {
    if (mutated(mutation::events_hold_up)) return state_.applied == raft_.last_index();
    coming_.look(raft_, state_.applied);
    return coming_.newest_that_matters() <= state_.applied;
}

log_index replica::newest_package_entry() const {
    coming_.look(raft_, state_.applied);
    return std::max(state_.newest_package_entry, coming_.newest_package_entry());
}

// An unreadable snapshot is refused before it replaces anything.
void replica::judge_snapshot(turn& now) {
    const auto* offered = raft_.offered_snapshot();
    if (offered == nullptr) return;
    auto body = decode<snapshot_body>(offered->data);
    bool readable = body && body->state.applied == offered->index &&
                    body->state.feature_level <= now.self.feature_level && cluster::complete(body->state, &state_);
    if (!readable) now.out.say("error", "the leader's snapshot can't be read here: install the newer version");
    raft_.accept_snapshot(readable);
}

// Every node takes its snapshots at the same entries, so equal logs give equal snapshots, byte for byte.
void replica::take_snapshot() {
    since_snapshot_ = 0;
    snapshot_body body;
    body.state = state_;
    if (mutated(mutation::snapshot_without_last)) body.state.packages.begin()->second.generation.value -= 1;
    body.history = history_.for_snapshot(state_.applied);
    raft_.compact(state_.applied, encode(body), std::max<std::uint64_t>(snapshot_every_ / 4, 1));
}

// Others may have certified a history without us (R5). Until our own log contains it, this node neither votes nor
// stands for election.
void replica::note_lineage(turn& now, std::uint64_t heard) {
    auto known = [&](std::uint64_t lineage) {
        auto is_it = [lineage](const auto& item) { return item.first == lineage; };
        auto brings_it = [lineage](const auto& item) {
            return item.set.certified && item.set.certified->lineage == lineage;
        };
        // In the log, and maybe not applied yet.
        return lineage == 0 || std::any_of(state_.lineages.begin(), state_.lineages.end(), is_it) ||
               std::any_of(raft_.active().begin(), raft_.active().end(), brings_it);
    };
    if (foreign_lineage_ != 0 && known(foreign_lineage_)) foreign_lineage_ = 0;
    if (known(heard) || heard == foreign_lineage_ || !state_.formed()) return;
    foreign_lineage_ = heard;
    foreign_since_ = now.at;
    if (heard == lineage_of_a_fork) return now.out.say("error", fork_text);
    now.out.say("error",
                "a history certified without this node is heard: it has no vote until it has caught up, or an "
                "administrator resets it (hactl node reset)");
}

// D2: from here on there may be entries that this software does not know, or takes for something else.
bool replica::is_too_old(turn& now) {
    if (state_.feature_level <= now.self.feature_level) return false;
    now.out.say("error", "the cluster is at feature level " + std::to_string(state_.feature_level) +
                             ", this node reads " + std::to_string(now.self.feature_level) +
                             ": it stops applying and only has its vote; install the newer version");
    return true;
}

}  // namespace mainstay::node
