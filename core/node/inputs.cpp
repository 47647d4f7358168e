// Which owner gets which input.
#include <algorithm>

#include "base/codec.hpp"
#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "node/node.hpp"
#include "node/packages/active_twice.hpp"
#include "node/peers/fork.hpp"
#include "node/survey.hpp"

namespace mainstay::node {
namespace {

template <class... Case>
struct cases : Case... {
    using Case::operator()...;
};
template <class... Case>
cases(Case...) -> cases<Case...>;

// A leader that can't write decides nothing, and while its beats come no other node leads. So it steps down, unless the
// others need its vote: a vote has to be written too.
void step_down_for_disk(turn& now) {
    bool without_it = std::all_of(now.raft.active().begin(), now.raft.active().end(), [&](const auto& active) {
        const auto& voters = active.set.voters;
        auto here = std::count_if(voters.begin(), voters.end(), [&](const auto& item) {
            return item.node != now.self.id && !now.is_silent(item.node);
        });
        return 2 * static_cast<std::size_t>(here) > voters.size();
    });
    if (!now.raft.leads() || !without_it) return;
    now.out.say("warning", "the disk of this node does not answer: somebody else leads the cluster");
    now.log.step_down(now.at);
}

}  // namespace

void node::take(turn& now, const input& item) {
    std::visit(cases{
                   [&](const tick&) {},
                   [&](const process_exited& exit) { packages_.process_ended(now, exit); },
                   [&](const package_cleared& answer) { packages_.cleared(now, answer); },
                   [&](const plugin_event& event) { on_events(now, std::span(&event, 1)); },
                   [&](const plugin_events& events) { on_events(now, events.list); },
                   [&](const strays_seen& seen) { packages_.relied_on().seen(seen); },
                   [&](const subnets_seen& seen) {
                       // The way to a fencing device may lead through a subnet. With one link its loss is a tie, and
                       // the device is needed.
                       if (packages_.relied_on().seen(seen, now.at) && links_.count() > 1) fencing_.ask_devices_again();
                   },
                   [&](const guard_hello& hello) {
                       lease_.guard_says(now, hello);
                       packages_.guard_says(now, hello);
                   },
                   [&](const watchdog_armed& armed) {
                       self_.watchdog = armed.timeout;
                       alarms_.tell_of_watchdog(now, armed);
                   },
                   [&](const stood_still& paused) {
                       out_.say("warning",
                                "this machine stood still for about " +
                                    std::to_string(paused.pause.count() / 1'000'000) +
                                    " s, or its hardware clock was set: what it was told before counts no more");
                       note_pause(now, packages_.runners(), paused.pause);
                       peers_.measure_clocks_anew();
                       if (!mutated(mutation::sleep_unnoticed))
                           lease_.dates().stood_still(now.at, paused.pause, now.times.member_timeout);
                   },
                   [&](const store_silent&) { step_down_for_disk(now); },
                   [&](const leave& asked) {
                       if (!std::exchange(self_.leaves, true))
                           leaving_.emplace(now.at, asked.patience, active_packages().empty());
                       if (asked.with_machine && leaving_) leaving_->machine_stops_too();
                   },
                   [&](const ask_programs& asked) {
                       if (is_of_a_check(asked.paths)) fencing_.ask_devices_again();
                       transport_.transmit(now, asked.to, program_question{self_.name, asked.id, asked.paths});
                   },
                   [&](const tell_programs& told) {
                       transport_.transmit(now, told.to, program_answer{self_.name, told.id, told.seen});
                   },
                   [&](const ask_validation& asked) {
                       transport_.transmit(
                           now, asked.to,
                           validation_question{self_.name, asked.id, asked.package, asked.path, asked.environment});
                   },
                   [&](const tell_validation& told) {
                       transport_.transmit(now, told.to, validation_answer{self_.name, told.id, told.seen});
                   },
                   [&](const report_message& message) { transport_.transmit(now, message.to, message); },
                   [&, this](const auto& other) { this->on(now, other); },
               },
               item);
}

// ---- from other nodes ----------------------------------------------------------------------------

void node::on(turn& now, const datagram& item) {
    auto message = transport_.receive(now, peers_, item);
    if (!message) return;
    const auto& around = message->item.message;
    if (message->from_member) replica_.note_lineage(now, around.lineage);
    on_message(now, message->item);
    if (std::holds_alternative<beat>(around.body) && message->link != relay_link)
        transport_.pass_on(now, around.from, item.data);
}

void node::on_message(turn& now, const opened& item) {
    const auto& around = item.message;
    std::visit(cases{
                   [&](const beat& heard) { on_beat(now, around.from, heard, item.sent); },
                   [&](const consensus::message& said) {
                       bool same_history = replica_.foreign_lineage() == 0 && around.lineage == now.state.lineage();
                       if (same_history && shows_fork(now.state, now.raft, around.from, said))
                           replica_.note_lineage(now, lineage_of_a_fork);
                       if (packages_.any(journal_.record()) && comes_before_first_lease(now, around.from, said)) return;
                       if (!asks_in_vain(now, around.from, said)) now.log.receive(around.from, said, now.at);
                   },
                   [&](const submit& asked) {
                       auto* own = as_leader();
                       if (own == nullptr || asked.commands.empty()) return;
                       auto origin = asked.commands.front().origin;
                       auto sent = asked.sent.us != 0 ? asked.sent : clock_.wall_clock_of(origin);
                       if (origin != self_.id) clock_.note_wall_clock(origin, duration{sent.us - now.wall.us});
                       own->accept(now, asked.commands, sent);
                   },
                   [&](const log_stall& told) { stalls_.heard(now, around.from, told); },
                   [&](const form_hello& hello) {
                       auto written = leader_ ? leader_->accepted_of(now.state.find_node(hello.name)).first : boot_id{};
                       formation_.on_hello(now, hello, around.boot, written);
                   },
                   [&](const founding_question& asked) { formation_.on_founding_question(now, asked); },
                   [&](const founding_promise& word) { formation_.on_founding_promise(now, word); },
                   [&](const form_log& first) { formation_.on_form_log(now, first); },
                   [&](const join_offer& offer) { formation_.on_offer(now, offer, packages_.has_unknown_processes()); },
                   [&](const auto&) {
                       if (questions_.receive(now, around.body)) fencing_.ask_devices_again();
                   },
               },
               around.body);
}

void node::on_beat(turn& now, node_id from, const beat& item, time_point sent) {
    if (!peers_.beat_heard(from, item, sent, now.at)) return;
    auto echo = peers_.echoed(from, self_.id, self_.boot);
    bool parted = peers_.find(from)->parted != time_point::min();
    now.log.beat_heard(from, {item.term, item.leader, item.commit, echo, store_of(now, from), parted}, now.at);
    if (echo == time_point::min() || echo > now.at) return;
    // R6: our lease is dated by when we sent the beat that the leader of our term acknowledges.
    if (item.leader && item.acknowledges && item.term == now.raft.current_term())
        lease_.dates().acknowledged(item.term, mutated(mutation::date_by_arrival) ? now.at : echo, item.lease,
                                    item.newest_package_entry);
}

void node::found(const first_entries& first) {
    auto command = decode<cluster::command>(std::get<consensus::payload>(first.entries[1].body).data);
    const auto& founding = std::get<cluster::found_cluster>(command->body).first;
    for (const auto& [name, id] : founding.ids)
        if (name == self_.name) self_.id = id;
    clock_.times = timings_of(cluster::parse_canonical(founding.text)->cluster);
    begin_log({});
    replica_.raft().adopt(first.entries, clock_.at.now);
    if (!first.is_own) return;
    replica_.raft().stand_at_once(clock_.at.now);
    self_.founded_at = clock_.at.now;
}

// ---- from this machine ---------------------------------------------------------------------------

void node::on(turn& now, const stored& item) {
    auto due = journal_.stored(item.count, now.log, now.at);
    check_lease(now);  // a larger voter set that is on disk now gives the lease its end
    // The new counter of lives is durable. From the next datagram on, this is that node.
    auto join = [&](const take_membership& given) {
        self_.joined = journal_.record().joined;
        self_.id = self_.joined->self;
        self_.boot = given.boot;
        begin_log({});
        now.log.join();
        out_.say("info", "taken into the cluster as a learner, boot " + std::to_string(given.boot.machine) + "." +
                             std::to_string(given.boot.incarnation));
    };
    for (const auto& each : due)
        std::visit(cases{join, [&](const auto& other) { packages_.stored(now, other); }}, each);
}

void node::on(turn& now, const plugin_answer& item) {
    switch (out_.take_asker(item.request).value_or(asker::count_)) {
        case asker::package:
            return packages_.plugin_answered(now, item);
        case asker::address_probe:
            return packages_.probe_answered(now, item);
        case asker::fencer:
            return fencing_.fencer_answered(now, item);
        case asker::device_probe:
            return fencing_.device_answered(now, item);
        case asker::tie:
            return fencing_.tied().answered(now, item) ? lease_.give_way(now) : void();
        case asker::arbitrators:
            return arbitrators_.answered(now, item);
        case asker::certifier:
            return certifier_.answered(now, item);
        case asker::notices:
            return notices_.answered(now, item);
        case asker::count_:  // a call of a former daemon
            return;
    }
}

void node::on_events(turn& now, std::span<const plugin_event> events) {
    for (const auto& event : events) {
        alarms_.note_reset(event);
        if (!packages_.takes_event(now, event)) requests_.post(event, now.at);
    }
    requests_.write_events(now);
}

void node::on(turn& now, const admin_call& item) {
    if (const auto* asked = std::get_if<form_cluster>(&item.body)) return formation_.form(now, item, *asked);
    if (!now.state.formed())
        return out_.add(admin_done{item.id, admin_result::refused,
                                   "this node is in no cluster yet: hactl status says what it waits for"});
    if (const auto* asked = std::get_if<certify_down>(&item.body)) return certifier_.certify(now, item, *asked);
    if (const auto* asked = std::get_if<script_call>(&item.body)) return packages_.script_asks(now, item, *asked);
    requests_.take(now, item, waiting_for(now.at));
}

void node::on(turn& now, const links_seen& item) {
    bool was_cut_off = links_.cut_off();
    // The way to a fencing device may lead over the same cable.
    if (links_.seen(now, item)) fencing_.ask_devices_again();
    if (!was_cut_off || links_.cut_off()) return;
    // The silence until now was our own. The others are judged by what they send from now on. An election must not wait
    // for that: all nodes may have been cut off, and their leases are running out.
    clock_.judge_after = std::max(clock_.judge_after, now.at + now.times.member_timeout);
    fencing_.tied().links_are_back(now.at);
}

}  // namespace mainstay::node
