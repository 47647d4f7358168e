// What the heartbeat thread sends, and to whom: beats, data, greetings and pings.
#include <algorithm>
#include <utility>

#include "base/limits.hpp"
#include "node/peers/wire.hpp"
#include "runtime/links_worker.hpp"

namespace mainstay::runtime {

namespace {

constexpr duration ping_period{1'000'000};
constexpr duration probe_period{200'000};  // of new links beside former ones
constexpr unsigned long_form_every = 16;

}  // namespace

bytes links::worker::with_time(time_point at) {
    bytes out;
    node::append_send_time(out, at);
    return out;
}

void links::worker::put(link& on, std::uint32_t peer, send_kind kind, const bytes& sealed) {
    bool whole = !on.slow || on.sent++ % long_form_every == 0;
    give(on, peer, kind, whole ? long_form(sealed) : short_form(sealed));
}

void links::worker::give(link& on, std::uint32_t peer, send_kind kind, const bytes& datagram) {
    if (datagram.size() > on.transport.mtu()) return;
    on.transport.send(boot_now(), peer, kind, datagram);
    // What a busy line has queued is sent by tick, which must be asked again when it had nothing to do.
    on.next_tick = time_point::min();
}

std::vector<std::uint32_t> links::worker::ends_of(const link& on, const std::string& peer) {
    std::vector<std::uint32_t> out;
    for (std::size_t i = 0; i < on.names.size(); ++i)
        if (on.names[i] == peer) out.push_back(static_cast<std::uint32_t>(i));
    return out;
}

void links::worker::put(link& on, const std::string& peer, send_kind kind, const bytes& sealed) {
    for (auto end : ends_of(on, peer)) put(on, end, kind, sealed);
}

// A network that works in both directions brings the beats of the other end, and its answers to our pings.
bool links::worker::has_room(link& slow, const std::string& to, std::size_t size) const {
    const auto& other_end = slow.names.front() == name ? slow.names.back() : slow.names.front();
    if ((!to.empty() && to != other_end) || size > slow.transport.mtu()) return true;  // this puts no load on it
    const auto now = boot_now();
    const bool is_copy = std::any_of(list.begin(), list.end(), [&](const auto& on) {
        const auto peer = on->peers.find(other_end);
        return !on->slow && peer != on->peers.end() && peer->second.unanswered <= 1 &&
               peer->second.beat >= now - node::line_load::beats_missed * beat_period;
    });
    return slow.load.admits(now, slow.transport.frame_time(size), is_copy);
}

void links::worker::everywhere(const std::string& to, frame_kind frame, bytes body) {
    auto sealed = sealing.seal(frame, std::move(body), to);
    for (auto& item : list) {
        if (item->slow && frame == frame_kind::data && !has_room(*item, to, short_form(sealed).size())) continue;
        if (to.empty()) {
            put(*item, plugin::heartbeat_link::all_peers, send_kind::log, sealed);
        } else {
            greet_outsider(*item, to);
            put(*item, to, send_kind::log, sealed);
        }
    }
}

// A change of the key begins with this. It must not go on over a slow link when the network has just failed, because
// the new sessions would be known too late.
void links::worker::greet_on_fast_links(const std::string& to, const bytes& datagram) {
    const bool has_fast = std::any_of(list.begin(), list.end(),
                                      [&to](const auto& item) { return !item->slow && !ends_of(*item, to).empty(); });
    for (auto& item : list)
        if (!item->slow || !has_fast)
            for (auto end : ends_of(*item, to)) give(*item, end, send_kind::log, datagram);
}

// The next one comes by the new period: others have it already.
void links::worker::beats_every(duration period, time_point now) {
    beat_period = period;
    next_beat = std::min(next_beat, now + period);
    next_look = std::min(next_look, now + period / 2);
}

// All links share this thread. One slow call may be the machine's fault, but not several in a row.
time_point links::worker::tick(link& item, time_point now) {
    constexpr duration slow{20'000};
    const auto begun = boot_now();
    const auto next = item.transport.tick(now);
    const auto took = boot_now() - begun;
    item.slow_ticks = took > slow ? item.slow_ticks + 1 : 0;
    if (item.slow_ticks == 3)
        tell.log("error", "link " + item.config.name + ": its plugin blocks for " +
                              std::to_string(took.count() / 1000) + " ms, and so delays the heartbeats of all links");
    if (item.slow_ticks >= 3 && now >= no_closing_until) close_if_spare(item, boot_now());
    return next;
}

// Beats come just now, and pings are answered, by a link that counts and does not block.
bool links::worker::is_well_reached(const std::string& peer, time_point now) const {
    return std::any_of(list.begin(), list.end(), [&](const auto& on) {
        const auto known = on->peers.find(peer);
        return !on->slow && on->slow_ticks < 3 && known != on->peers.end() &&
               known->second.beat >= now - 3 * on->beat_period && known->second.works_both_ways();
    });
}

// A link that blocks is still better than none.
void links::worker::close_if_spare(const link& item, time_point now) {
    constexpr duration closed_for{600'000'000};
    closed_link closing{now + closed_for};
    for (const auto& peer : item.names) {
        if (is_well_reached(peer, now))
            closing.peers.push_back(peer);
        else if (is_in_audience(item, peer) && has_brought(item, peer, now))
            return;
    }
    if (closing.peers.empty()) return;
    closed[item.text] = std::move(closing);
    next_try = now;
}

void links::worker::open_needed_links(time_point now) {
    auto is_over = [&](const auto& item) {
        const auto& [until, peers] = item.second;
        return now >= until ||
               !std::all_of(peers.begin(), peers.end(), [&](const auto& peer) { return is_well_reached(peer, now); });
    };
    if (std::erase_if(closed, is_over) == 0) return;
    next_try = now;
    no_closing_until = now + duration{10'000'000};  // the peer that needs it has to open its end, and be heard
}

// One beat, the same bytes on every link that is due.
void links::worker::send_beat(const bytes& published, duration waited, time_point now, bool all) {
    auto sealed = sealing.seal(frame_kind::beat, node::beat_to_send(published, waited, boot_now()));
    for (auto& item : list) {
        if (!takes_turn(*item, now) && !(all && !item->slow)) continue;
        for (auto end : audience_on(*item)) {
            put(*item, end, send_kind::beat, sealed);
            if (now < known_at && !item->slow) greet(*item, end);
        }
        greet_next(*item, says_hello ? &sealed : nullptr);
    }
}

// On a slow line it takes the place of a beat, so that no queue builds up.
void links::worker::say_that_machine_lives(const bytes& published, time_point now) {
    if (now < next_machine_lives) return;
    next_machine_lives = now + beat_period / 2;
    auto word = node::instead_of_beat(published);
    if (word.empty()) return;
    auto sealed = sealing.seal(frame_kind::data, std::move(word));
    for (auto& item : list) {
        // The first real beat must not have to wait, so a network does not count this as one.
        if (item->slow && !takes_turn(*item, now)) continue;
        for (auto end : audience_on(*item)) put(*item, end, send_kind::beat, sealed);
    }
}

// True if a beat is due on that link. The next one is then due a period later.
bool links::worker::takes_turn(link& on, time_point now) const {
    if (now + beat_period / 4 < on.next_beat) return false;
    // By the same clock as the beats: one that came late must not make the next one look early, and be left out.
    auto period = std::min(on.beat_period, std::max(beat_period, on.shortest_period));
    on.next_beat = std::max(on.next_beat + period, now + period / 2);
    return true;
}

bool links::worker::is_in_audience(const link& on, const std::string& peer) const {
    return !audience || on.names.size() <= limits::all_hear_all ||
           std::find(audience->begin(), audience->end(), peer) != audience->end();
}

std::vector<std::uint32_t> links::worker::audience_on(const link& on) const {
    if (!audience || on.names.size() <= limits::all_hear_all) return {plugin::heartbeat_link::all_peers};
    std::vector<std::uint32_t> ends;
    for (const auto& peer : *audience)
        for (auto end : ends_of(on, peer)) ends.push_back(end);
    return ends;
}

// A greeting names our session. It is repeated, because each one may be lost.
void links::worker::greet(link& on, std::uint32_t peer) {
    for (const auto& word : sealing.hello()) give(on, peer, send_kind::log, word);
}

// The next beats repeat the greeting. But with a long member_timeout they come when the former session has ended.
void links::worker::introduce_session(time_point now) {
    known_at = now + session_known;
    for (auto& item : list)
        for (auto end : item->slow ? std::vector<std::uint32_t>() : audience_on(*item)) greet(*item, end);
}

// With each beat one node outside the audience is greeted. So all nodes come to know each other's sessions, which a
// change of the key needs.
void links::worker::greet_next(link& on, const bytes* hello) {
    on.in_turn = (on.in_turn + 1) % on.names.size();
    const auto& peer = on.names[on.in_turn];
    if (peer == name || is_in_audience(on, peer)) return;
    auto end = static_cast<std::uint32_t>(on.in_turn);
    greet(on, end);
    if (hello != nullptr) put(on, end, send_kind::beat, *hello);
}

// A node that gets no beats may not know our session yet. The message is lost then, and its repetition gets through.
void links::worker::greet_outsider(link& on, const std::string& peer) {
    if (is_in_audience(on, peer)) return;
    auto now = boot_now();
    auto& greeted_at = on.peers[peer].greeted;
    if (greeted_at != time_point::min() && now - greeted_at < probe_period) return;
    greeted_at = now;
    for (auto end : ends_of(on, peer)) greet(on, end);
}

void links::worker::ping(time_point now) {
    for (auto& item : list) {
        if (now < item->next_ping) continue;
        // A ping only measures, and costs three datagrams.
        auto usual = item->names.size() > limits::all_hear_all ? 5 * ping_period : ping_period;
        auto period = since && !item->slow ? probe_period : usual;
        item->next_ping = now + std::max(period, 16 * item->beat_period / (item->slow ? 1 : 16));
        if (since) probe(*item);
        auto sealed = sealing.seal(frame_kind::ping, with_time(boot_now()));
        for (auto end : audience_on(*item)) {
            greet(*item, end);
            put(*item, end, send_kind::log, sealed);
        }
        // On a slow line a ping may wait behind the log, or be dropped for it.
        for (auto& [peer, known] : item->peers) {
            const bool should_answer = !item->slow && is_in_audience(*item, peer) && has_brought(*item, peer, now);
            known.unanswered = should_answer ? known.unanswered + 1 : 0;
            if (known.unanswered == 1) known.unanswered_since = now;
            if (known.works_both_ways()) ++*known.pings_since_answer;
        }
    }
}

// An answer shows that the other node is there at this very end. The log's entry and the link name what was asked.
void links::worker::probe(link& on) {
    for (std::size_t i = 0; i < on.names.size(); ++i) {
        if (!on.current[i] || on.names[i] == name || !is_in_audience(on, on.names[i])) continue;
        auto body = with_time(boot_now()) + name_of_probe(on);
        put(on, static_cast<std::uint32_t>(i), send_kind::log,
            sealing.seal(frame_kind::ping, std::move(body), on.names[i]));
    }
}

bytes links::worker::name_of_probe(const link& on) const {
    return with_time(time_point{duration{static_cast<std::int64_t>(since.value)}}) + on.config.name;
}

// The answer may come over another link than the probe has taken.
void links::worker::probe_answered(const std::string& peer, std::string_view probe, time_point now) {
    if (!since) return;
    for (auto& on : list) {
        if (probe != name_of_probe(*on)) continue;
        on->peers[peer].probed = since;
        if (loses_no_link_to(peer, now)) reached.insert(peer);
    }
}

}  // namespace mainstay::runtime
