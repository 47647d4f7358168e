// What the heartbeat thread does with the datagrams that arrive.
#include <algorithm>
#include <utility>

#include "node/peers/wire.hpp"
#include "runtime/links_worker.hpp"

namespace mainstay::runtime {

namespace {

constexpr duration said_again{60'000'000};  // a complaint in the log

time_point time_from(std::string_view data) {
    std::uint64_t us = 0;
    for (std::size_t i = 0; i < node::send_time_size && i < data.size(); ++i)
        us |= static_cast<std::uint64_t>(static_cast<unsigned char>(data[i])) << (8 * i);
    return time_point{duration{static_cast<std::int64_t>(us)}};
}

}  // namespace

void links::worker::serve(link& ready, time_point now) {
    const auto begin = boot_now();
    const bool has_given = read(ready, now);
    if (auto again = ready.share.spend(begin, boot_now(), list.size()); again > begin) ready.rests_until = again;
    woken_by(ready, has_given, now);
}

// A plugin whose descriptor is always ready and gives nothing must not take this thread, which comes before all others.
void links::worker::woken_by(link& by, bool has_given, time_point now) {
    constexpr duration second{1'000'000};
    constexpr duration rest{10'000};
    constexpr int in_vain_max = 500;  // in a second; a frame on a serial line comes in pieces
    if (has_given || now - by.in_vain_since > second) {
        by.in_vain_since = now;
        by.in_vain = 0;
    }
    if (has_given || ++by.in_vain <= in_vain_max) return;
    by.rests_until = now + rest;
    if (std::exchange(by.told_in_vain, true)) return;
    tell.log("error", "link " + by.config.name + ": the descriptor of " + by.config.plugin +
                          " is always ready, and nothing can be received: it is looked at 100 times a second only");
}

// Something could be received.
bool links::worker::read(link& from, time_point now) {
    constexpr int datagrams_per_turn = 256;
    for (int i = 0; i < datagrams_per_turn; ++i) {
        auto data = from.transport.receive(now, buffer);
        if (data.empty()) return i > 0;
        end_former_sessions(boot_now());  // the daemon may have been stopped since `now`
        if (is_greeting(data)) {
            greeted(from, data, now);
            continue;
        }
        // A copy from another network must not make this link look well.
        if (from.config.plugin == "heartbeat-udp" && from.transport.sender() >= from.names.size()) continue;
        auto opened = sealing.open(data, from.session, from.slow, from.names);
        if (!opened) continue;
        take(from, *opened, now);
    }
    return true;
}

// Another key looks like a cut cable from both sides: only this tells them apart.
void links::worker::note_unreadable(link& from, time_point now) {
    auto place = from.transport.sender();
    // One that is about to use a new key as well may still say a word with the former one.
    if (place >= from.names.size() || from.names[place] == name || now < known_at) return;
    auto& peer = from.peers[from.names[place]];
    // It is heard, so its key fits: somebody else uses its address.
    if (peer.heard > now - 4 * from.beat_period) return;
    peer.unreadable = now;
    if (peer.told != time_point::min() && now - peer.told < said_again) return;
    peer.told = now;
    tell.log("error", "link " + from.config.name + ": datagrams come from " + from.names[place] +
                          " that the key of this node does not fit. Either /etc/mainstay/key is not the same on both, "
                          "or they are damaged or forged");
}

// On a network that is about member_timeout. A serial line may need seconds for a greeting.
duration links::worker::longest_round_trip() const {
    bool has_slow_link = std::any_of(list.begin(), list.end(), [](const auto& item) { return item->slow; });
    return has_slow_link ? duration::max() : 8 * beat_period;
}

void links::worker::greeted(link& from, std::string_view datagram, time_point now) {
    sealing.expect_echoes_within(longest_round_trip());
    auto heard = sealing.hear(datagram, now, from.slow, from.names);
    if (!heard) return note_unreadable(from, now);
    if (!std::ranges::contains(from.names, heard->sender)) {
        auto has_it = [&heard](const auto& on) { return !ends_of(*on, heard->sender).empty(); };
        constexpr std::size_t unlisted_max = 64;
        if (std::any_of(list.begin(), list.end(), has_it) || unlisted.size() >= unlisted_max) return;
        if (unlisted.insert_or_assign(heard->sender, now).second)
            tell.log("info", "link " + from.config.name + ": " + heard->sender + " has the key, and is no node here");
        return;
    }
    if (heard->is_new_holder) tell.log("info", "gives its session key to a daemon of " + heard->sender);
    if (heard->is_new_session) {
        tell.log("info", "accepts a new session of " + heard->sender + " on link " + from.config.name);
        for (auto& item : list)
            if (auto known = item->peers.find(heard->sender); known != item->peers.end())
                known->second.pings_since_answer.reset();
    }
    talk.greeted_by(*heard, now);
    for (auto& item : list) {
        if (item->slow && !heard->for_slow_links) continue;
        for (const auto& answer : heard->answers)
            for (auto end : ends_of(*item, heard->sender)) give(*item, end, send_kind::log, answer);
    }
}

void links::worker::about_keys(time_point now) {
    talk.tick(now);
    end_former_sessions(now);
}

void links::worker::end_former_sessions(time_point now) {
    // What comes in short form counts for the last session that was named.
    if (sealing.goes_over(now))
        for (auto& item : list) item->sent = 0;
    if (sealing.forgets(now)) tell.log("info", "forgets the sessions of the former key");
}

void links::worker::take(link& from, const seals::opened& item, time_point now) {
    auto& peer = from.peers[item.sender];
    // Somebody with the key can push the counter of a session ahead. That must not look like a mere failure.
    if ((item.far_behind || item.overdue) && !from.slow && peer.told_behind < now - said_again) {
        peer.told_behind = now;
        tell.log("warning", "link " + from.config.name + ": drops old datagrams of " + item.sender +
                                ". They are delayed or replayed, or somebody with the key uses that node's session");
    }
    bool data = item.kind == frame_kind::beat || item.kind == frame_kind::data;
    // What comes a second time over the same link says nothing of it: anybody can send a copy.
    bool repeated = peer.session == item.session && item.counter <= peer.counter;
    // A recording of what this node once missed must keep neither a sender nor a link alive. On a slow line beats do
    // overtake.
    if (item.overdue && !from.slow) return;
    if (!repeated) {
        if (std::exchange(peer.session, item.session) != item.session) peer.beats = {};  // a restart is no loss
        peer.counter = item.counter;
        // A new daemon joins at once. Its status must not call the links down over which it has joined.
        if ((item.kind == frame_kind::beat ? peer.beat : peer.heard) == time_point::min()) next_status = now;
        peer.heard = now;
        if (item.kind == frame_kind::beat) {
            peer.beat = now;
            peer.beats.count(now);
        }
    }
    // A frame about keys counts by its first copy, also if another frame has overtaken that.
    if (!data && (!repeated || item.kind >= frame_kind::key_offered)) control(from, item, now);
    if (data && item.first_copy) arrived.push_back({from.config.name, item.body, item.sender, now});
}

void links::worker::control(link& from, const seals::opened& item, time_point now) {
    const auto& body = item.body;
    std::string_view own(reinterpret_cast<const char*>(sealing.session_now().data()), session_bytes);
    if (item.kind == frame_kind::ping) {
        bytes answer(reinterpret_cast<const char*>(item.session.data()), item.session.size());
        put(from, item.sender, send_kind::log, sealing.seal(frame_kind::pong, answer + body, item.sender));
    } else if (item.kind >= frame_kind::key_offered) {
        // An offer may be for a former session of this node. Any frame makes the sender forget that one, and the
        // answer to a ping dates its next offer.
        if (item.first_copy && !talk.take(item, now)) everywhere(item.sender, frame_kind::ping, with_time(now));
    } else if (item.kind == frame_kind::pong && body.starts_with(own)) {
        auto sent = time_from(std::string_view(body).substr(session_bytes));
        if (sent >= time_point{} && sent <= now) {
            from.peers[item.sender].round_trip = now - sent;
            from.peers[item.sender].unanswered = 0;
            from.peers[item.sender].pings_since_answer = 0;
            talk.pong_heard(item, sent);
        }
        probe_answered(item.sender,
                       std::string_view(body).substr(std::min(body.size(), session_bytes + node::send_time_size)), now);
    }
}

}  // namespace mainstay::runtime
