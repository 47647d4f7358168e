// Datagrams in and out: who is heard, beats and what they acknowledge, fragments.
#include <algorithm>

#include "base/limits.hpp"
#include "base/mutation.hpp"
#include "node/node.hpp"
#include "node/peers/fork.hpp"

namespace mainstay::node {

namespace {

// Below every common MTU with room for sealing; a serial line needs pieces that don't hold up beats.
// The serial ones fit the plugin's default frames (a quarter second of line, at least 192 bytes).
constexpr std::size_t piece_network = 1200;
constexpr std::size_t piece_thin = 400;
constexpr std::size_t piece_serial = 160;
constexpr std::size_t piece_slow_serial = 76;
constexpr duration frame_of_slow{150'000};

// Pieces of a message of `size` bytes. Every link carries them, a serial one only what it takes away in time: the rest
// goes by the others alone, and in larger pieces.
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

// Nearly all are small beats: one allocation for each.
bytes datagram_of(const envelope& item) {
    constexpr std::size_t usual = 200;
    bytes out;
    out.reserve(usual);
    codec::writer(out).put(item);
    return out;
}

// What a leader sends to bring a log up to date, or a piece of it. Another node may pass it on, and this node may not
// know that one either: so every relay is let in, and the datagram inside is judged by itself.
bool brings_log(const wire_body& body) {
    if (std::holds_alternative<fragment>(body) || std::holds_alternative<relay>(body)) return true;
    const auto* said = std::get_if<consensus::message>(&body);
    return said != nullptr && (std::holds_alternative<consensus::append_request>(*said) ||
                               std::holds_alternative<consensus::snapshot_request>(*said) ||
                               std::holds_alternative<consensus::store_went_back>(*said));
}

bool is_other_node(const cluster::state& state, const std::string& name, node_id sender) {
    auto named = state.find_node(name);
    return named && named != sender && state.nodes.contains(sender);
}

// These names go into the history, so they have to be the sender's own. An actor is NODE or USER@NODE.
bool speaks_for_another(const cluster::state& state, const envelope& message) {
    if (const auto* asked = std::get_if<validation_question>(&message.body))
        return is_other_node(state, asked->asker, message.from);
    const auto* sent = std::get_if<submit>(&message.body);
    return sent != nullptr && std::any_of(sent->commands.begin(), sent->commands.end(), [&](const auto& item) {
               return is_other_node(state, item.actor.substr(item.actor.rfind('@') + 1), message.from);
           });
}

}  // namespace

void node::handle(const datagram& item) {
    auto opened = open_datagram(item.data);
    if (!opened) {
        ++dropped_;
        return;
    }
    note_cluster(opened->message, item.peer);
    if (opened->message.cluster == cluster_name() && is_other_node(state_, item.peer, opened->message.from)) {
        ++dropped_;
        return;
    }
    receive(*opened, item.link);
    if (std::holds_alternative<beat>(opened->message.body)) pass_on(opened->message.from, item.data);
}

// A candidate that does not hear this node gets no vote, whatever is answered; and nobody waits for its turn.
bool node::asks_in_vain(node_id from, const consensus::message& said) const {
    const auto* known = peers_.find(from);
    if (!std::holds_alternative<consensus::vote_request>(said) || known == nullptr) return false;
    auto echoed = peers_.echoed(from, self_, boot_);
    bool told = echoed != time_point::min() && known->has_told(at_.now, times_.member_timeout / 2);
    return told && at_.now - echoed > times_.member_timeout / 2;
}

void node::receive(const opened& item, const std::string& link) {
    const auto& message = item.message;
    if (const auto* hello = std::get_if<form_hello>(&message.body)) return on_hello(*hello, message.boot);
    if (const auto* asked = std::get_if<founding_question>(&message.body)) return on_founding_question(*asked);
    if (const auto* word = std::get_if<founding_promise>(&message.body)) return on_founding_promise(*word);
    if (const auto* offer = std::get_if<join_offer>(&message.body)) return on_offer(*offer);
    if (const auto* founding = std::get_if<form_log>(&message.body)) return on_form_log(*founding);
    const auto* piece = std::get_if<fragment>(&message.body);
    auto ours = cluster_name();
    if (piece != nullptr && !ours) return on_fragment(message, *piece, link);  // of founding entries
    if (!ours && about_programs(message.body)) return;
    bool unknown = state_.formed() && !state_.nodes.contains(message.from);
    bool fed = unknown && came_later(message.from) && brings_log(message.body);
    bool stranger = !ours || message.cluster != ours || message.from == self_ || !message.from || (unknown && !fed) ||
                    speaks_for_another(state_, message);
    if (stranger || (!fed && !peers_.heard(message.from, message.boot, link, at_.now, times_.member_timeout))) {
        ++dropped_;
        return;
    }
    note_lineage(message.lineage);
    peers_.told_lineage(message.from, message.lineage == state_.lineage(), at_.now);
    if (const auto* heard = std::get_if<beat>(&message.body)) {
        on_beat(message.from, *heard, item.sent);
    } else if (const auto* said = std::get_if<consensus::message>(&message.body)) {
        if (foreign_lineage_ == 0 && message.lineage == state_.lineage() &&
            shows_fork(state_, raft_, message.from, *said))
            note_lineage(lineage_of_a_fork);
        if (!asks_in_vain(message.from, *said)) raft_.receive(message.from, *said, at_.now);
    } else if (const auto* asked = std::get_if<submit>(&message.body)) {
        if (raft_.leads()) accept(asked->commands, asked->sent);
    } else if (piece != nullptr) {
        on_fragment(message, *piece, link);
    } else if (const auto* passed = std::get_if<relay>(&message.body)) {
        on_relay(*passed, link);
    } else {
        about_programs(message.body);
    }
}

// D5: who is heard by a majority is relayed to, not shot. One hop, and only beats and what is
// addressed to a node that its sender can't reach.
void node::pass_on(node_id from, const bytes& data) {
    if (mutated(mutation::fence_what_majority_hears)) return;
    auto limit = times_.member_timeout / 2;
    if (!peers_.direct(from, at_.now, limit)) return;
    for (const auto& [other, known] : peers_.all()) {
        if (other == from || !peers_.direct(other, at_.now, limit) || peers_.direct_to(other, from, limit)) continue;
        out_.add(send{state_.node_name(other), datagram_of(wrap(relay{other, data}))});
    }
}

void node::on_relay(const relay& item, const std::string& link) {
    if (item.to != self_) {
        if (link == relay_link || !state_.nodes.contains(item.to)) return;
        out_.add(send{state_.node_name(item.to), datagram_of(wrap(item))});
        return;
    }
    auto inner = open_datagram(item.data);
    if (!inner || std::holds_alternative<relay>(inner->message.body)) {
        ++dropped_;
        return;
    }
    receive(*inner, relay_link);
}

// The name to send to: the node itself, or one that hears both when it can't hear us or we it.
node_id node::next_hop(node_id to) const {
    auto limit = times_.member_timeout / 2;
    bool reaches = peers_.direct(to, at_.now, limit) && peers_.direct_to(to, self_, limit);
    const auto* known = peers_.find(to);
    if (reaches || known == nullptr || known->echo == time_point::min()) return to;
    for (const auto& [other, heard] : peers_.all())
        if (other != to && peers_.direct(other, at_.now, limit) && peers_.direct_to(other, to, limit)) return other;
    return to;
}

envelope node::wrap(wire_body body) const { return {cluster_name(), self_, boot_, state_.lineage(), std::move(body)}; }

// R5: a history that was certified without us. Until our own log contains it this node neither votes nor stands.
void node::note_lineage(std::uint64_t heard) {
    auto known = [this](std::uint64_t lineage) {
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
    foreign_since_ = at_.now;
    if (heard == lineage_of_a_fork) return out_.say("error", fork_text);
    out_.say("error",
             "a history certified without this node is heard: it has no vote until it has caught up, or an "
             "administrator resets it (hactl node reset)");
}

void node::on_fragment(const envelope& around, const fragment& piece, const std::string& link) {
    auto whole = fragments_.add(around.from, around.boot, piece);
    if (!whole) return;
    auto inner = open_datagram(*whole);
    // A relay is put around each fragment, never inside: nesting would have no end.
    bool nested = inner && (std::holds_alternative<fragment>(inner->message.body) ||
                            std::holds_alternative<relay>(inner->message.body));
    if (!inner || nested) {
        ++dropped_;
        return;
    }
    receive(*inner, link);
}

void node::on_beat(node_id from, const beat& item, time_point sent) {
    if (!peers_.beat_heard(from, item, sent, at_.now)) return;
    auto echo = peers_.echoed(from, self_, boot_);
    bool parted = peers_.find(from)->parted != time_point::min();
    raft_.beat_heard(from, {item.term, item.leader, item.commit, echo, store_of(from), parted}, at_.now);
    if (echo == time_point::min() || echo > at_.now) return;
    // R6: our lease is dated by our own send time of what the leader of our term acknowledged.
    if (item.leader && item.acknowledges && item.term == raft_.current_term())
        lease_.acknowledged(item.term, mutated(mutation::date_by_arrival) ? at_.now : echo, item.lease,
                            item.newest_package_entry);
}

// A serial cable is the only link by which this node is heard now.
bool node::is_narrow(node_id to) const {
    const auto* known = peers_.find(to);
    if (known == nullptr) return false;
    const auto& links = state_.config.cluster.heartbeats;
    auto is_serial = [&links](const std::string& name) {
        return std::any_of(links.begin(), links.end(), [&name](const auto& link) {
            return link.name == name && link.plugin == "heartbeat-serial";
        });
    };
    bool any = false;
    for (const auto& [link, heard] : known->links) {
        if (at_.now - heard > times_.member_timeout) continue;
        if (!is_serial(link)) return false;
        any = true;
    }
    return any;
}

std::vector<node_id> node::narrow_peers() const {
    std::vector<node_id> found;
    const auto& links = state_.config.cluster.heartbeats;
    bool any =
        std::any_of(links.begin(), links.end(), [](const auto& link) { return link.plugin == "heartbeat-serial"; });
    if (!any) return found;  // as in most clusters, and this is asked in every turn
    for (const auto& item : peers_.all())
        if (is_narrow(item.first)) found.push_back(item.first);
    return found;
}

// Of a beat, on the slowest line.
duration node::frame_of_serial() const {
    duration frame{0};
    for (const auto& link : state_.config.cluster.heartbeats)
        if (link.plugin == "heartbeat-serial") frame = std::max(frame, timing_of(state_.config.cluster, link).frame);
    return frame;
}

// Until a large entry is over the line nothing that comes after it counts: a package that fails meanwhile stays down.
// Who asks for such a change is told.
std::string node::slow_over_serial(std::size_t size) const {
    constexpr duration patience{20'000'000};
    constexpr std::int64_t slower = 16;  // than the line alone: it carries the beats, and pieces get lost
    auto narrow = narrow_peers();
    if (narrow.empty() || state_.halted) return {};
    auto takes = slower * frame_of_serial() * static_cast<std::int64_t>(size) /
                 serial_beat_bytes(state_.config.cluster.nodes.size());
    if (takes <= patience) return {};
    return state_.node_name(narrow.front()) + " is heard over a serial cable alone, which may need " +
           std::to_string(takes.count() / 1'000'000) + " s for this change: nothing else is decided meanwhile";
}

// What the line takes in a second, beside the beats.
std::vector<fragment> node::next_pieces(const std::string& to, const bytes& data) {
    constexpr duration turn{1'000'000};
    auto frame = frame_of_serial();
    auto size = frame > frame_of_slow ? piece_slow_serial : piece_serial;
    auto all = split(data, size - 32);
    auto& before = slow_sent_[to];
    if (at_.now < before.free) return {};
    if (before.whole != all.front().whole) before = {all.front().whole, 0, before.free};
    auto each = 2 * frame * static_cast<std::int64_t>(size) / serial_beat_bytes(state_.config.cluster.nodes.size());
    auto count = std::clamp<std::int64_t>(turn / std::max(each, duration{1}), 1, static_cast<std::int64_t>(all.size()));
    std::vector<fragment> out;
    for (std::int64_t i = 0; i < count; ++i) {
        out.push_back(all[before.next]);
        before.next = (before.next + 1) % static_cast<std::uint32_t>(all.size());
    }
    before.free = at_.now + count * each;
    return out;
}

void node::transmit(const std::string& to, wire_body body) {
    auto target = state_.find_node(to);
    auto hop = target ? next_hop(target) : target;
    auto add = [&](bytes data) {
        if (hop == target) return out_.add(send{to, std::move(data)});
        out_.add(send{state_.node_name(hop), datagram_of(wrap(relay{target, std::move(data)}))});
    };
    auto data = datagram_of(wrap(std::move(body)));
    if (data.size() > limits::message_bytes)
        return out_.say("error", "not sent to " + to + ": a message of " + std::to_string(data.size()) + " bytes");
    bool narrow = hop && is_narrow(hop);
    auto limit = narrow ? piece_serial : piece_size(state_.config.cluster, data.size());
    // Some tunnels carry beats and drop larger datagrams. A message that got lost is sent again; every fourth one goes
    // in pieces that fit such a path as well.
    constexpr std::uint32_t thin_each = 4;
    if (data.size() > piece_thin && ++large_sent_[to] % thin_each == 0) limit = std::min(limit, piece_thin);
    if (data.size() <= limit) return add(std::move(data));
    if (narrow) {
        for (auto& piece : next_pieces(to, data)) add(datagram_of(wrap(std::move(piece))));
        return;
    }
    for (auto& piece : split(data, limit - 32)) add(datagram_of(wrap(std::move(piece))));
}

// It was put into the configuration after the newest entry of this log: ids are given once (R1). When it leads, a node
// that was away for long has to hear it all the same, or it never learns who that is.
bool node::came_later(node_id other) const {
    if (state_.formed()) return !state_.nodes.contains(other) && other >= state_.next_node;
    return local_.joined && name_of(other).empty();
}

void node::transmit(node_id to, wire_body body) {
    if (!came_later(to)) return transmit(name_of(to), std::move(body));
    // Under which name it is reached others may know, or it is one of those that hear this.
    out_.add(send{"", datagram_of(wrap(relay{to, datagram_of(wrap(std::move(body)))}))});
}

log_index node::newest_package_entry() {
    coming_.look(raft_, state_.applied);
    return std::max(state_.newest_package_entry, coming_.newest_package_entry());
}

void node::publish() {
    publish_beat out;
    out.period = times_.heartbeat_interval;
    out.stale_after = times_.member_timeout / 2;
    if (!cluster_name()) {
        out.data = datagram_of(envelope{{}, {}, boot_, 0, form_hello{name_, store_, kernel_, feature_level_}});
        out_.add(std::move(out));
        return;
    }
    beat item;
    if (life_to_tell()) item.life = own_life{store_, kernel_, watchdog_, feature_level_};
    item.term = raft_.stable_term();
    item.leader = raft_.leads() && raft_.stable_term() == raft_.current_term();
    item.acknowledges = item.leader && raft_.may_decide() && raft_.quorate(at_.now);
    item.commit = raft_.commit();
    item.lease = times_.lease;
    item.heard = peers_.entries(at_.now, times_.member_timeout / 2);
    if (item.leader && !mutated(mutation::lease_names_no_entry)) item.newest_package_entry = newest_package_entry();
    if (item.acknowledges) {
        // A lease runs from when the acknowledged beat was sent, which was before it came in. Who is silent is named
        // by every beat still, and gets nothing from it.
        for (const auto& [id, known] : peers_.all())
            if (known.echo != time_point::min())
                acknowledged_at_[id] = std::max(acknowledged_at_[id], known.echo_received);
        auto contact = raft_.quorum_contact(at_.now);
        lease_.acknowledged(raft_.current_term(), contact, times_.lease, item.newest_package_entry);
    }
    // A new leader's first acknowledgement lets the others start packages; so does a new term's beat
    // let it count contacts.
    out.urgent = item.leader != told_leader_ || item.acknowledges != told_acknowledges_;
    told_leader_ = item.leader;
    told_acknowledges_ = item.acknowledges;
    out.data = datagram_of(wrap(std::move(item)));
    out_.add(std::move(out));
}

}  // namespace mainstay::node
