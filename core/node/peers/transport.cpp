#include "node/peers/transport.hpp"

#include <algorithm>

#include "base/controls.hpp"
#include "base/limits.hpp"
#include "base/mutation.hpp"
#include "node/packages/lease.hpp"
#include "node/peers/audience.hpp"
#include "node/replica.hpp"
#include "node/requests.hpp"

namespace mainstay::node {

namespace {

// A serial line needs pieces that don't hold up beats.
// The serial ones fit the plugin's default frames (a quarter second of line, at least 192 bytes).
constexpr std::size_t piece_serial = 160;
constexpr std::size_t piece_slow_serial = 76;
constexpr duration frame_of_slow{150'000};

// The size of the pieces of a message of `size` bytes. Every link carries them, but a serial link only as much as it
// can send in time. A larger message goes by the other links alone, and in larger pieces.
std::size_t piece_size(const cluster_config& cluster, std::size_t size) {
    constexpr duration in_time{2'000'000};
    auto piece = piece_network;
    for (const auto& link : cluster.heartbeats) {
        if (link.plugin != "heartbeat-serial") continue;
        auto frame = timing_of(cluster, link).frame;
        auto carried =
            serial_beat_bytes(cluster.nodes.size()) * in_time.count() / std::max<std::int64_t>(frame.count(), 1);
        if (size > static_cast<std::size_t>(carried)) continue;
        piece = std::min(piece, frame > frame_of_slow ? piece_slow_serial : piece_serial);
    }
    return piece;
}

// Nearly all datagrams are small beats. Each should need only one allocation.
bytes datagram_of(const envelope& item) {
    constexpr std::size_t usual = 200;
    bytes out;
    out.reserve(usual);
    codec::writer(out).put(item);
    return out;
}

// True for a message by which a leader brings a log up to date, or a piece of one. A node that we do not know either
// may pass it on. So every relay is let in, and the datagram inside is judged by itself.
bool brings_log(const wire_body& body) {
    if (std::holds_alternative<fragment>(body) || std::holds_alternative<pieces_question>(body) ||
        std::holds_alternative<relay>(body))
        return true;
    const auto* said = std::get_if<consensus::message>(&body);
    return said != nullptr && (std::holds_alternative<consensus::append_request>(*said) ||
                               std::holds_alternative<consensus::snapshot_request>(*said) ||
                               std::holds_alternative<consensus::store_went_back>(*said));
}

// The receiver of these takes their sender for a leader that is still there.
bool delays_election(const wire_body& body) {
    return std::holds_alternative<beat>(body) || (std::holds_alternative<consensus::message>(body) && brings_log(body));
}

bool is_other_node(const cluster::state& state, const std::string& name, node_id sender) {
    auto named = state.find_node(name);
    return named && named != sender && state.nodes.contains(sender);
}

// These need no cluster: they make one, or take a node in.
bool is_about_founding(const wire_body& body) {
    return std::holds_alternative<form_hello>(body) || std::holds_alternative<founding_question>(body) ||
           std::holds_alternative<founding_promise>(body) || std::holds_alternative<join_offer>(body) ||
           std::holds_alternative<form_log>(body);
}

// A first configuration is checked with these, before there is a cluster.
bool is_question_or_answer(const wire_body& body) {
    return std::holds_alternative<program_question>(body) || std::holds_alternative<program_answer>(body) ||
           std::holds_alternative<validation_question>(body) || std::holds_alternative<validation_answer>(body) ||
           std::holds_alternative<report_message>(body);
}

// These names go into the history and the log, so they have to be the sender's own. An actor is NODE or USER@NODE.
bool speaks_for_another(const cluster::state& state, const envelope& message) {
    constexpr std::size_t actor_bytes_max = 512;
    auto is_foreign = [&](const std::string& name) {
        return state.nodes.contains(message.from) && name != state.node_name(message.from);
    };
    if (const auto* asked = std::get_if<validation_question>(&message.body)) return is_foreign(asked->asker);
    if (const auto* read = std::get_if<report_message>(&message.body)) return !read->answer && is_foreign(read->from);
    const auto* sent = std::get_if<submit>(&message.body);
    return sent != nullptr && std::any_of(sent->commands.begin(), sent->commands.end(), [&](const auto& item) {
               const auto node = item.actor.substr(item.actor.rfind('@') + 1);  // actor_with_device() adds words
               return item.actor.size() > actor_bytes_max || item.actor != without_controls(item.actor) ||
                      is_foreign(node.substr(0, node.find_first_of(" ,")));
           });
}

std::string name_of_node(const view& now, node_id other) {
    if (now.state.formed() || !now.self.joined) return now.state.node_name(other);
    for (const auto& [id, name] : now.self.joined->names)
        if (id == other) return name;
    return {};
}

// The node was added after the newest entry of this log; its id shows that, because ids only grow (R1). If it leads, a
// node that was away for long must still listen to it, or would never learn who it is.
bool came_later(const view& now, node_id other) {
    if (now.state.formed()) return !now.state.nodes.contains(other) && other >= now.state.next_node;
    return now.self.joined && name_of_node(now, other).empty();
}

envelope wrap(const view& now, wire_body body) {
    return {now.cluster_name(), now.self.id, now.self.boot, now.state.lineage(), std::move(body)};
}

// The name to send to: the node itself, or one that hears both when it can't hear us or we it.
node_id next_hop(const view& now, node_id to) {
    auto limit = now.times.member_timeout / 2;
    bool reaches = now.heard.direct(to, now.at, limit) && now.heard.direct_to(to, now.self.id, limit);
    const auto* known = now.heard.find(to);
    bool never_heard = known == nullptr || known->echo == time_point::min();
    if (reaches || (never_heard && beat_to_each_other(now, now.self.id, to))) return to;
    for (const auto& [other, heard] : now.heard.all())
        if (other != to && now.heard.direct(other, now.at, limit) && now.heard.direct_to(other, to, limit))
            return other;
    return to;
}

bool is_serial(const view& now, const std::string& name) {
    const auto& links = now.state.config.cluster.heartbeats;
    return std::any_of(links.begin(), links.end(),
                       [&name](const auto& link) { return link.name == name && link.plugin == "heartbeat-serial"; });
}

// What was under way for longer than T is no sign of life. It would keep a dead node or a deposed leader "heard".
// Only beats say when they were sent; any other datagram is as old as the sender's newest beat.
bool came_late(const view& now, peers& heard, const opened& item, const std::string& link, time_point arrived) {
    const auto& message = item.message;
    auto* clock = heard.clock_of(message.from, message.boot);
    if (clock == nullptr || mutated(mutation::late_datagrams_count)) return false;
    auto limit = now.times.member_timeout;
    const auto* told = std::get_if<beat>(&message.body);
    auto sent = told != nullptr ? clock->date(item.sent, told->echo_for(now.self.id, now.self.boot), arrived, limit)
                                : clock->newest();
    if (sent == time_point::min() || sent >= arrived - limit) return false;
    // After a pause of this node everything is late, and a serial line is slow by nature.
    if (now.at < now.clock.judge_after || is_serial(now, link)) return false;
    return told != nullptr || (beat_to_each_other(now, now.self.id, message.from) && now.at >= now.clock.paced_since);
}

// The time that one beat takes on the slowest serial line.
duration frame_of_serial(const view& now) {
    duration frame{0};
    for (const auto& link : now.state.config.cluster.heartbeats)
        if (link.plugin == "heartbeat-serial") frame = std::max(frame, timing_of(now.state.config.cluster, link).frame);
    return frame;
}

void note_cluster_of(const view& now, peers& heard, const std::string& name, const envelope& said) {
    if (said.cluster == now.state.cluster || std::holds_alternative<form_hello>(said.body))
        return heard.note_not_elsewhere(name);
    if (const auto* pulse = std::get_if<beat>(&said.body); pulse != nullptr && said.cluster)
        heard.note_elsewhere(name, now.at, pulse->newest_package_entry.value > 0);
}

// This node's life is not in the log, or not as it is now.
bool life_to_tell(const view& now) {
    if (!now.settled()) return true;
    return now.state.nodes.at(now.self.id).watchdog != now.self.watchdog;
}

// A reset takes a moment. If the node joined meanwhile, it would get a vote and packages, and take both down with it.
// With a package that has failed to halt, the guard's first word decides whether the node resets itself.
bool ends_before_it_joins(const turn& now) {
    if (now.settled()) return false;
    if (now.out.resets_node() || now.lease.guard_known()) return now.out.resets_node();
    return std::any_of(now.state.packages.begin(), now.state.packages.end(), [&](const auto& item) {
        return item.second.owner == now.self.id && item.second.phase == cluster::package_phase::halt_failed;
    });
}

// Beats wait in the same queues as the pieces of a round, and must not be late.
duration pace_of_rounds(const view& now) {
    return std::clamp(now.times.member_timeout / 8, duration{20'000}, duration{250'000});
}

// Of the messages that are repeated until they have their effect.
std::optional<topic> topic_of(const wire_body& body) {
    if (const auto* sent = std::get_if<submit>(&body); sent != nullptr && !sent->commands.empty())
        return topic{topic::kind::commands, sent->commands.front().serial};
    const auto* said = std::get_if<consensus::message>(&body);
    if (const auto* append = std::get_if<consensus::append_request>(said))
        return topic{topic::kind::entries, append->previous_index.value};
    if (const auto* piece = std::get_if<consensus::snapshot_request>(said))
        return topic{topic::kind::snapshot, piece->about.index.value, piece->offset};
    return std::nullopt;
}

// Boots are counted in the store. So a machine that boots with an old copy of its store may take the number of a life
// that is over. It would pass for that life, which never ended then. Only its kernel tells them apart.
bool repeats_a_life(const view& now, peers& heard, const envelope& message) {
    const auto* told = std::get_if<beat>(&message.body);
    const auto logged = told != nullptr && told->life ? now.state.nodes.find(message.from) : now.state.nodes.end();
    if (logged != now.state.nodes.end() && logged->second.boot.machine == message.boot.machine)
        heard.note_kernel(message.from, message.boot, are_two_kernels(logged->second.kernel, told->life->kernel));
    return heard.repeats_a_life(message.from, message.boot, now.at);
}

// Sends one datagram, by another node if its receiver is out of reach.
void send_by(turn& now, node_id hop, const std::string& to, bytes data) {
    auto target = now.state.find_node(to);
    if (hop == target) return now.out.add(send{to, std::move(data)});
    now.out.add(send{now.state.node_name(hop), datagram_of(wrap(now, relay{target, std::move(data)}))});
}

}  // namespace

std::optional<received> transport::receive(turn& now, peers& heard, const datagram& item) {
    auto whole = open_datagram(item.data);
    if (!whole) return now.out.drop(), std::nullopt;
    const auto& around = whole->message;
    if (!now.cluster_name() && !std::holds_alternative<form_hello>(around.body)) callers_[item.peer] = now.at;
    if (now.state.formed()) note_cluster_of(now, heard, item.peer, around);
    if (around.cluster == now.cluster_name() && is_other_node(now.state, item.peer, around.from))
        return now.out.drop(), std::nullopt;
    return admit(now, heard, std::move(*whole), {item.link, std::min(item.arrived, now.at)});
}

std::optional<received> transport::admit(turn& now, peers& heard, opened item, const arrival& came) {
    const auto& message = item.message;
    auto ours = now.cluster_name();
    bool is_piece = std::holds_alternative<fragment>(message.body);
    if (is_about_founding(message.body) || (!ours && is_question_or_answer(message.body)))
        return received{std::move(item), came.link};
    if (is_piece && !ours) return put_together(now, heard, message, came);  // of the founding entries
    bool unknown = now.state.formed() && !now.state.nodes.contains(message.from);
    bool fed = unknown && came_later(now, message.from) && brings_log(message.body);
    bool stranger = !ours || message.cluster != ours || message.from == now.self.id || !message.from ||
                    (unknown && !fed) || speaks_for_another(now.state, message);
    if (stranger || repeats_a_life(now, heard, message)) return now.out.drop(), std::nullopt;
    if (std::holds_alternative<machine_lives>(message.body)) {
        if (heard.machine_lives(message.from, message.boot, now.at))
            now.out.say("warning",
                        "the daemon of " + name_of_node(now, message.from) + " stands still, but its machine lives");
        return std::nullopt;
    }
    // We take no beats of a node that we do not know, so they say nothing about the age of the log that it brings.
    bool late = !fed && came_late(now, heard, item, came.link, came.at);
    if (late && delays_election(message.body)) return now.out.drop(), std::nullopt;
    if (const auto* known = heard.find(message.from); known != nullptr && known->boot < message.boot)
        shipments_.forget_answers_of(message.from);
    if (!fed && !late && !heard.heard(message.from, message.boot, came.link, now.at, now.times.member_timeout))
        return now.out.drop(), std::nullopt;
    heard.told_lineage(message.from, message.lineage == now.state.lineage(), now.at);
    if (is_piece) return put_together(now, heard, message, came);
    if (const auto* asked = std::get_if<pieces_question>(&message.body))
        return transmit(now, message.from, fragments_.answer(message.from, message.boot, *asked)), std::nullopt;
    if (const auto* told = std::get_if<pieces_answer>(&message.body))
        return shipments_.answered(message.from, *told, now.at, pace_of_rounds(now)), std::nullopt;
    if (const auto* passed = std::get_if<relay>(&message.body)) return follow_relay(now, heard, *passed, came);
    return received{std::move(item), came.link, true};
}

std::optional<received> transport::put_together(turn& now, peers& heard, const envelope& around, const arrival& came) {
    auto whole = fragments_.add(around.from, around.boot, std::get<fragment>(around.body));
    if (!whole) return std::nullopt;
    auto inner = open_datagram(*whole);
    // A relay is put around each piece and never inside, or the nesting would have no end.
    bool nested = inner && (std::holds_alternative<fragment>(inner->message.body) ||
                            std::holds_alternative<relay>(inner->message.body));
    if (!inner || nested) return now.out.drop(), std::nullopt;
    return admit(now, heard, std::move(*inner), came);
}

std::optional<received> transport::follow_relay(turn& now, peers& heard, const relay& item, const arrival& came) {
    if (item.to != now.self.id) {
        if (came.link != relay_link && now.state.nodes.contains(item.to))
            now.out.add(send{now.state.node_name(item.to), datagram_of(wrap(now, item))});
        return std::nullopt;
    }
    auto inner = open_datagram(item.data);
    if (!inner || std::holds_alternative<relay>(inner->message.body)) return now.out.drop(), std::nullopt;
    return admit(now, heard, std::move(*inner), {relay_link, came.at});
}

bool is_narrow_within(const view& now, node_id to, duration limit) {
    const auto* known = now.heard.find(to);
    if (known == nullptr) return false;
    bool any = false;
    for (const auto& [link, heard] : known->links) {
        if (now.at - heard > limit) continue;
        if (!is_serial(now, link)) return false;
        any = true;
    }
    return any;
}

bool is_narrow(const view& now, node_id to) { return is_narrow_within(now, to, now.times.member_timeout); }

std::vector<node_id> narrow_peers(const view& now) {
    std::vector<node_id> found;
    const auto& links = now.state.config.cluster.heartbeats;
    bool any =
        std::any_of(links.begin(), links.end(), [](const auto& link) { return link.plugin == "heartbeat-serial"; });
    if (!any) return found;  // as in most clusters, and this is asked in every turn
    for (const auto& item : now.heard.all())
        if (is_narrow(now, item.first)) found.push_back(item.first);
    return found;
}

// No later entry counts until a large one has crossed the line, so a package that fails meanwhile stays down. The
// administrator who asks for such a change is warned.
std::string slow_over_serial(const view& now, std::size_t size) {
    constexpr duration patience{20'000'000};
    constexpr std::int64_t slower = 16;  // than the line alone: it carries the beats, and pieces get lost
    auto narrow = narrow_peers(now);
    if (narrow.empty() || now.state.halted) return {};
    auto takes = slower * frame_of_serial(now) * static_cast<std::int64_t>(size) /
                 serial_beat_bytes(now.state.config.cluster.nodes.size());
    if (takes <= patience) return {};
    return now.state.node_name(narrow.front()) + " is heard over a serial cable alone, which may need " +
           std::to_string(takes.count() / 1'000'000) + " s for this change: nothing else is decided meanwhile";
}

// A candidate that does not hear this node gets no vote, whatever is answered; and nobody waits for its turn.
bool asks_in_vain(const view& now, node_id from, const consensus::message& said) {
    const auto* known = now.heard.find(from);
    if (!std::holds_alternative<consensus::vote_request>(said) || known == nullptr) return false;
    auto echoed = now.heard.echoed(from, now.self.id, now.self.boot);
    bool told = echoed != time_point::min() && known->has_told(now.at, now.times.member_timeout / 2);
    // Over a serial cable, an echo may be older than T/2 although no beat is lost.
    const auto half = now.times.member_timeout / 2;
    return told && now.at - echoed > (is_narrow_within(now, from, half) ? 2 * half : half);
}

// A node that a majority hears gets its messages relayed, and is not fenced (D5). A relay is one hop. It carries only
// beats, and messages to a node that their sender can't reach.
void transport::pass_on(turn& now, node_id from, const bytes& data) {
    if (mutated(mutation::fence_what_majority_hears)) return;
    auto limit = now.times.member_timeout / 2;
    // In a large cluster the voters are relays enough.
    if (!now.heard.direct(from, now.at, limit) || (is_large(now) && !now.raft.is_voter(now.self.id))) return;
    for (const auto& [other, known] : now.heard.all()) {
        if (!is_worth_relaying(now, from, other)) continue;
        if (other == from || !now.heard.direct(other, now.at, limit) || now.heard.direct_to(other, from, limit))
            continue;
        // All beats would be more than a slow cable takes. They would wait in its queue until leases end.
        if (is_narrow_within(now, other, limit)) {
            constexpr int frames_between = 4;
            auto& last = passed_on_.try_emplace({from, other}, time_point::min()).first->second;
            if (last > now.at - frames_between * frame_of_serial(now)) continue;
            last = now.at;
        }
        now.out.add(send{now.state.node_name(other), datagram_of(wrap(now, relay{other, data}))});
    }
}

// Returns as many pieces as the line takes in a second, beside the beats.
std::vector<fragment> transport::next_pieces(const view& now, const std::string& to, const bytes& data) {
    constexpr duration turn{1'000'000};
    auto frame = frame_of_serial(now);
    auto size = frame > frame_of_slow ? piece_slow_serial : piece_serial;
    auto all = split(data, size - piece_header);
    auto& before = slow_sent_[to];
    if (now.at < before.free) return {};
    if (before.whole != all.front().whole) before = {all.front().whole, 0, before.free};
    auto each = 2 * frame * static_cast<std::int64_t>(size) / serial_beat_bytes(now.state.config.cluster.nodes.size());
    auto count = std::clamp<std::int64_t>(turn / std::max(each, duration{1}), 1, static_cast<std::int64_t>(all.size()));
    std::vector<fragment> out;
    for (std::int64_t i = 0; i < count; ++i) {
        out.push_back(all[before.next]);
        before.next = (before.next + 1) % static_cast<std::uint32_t>(all.size());
    }
    before.free = now.at + count * each;
    return out;
}

void transport::transmit(turn& now, const std::string& to, wire_body body) {
    if (ends_before_it_joins(now)) return;
    auto target = now.state.find_node(to);
    auto hop = target ? next_hop(now, target) : target;
    auto add = [&](bytes data) { send_by(now, hop, to, std::move(data)); };
    follow_leader(now);
    auto about = topic_of(body);
    if (about && shipments_.has(target, *about)) return;
    // A node that is in no cluster yet answers no question about pieces.
    bool can_answer = target && !is_about_founding(body) && (about || !now.is_silent(target));
    auto data = datagram_of(wrap(now, std::move(body)));
    if (data.size() > limits::message_bytes)
        return now.out.say("error", "not sent to " + to + ": a message of " + std::to_string(data.size()) + " bytes");
    bool narrow = hop && is_narrow(now, hop);
    if (data.size() > sent_at_once_max && can_answer && !narrow && !shipments_.is_older(target)) {
        if (!about) about = topic{topic::kind::other, name_of_whole(data, 0)};
        return shipments_.add(target, *about, std::move(data));
    }
    auto limit = narrow ? piece_serial : piece_size(now.state.config.cluster, data.size());
    // Some tunnels carry beats and drop larger datagrams. A message that got lost is sent again; every fourth one goes
    // in pieces that fit such a path as well.
    constexpr std::uint32_t thin_each = 4;
    if (data.size() > piece_thin && ++large_sent_[to] % thin_each == 0) limit = std::min(limit, piece_thin);
    if (data.size() <= limit) return add(std::move(data));
    if (narrow) {
        for (auto& piece : next_pieces(now, to, data)) add(datagram_of(wrap(now, std::move(piece))));
        return;
    }
    auto pieces = split(data, limit - piece_header);
    // A short queue drops the end of each copy. So each copy begins at another place.
    constexpr std::size_t stride = 37;
    if (data.size() > sent_at_once_max)
        std::rotate(pieces.begin(), pieces.begin() + large_sent_[to] * stride % pieces.size(), pieces.end());
    for (auto& piece : pieces) add(datagram_of(wrap(now, std::move(piece))));
}

void transport::follow_leader(const view& now) {
    std::pair present{now.raft.current_term(), now.raft.leader()};
    if (std::exchange(shipped_under_, present) != present) shipments_.give_up_the_log();
}

void transport::ship(turn& now) {
    follow_leader(now);
    for (node_id to : shipments_.receivers()) {
        // The message is repeated by its owner: then it goes the serial way, or finds the node again.
        bool gone = !now.state.nodes.contains(to) || (now.is_silent(to) && shipments_.waits_in_vain(to, now.at));
        if (gone || is_narrow(now, next_hop(now, to)) || ends_before_it_joins(now)) shipments_.give_up(to);
        for (auto& body :
             shipments_.take_due(to, now.at, pace_of_rounds(now), now.heard.echoed(to, now.self.id, now.self.boot)))
            send_by(now, next_hop(now, to), now.state.node_name(to), datagram_of(wrap(now, std::move(body))));
    }
}

void transport::transmit(turn& now, node_id to, wire_body body) {
    if (!came_later(now, to) || ends_before_it_joins(now)) return transmit(now, name_of_node(now, to), std::move(body));
    // We don't know the node's name. Send a relay to all: another node may know it, or the node itself may hear this.
    now.out.add(send{"", datagram_of(wrap(now, relay{to, datagram_of(wrap(now, std::move(body)))}))});
}

bool transport::publish(turn& now, bool has_untold_end) {
    if (ends_before_it_joins(now)) return false;
    publish_beat out;
    out.period = now.clock.pace();
    out.stale_after = now.times.member_timeout / 2;
    if (!now.cluster_name()) {
        constexpr duration lately{3'000'000};
        std::erase_if(callers_, [&](const auto& item) { return now.at - item.second > lately; });
        out.audience.emplace();
        for (const auto& [name, when] : callers_) out.audience->push_back(name);
        out.is_hello = true;
        out.data =
            datagram_of(envelope{{},
                                 {},
                                 now.self.boot,
                                 0,
                                 form_hello{now.self.name, now.self.store, now.self.kernel, now.self.feature_level}});
        now.out.add(std::move(out));
        return false;
    }
    choose_audience(now, out);
    beat item;
    if (life_to_tell(now))
        item.life = own_life{now.self.store, now.self.kernel, now.self.watchdog, now.self.feature_level};
    item.term = now.raft.stable_term();
    item.leader = now.raft.leads() && now.raft.stable_term() == now.raft.current_term();
    item.acknowledges = item.leader && now.raft.may_decide() && now.raft.quorate(now.at);
    item.commit = now.raft.told_commit();
    item.lease = now.times.lease;
    if (!item.leader && now.self.is_looking) item.lease = beat::still_looks;
    if (!item.leader && has_untold_end) item.lease = beat::untold_end;
    if (!item.leader && now.ask.are_overdue(now)) item.lease = beat::reports_wait;
    item.heard = now.heard.entries(now.at, now.times.member_timeout / 2);
    if (item.leader && !mutated(mutation::lease_names_no_entry))
        item.newest_package_entry = now.replicated.newest_package_entry();
    // A new leader's first acknowledgement lets the others start packages; so does a new term's beat
    // let it count contacts.
    out.urgent = item.leader != told_leader_ || item.acknowledges != told_acknowledges_;
    told_leader_ = item.leader;
    told_acknowledges_ = item.acknowledges;
    out.data = datagram_of(wrap(now, std::move(item)));
    now.out.add(std::move(out));
    return told_acknowledges_;
}

}  // namespace mainstay::node
