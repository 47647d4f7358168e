#include "node/requests.hpp"

#include <algorithm>

#include "cluster/change_refusals.hpp"
#include "cluster/configuration.hpp"
#include "cluster/newer_keywords.hpp"
#include "cluster/plan_id.hpp"
#include "cluster/unfit_node.hpp"
#include "node/admission.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/audience.hpp"
#include "node/peers/hearing.hpp"
#include "node/peers/own_links.hpp"
#include "node/peers/stall_watch.hpp"
#include "node/peers/transport.hpp"
#include "policy/next_nodes.hpp"
#include "policy/start_in_doubt.hpp"

namespace mainstay::node {

namespace {

// Monitors set the value of their own node again and again. A value that somebody else has just changed is set
// again by the monitor's next word.
bool says_nothing_new(turn& now, const admin_call& item, const submissions& waiting) {
    const auto& body = std::get<cluster::command_body>(item.body);
    const auto* asked = std::get_if<cluster::resource_set>(&body);
    if (asked == nullptr || asked->node != now.self.name || !now.raft.leader() || !now.settled()) return false;
    if (waiting.sets_resource(asked->resource)) return false;
    if (asked->value == "unknown" || now.state.resource_text(asked->resource, now.self.id) != asked->value)
        return false;
    now.out.add(admin_done{
        item.id, admin_result::done,
        "generic resource " + asked->resource + " on " + now.self.name + " is " + asked->value + " already"});
    return true;
}

// A node that has just started joins in a moment. It reports a subnet a moment after that, or after a package has named
// the subnet. Until then the log would refuse a start there.
bool awaits_nodes(const view& now, const admin_call& item) {
    const auto& body = std::get<cluster::command_body>(item.body);
    const auto* start = std::get_if<cluster::package_start_asked>(&body);
    const auto* move = std::get_if<cluster::package_move>(&body);
    if (start == nullptr && move == nullptr) return false;
    const auto* package = now.state.find_package(start != nullptr ? start->package : move->package);
    if (package == nullptr) return false;
    auto nodes = now.state.node_list(*package);
    return std::any_of(nodes.begin(), nodes.end(), [&](node_id id) {
        bool there = id == now.self.id || !now.is_silent(id);
        return there && (is_joining(now, id) || now.state.subnets_untold(*package, id));
    });
}

// A move that names no node avoids a node whose link has an alarm. A node that has just joined has none yet.
bool awaits_links(const view& now, const admin_call& item) {
    const auto* move = std::get_if<cluster::package_move>(&std::get<cluster::command_body>(item.body));
    return move != nullptr && move->node.empty() && !now.links.untried(now).empty();
}

// A move asks its nodes for a new look, and is refused at once if that finds something. So a lack that is still in the
// log may have been repaired: the node reports that within seconds.
bool awaits_end_of_lack(const view& now, const admin_call& item) {
    const auto* move = std::get_if<cluster::package_move>(&std::get<cluster::command_body>(item.body));
    const auto node = move == nullptr || now.state.alarms.empty() ? node_id{} : policy::new_node_of(now.state, *move);
    return node && !cluster::reported_lack(now.state, move->package, node).empty();
}

// The daemon of a detached node may end at any time. The status names nodes that hear each other only through it, but
// not in the first seconds of a daemon. So a detach needs to see another way between them. Returns why not; or empty.
std::string against_ending_relay(const view& now, const admin_call& item) {
    const auto asked = cluster::asked_of(std::get<cluster::command_body>(item.body));
    const auto* detach = std::get_if<cluster::node_detach>(&asked);
    const auto id = detach == nullptr ? node_id{} : now.state.find_node(detach->node);
    return id ? against_ending_daemon(now, id) : "";
}

// A voter that has just failed still counts as there. The fence of one more could end the quorum. So a majority of
// the voters, or all that are there, have to be heard after `since`. Else this returns one that was not.
node_id unheard_before_fence(const view& now, const admin_call& item, time_point since) {
    const auto asked = cluster::asked_of(std::get<cluster::command_body>(item.body));
    const auto* fence = std::get_if<cluster::fence_node>(&asked);
    if (fence == nullptr) return {};
    const auto target = now.state.find_node(fence->node);
    if (!now.raft.is_voter(target) || (target != now.self.id && now.is_silent(target))) return {};
    const auto& voters = now.raft.active().back().set.voters;
    const auto staying = std::count_if(voters.begin(), voters.end(), [&](const auto& voter) {
        const auto* known = now.heard.find(voter.node);
        return voter.node != target && (voter.node == now.self.id || (known != nullptr && known->heard > since));
    });
    if (2 * staying > std::ssize(voters)) return {};
    node_id unheard;
    for (const auto& [id, other] : now.state.nodes) {
        const auto* known = now.heard.find(id);
        if (known == nullptr || id == target || id == now.self.id) continue;
        // It may have lost its vote since.
        const bool counts = now.raft.is_voter(id) || (other.status != cluster::node_status::up && !other.halted);
        if (!counts || known->heard > since || known->heard <= since - 2 * now.times.member_timeout) continue;
        if (!now.is_silent(id)) return id;  // its next beat may complete the majority
        unheard = id;
    }
    return unheard;
}

// A message in pieces gets through a slow or lossy link only if each copy has the same bytes. So it carries no time.
mainstay::node::submit message_to(const view& now, node_id to, const submissions& waiting) {
    auto commands = waiting.oldest();
    bool slow = is_narrow(now, to) || waiting.weight() > 0 || encode(commands).size() > sent_at_once_max;
    return {std::move(commands), slow ? wall_time{} : now.wall};
}

}  // namespace

void requests::submit_for(const view& now, const admin_call& call, cluster::command_body body, time_point until) {
    auto serial = submit(now, body, call.actor);
    operations_.add(call.id, serial, std::move(body), until);
}

std::vector<cluster::command> requests::take_after(std::uint64_t serial) {
    submit_again_ = waits_since_ = never;
    return submissions_.oldest(serial);
}

bool requests::are_overdue(const view& now) const {
    if (now.raft.leads() || submissions_.empty() || waits_since_ == never || submitted_to_ != now.raft.leader())
        return false;
    return now.at - waits_since_ > stall_limit(now, submitted_to_, submissions_.weight()) && is_led(now) &&
           now.settled();
}

void requests::close_up_to(std::uint64_t serial) {
    waits_since_ = never;
    std::erase_if(open_, [serial](const auto& open) { return open.second <= serial; });
}

void requests::applied(turn& now, const applied_entry& done) {
    constexpr duration way_to_log{1'000'000};
    if (done.outcome.begins_a_trial) trial_told_by_ = now.at + policy::service_trial + way_to_log;
    if (done.record) operations_.applied(now.state, *done.record, now.out);
    const auto& command = done.command;
    if (!command || command->origin != now.self.id || command->origin_boot < now.self.boot) return;
    if (now.settled() && (command->origin_boot != now.self.boot || !submissions_.has_given(command->serial)))
        now.out.say("error",
                    "the log has an entry in the name of this node, which it has not sent. Its own reports may "
                    "be lost. A clone of it runs, or somebody else has the key: see security.md");
    if (command->origin_boot != now.self.boot) return;
    if (submissions_.counted(command->serial)) submit_again_ = now.at;
    close_up_to(command->serial);
    auto told = done.outcome;
    if (told.planned_at) told.refusal += changes_since(now.replicated.history(), told.planned_at);
    operations_.counted(command->serial, now.state, told, now.out);
}

// The snapshot may count what this life has submitted.
void requests::snapshot_loaded(turn& now) {
    auto mark = now.state.submissions.find(now.self.id);
    if (!now.self.id || mark == now.state.submissions.end() || mark->second.boot != now.self.boot) return;
    submissions_.counted(mark->second.serial);
    operations_.overtaken(mark->second.serial, now.out);
    close_up_to(mark->second.serial);
}

// Somebody may have kept a copy of a command that timed out. Once a newer entry of ours is in the log, it can't count.
void requests::expire(turn& now) {
    operations_.confirm(now.at, std::max(duration{10'000'000}, now.times.member_timeout), now.out, [&now](node_id id) {
        const auto* known = now.heard.find(id);
        // In a large cluster this node may get no beats from the owner, and so can't know.
        return !beat_to_each_other(now, now.self.id, id) ? now.state.applied
               : known != nullptr                        ? known->last.commit
                                                         : log_index{};
    });
    for (auto serial : operations_.expire(now.at, static_cast<bool>(now.raft.leader()), now.out)) {
        if (!submissions_.withdraw(serial) || !now.state.formed()) continue;
        submissions_.withdraw(given_up_);
        given_up_ = submit(now, cluster::cluster_event{now.self.id, "", "command_given_up", "info", {}}, now.self.name);
    }
}

time_point requests::deadline() const {
    auto due = std::min({operations_.deadline(), posted_.deadline(), submissions_.empty() ? never : submit_again_});
    for (const auto& item : held_) due = std::min(due, item.until);
    return due;
}

std::uint64_t requests::submit(const view& now, cluster::command_body body, std::string actor) {
    cluster::command item;
    item.when = now.wall;
    item.actor = std::move(actor);
    item.origin = now.self.id;
    item.origin_boot = now.self.boot;
    item.body = std::move(body);
    cut_to_size(item.body);
    // A command waits while a large one before it is on its way.
    if (submissions_.weight() == 0) submit_again_ = now.at;
    return submissions_.add(std::move(item));
}

void requests::send(turn& now) {
    if (submissions_.empty() || !now.state.formed()) return;
    auto leader = now.raft.leader();
    // Others may still hear this node. Its word that its packages have ended lets them start those.
    if (!leader && now.lease.has_lapsed() && now.settled()) {
        constexpr duration again{1'000'000};
        submitted_to_ = leader;
        if (now.at < submit_again_) return;
        submit_again_ = now.at + again;
        for (const auto& [id, item] : now.state.nodes)
            if (id != now.self.id) now.wire.transmit(now, id, message_to(now, id, submissions_));
        return;
    }
    if (!leader) {
        submit_again_ = never;
        submitted_to_ = leader;
        return;
    }
    if (leader != submitted_to_ || waits_since_ == never || !is_led(now)) waits_since_ = now.at;
    if (leader == submitted_to_ && now.at < submit_again_) return;
    submitted_to_ = leader;
    // On a serial line quick repetitions would fill the queue, and our answers to the leader would be dropped.
    auto least = is_narrow(now, leader) ? duration{1'000'000} : duration{50'000};
    // At a megabyte per second the message has arrived by then. An earlier copy would only delay the rest.
    submit_again_ = now.at + std::max(now.times.heartbeat_interval, least) +
                    duration{static_cast<std::int64_t>(submissions_.weight())};
    now.wire.transmit(now, leader, message_to(now, leader, submissions_));
}

void requests::write_events(turn& now) {
    // Many sources while nobody leads must not fill the memory.
    constexpr std::size_t waiting_max = 1000;
    for (auto& item : posted_.take(now.at)) {
        if (!now.state.formed() || submissions_.size() >= waiting_max) {
            now.out.drop();
            continue;
        }
        now.submit(cluster::cluster_event{now.self.id, std::move(item.instance), std::move(item.event),
                                          std::move(item.severity), std::move(item.details)});
    }
}

// A move just after a change would take a part along whose trial nobody has heard of yet.
bool requests::is_too_early(const view& now, const admin_call& item) const {
    return awaits_nodes(now, item) || awaits_links(now, item) || awaits_end_of_lack(now, item) ||
           !against_ending_relay(now, item).empty() ||
           (now.at < trial_told_by_ && std::holds_alternative<cluster::package_move>(
                                           cluster::asked_of(std::get<cluster::command_body>(item.body))));
}

void requests::take(turn& now, const admin_call& item, const std::string& waits_for) {
    constexpr duration report_time{5'000'000};
    if (says_nothing_new(now, item, submissions_)) return;
    if (unheard_before_fence(now, item, now.at)) {
        held_.push_back({item, "", now.at, now.at + now.times.member_timeout});
        return;
    }
    if (!against_ending_relay(now, item).empty()) {
        now.out.add(admin_progress{item.id, "waits until the other nodes are seen to hear each other"});
        // By then a node that has died is silent, and one that has started is heard.
        const auto to_meet = std::max(2 * now.times.member_timeout, report_time);
        return held_.push_back({item, "", now.at, now.at + std::min(to_meet, item.patience * 3 / 4)});
    }
    if (!is_too_early(now, item)) return hand_in(now, item, waits_for);
    if (awaits_links(now, item)) {
        now.out.add(admin_progress{item.id, "waits for a node that has not answered over each heartbeat link yet"});
        return held_.push_back({item, "", now.at, now.at + item.patience / 2});
    }
    if (awaits_end_of_lack(now, item)) {
        now.out.add(admin_progress{item.id, "the new node has an alarm about this package; waits for its next look"});
        return held_.push_back({item, "", now.at, now.at + std::min(report_time * 6 / 5, item.patience / 2)});
    }
    const bool awaits_trial = !awaits_nodes(now, item);
    if (awaits_trial) now.out.add(admin_progress{item.id, "waits a few seconds for the outcome of the last change"});
    const auto until = std::max(now.at + report_time, trial_told_by_);
    held_.push_back({item, "", now.at, std::min(awaits_trial ? trial_told_by_ : until, now.at + item.patience / 2)});
}

void requests::hand_in(turn& now, const admin_call& item, const std::string& waits_for) {
    auto body = std::get<cluster::command_body>(item.body);
    auto wrong = against_size(body);
    auto asked = cluster::asked_of(body);
    if (wrong.empty()) wrong = cluster::against_newer_command(now.state, asked);
    if (wrong.empty()) wrong = policy::against_sending(now.state, asked);
    if (wrong.empty()) wrong = against_ending_relay(now, item);
    if (const auto* change = std::get_if<cluster::configure>(&asked);
        change != nullptr && wrong.empty() && held_for_leaving(now, item, *change))
        return;
    if (!wrong.empty()) {
        now.out.add(admin_done{item.id, admin_result::refused, std::move(wrong)});
        return;
    }
    if (auto slow = slow_over_serial(now, encode(body).size()); !slow.empty())
        now.out.add(admin_progress{item.id, std::move(slow)});
    auto patience = item.patience;
    if (!is_led(now)) {
        // A fence waits only for an election. Later the quorum may come back by the very node that it would switch off.
        if (std::holds_alternative<cluster::fence_node>(asked)) patience = std::min(patience, now.times.member_timeout);
        auto seconds = std::chrono::ceil<std::chrono::seconds>(patience).count();
        now.out.add(admin_progress{item.id, "nobody decides now. The request is kept for " + std::to_string(seconds) +
                                                " s, also if you break off. This node waits for: " + waits_for});
    }
    auto serial = submit(now, body, item.actor);
    operations_.add(item.id, serial, std::move(asked), now.at + patience, now.self.id);
}

// A change that removes a node whose service is just ending waits until that node has left.
bool requests::held_for_leaving(const view& now, const admin_call& item, const cluster::configure& change) {
    // The parsing takes long, and mostly no node is leaving at all.
    if (item.patience.count() == 0 || cluster::leaving_just_now(now.state, {}).empty()) return false;
    auto parsed = cluster::parse_canonical(change.text);
    auto leaving = parsed ? cluster::leaving_just_now(now.state, parsed->cluster) : std::string();
    if (leaving.empty()) return false;
    held_.push_back({item, leaving, now.at, now.at + item.patience});
    return true;
}

void requests::release_held(turn& now, const std::function<std::string()>& waits_for) {
    for (auto& item : std::exchange(held_, {})) {
        bool waits =
            item.leaving.empty() ? is_too_early(now, item.call) : cluster::leaves_just_now(now.state, item.leaving);
        const auto unheard = item.leaving.empty() ? unheard_before_fence(now, item.call, item.since) : node_id{};
        if ((waits || (unheard && !now.is_silent(unheard))) && now.at < item.until) {
            held_.push_back(std::move(item));
            continue;
        }
        if (unheard) {
            now.out.add(admin_done{item.call.id, admin_result::refused,
                                   "nobody was fenced, because node " + now.state.node_name(unheard) +
                                       " has just fallen silent. See hactl status, then try again"});
            continue;
        }
        item.call.patience = std::max(item.call.patience - (now.at - item.since), duration{0});
        hand_in(now, item.call, waits_for());
    }
}

}  // namespace mainstay::node
