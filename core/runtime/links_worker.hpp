// What the heartbeat thread knows of its links and their peers. Only the links*.cpp files include this.
#pragma once

#include <algorithm>
#include <deque>
#include <utility>

#include "model/links_in_use.hpp"
#include "node/peers/line_load.hpp"
#include "runtime/clock.hpp"
#include "runtime/link_share.hpp"
#include "runtime/links.hpp"
#include "runtime/plugin/heartbeat_link.hpp"

namespace mainstay::runtime {

// Beats of one peer on one link over the last seconds.
struct loss_window {
    static constexpr std::size_t loss_seconds = 10;
    std::deque<std::pair<std::int64_t, unsigned>> seconds;
    void count(time_point now) {
        auto second = now.time_since_epoch().count() / 1'000'000;
        // It was away: nothing was lost of what it did not send.
        constexpr std::int64_t away = 2;
        if (!seconds.empty() && second - seconds.back().first > away) seconds.clear();
        if (seconds.empty() || seconds.back().first != second) seconds.emplace_back(second, 0);
        ++seconds.back().second;
        while (seconds.size() > loss_seconds + 1) seconds.pop_front();
    }
    [[nodiscard]] double percent(time_point now, duration period) const {
        auto current = now.time_since_epoch().count() / 1'000'000;
        double got = 0;
        std::int64_t first = current;
        for (const auto& [second, number] : seconds) {
            bool first_one = second == seconds.front().first;  // began somewhere in it
            if (first_one || second == current || current - second > static_cast<std::int64_t>(loss_seconds)) continue;
            got += number;
            first = std::min(first, second);
        }
        double wanted = static_cast<double>(current - first) * 1e6 / static_cast<double>(period.count());
        // A beat at either edge of the window may have fallen just outside of it.
        constexpr double at_the_edges = 2;
        return wanted < 1 || (got > 0 && got + at_the_edges > wanted)
                   ? 0
                   : std::clamp(100 * (1 - got / wanted), 0.0, 100.0);
    }
};

struct peer_record {
    time_point heard = time_point::min();
    time_point beat = time_point::min();
    time_point unreadable = time_point::min();  // the newest datagram that the key does not fit
    time_point told = time_point::min();        // in the log
    time_point told_behind = time_point::min();
    duration round_trip{0};
    unsigned unanswered = 0;  // pings in a row, while it was heard
    time_point unanswered_since = never;
    std::optional<unsigned> pings_since_answer;  // heard or not; nothing: its present session has not answered yet
    time_point greeted = time_point::min();      // by us, although it is not in the audience
    log_index probed;                            // its present end has answered a probe for the links of this entry
    loss_window beats;
    session_id session{};  // of the newest datagram over this link ...
    std::uint64_t counter = 0;

    static constexpr unsigned unanswered_max = 5;  // a link may lose so many pings in a row

    // The answer to the newest ping may still be on its way.
    [[nodiscard]] bool works_both_ways() const { return pings_since_answer && *pings_since_answer <= 1; }
    [[nodiscard]] bool has_answered_lately() const { return pings_since_answer && unanswered <= unanswered_max; }
    [[nodiscard]] bool gives_no_answer(time_point now) const {
        return unanswered > unanswered_max && now - unanswered_since > duration{10'000'000};
    }
};

struct links::link {
    plugin_instance config;
    std::vector<std::string> names;  // of its ends, in the plugin's order: a node may have a new and a former one
    std::vector<bool> current;       // that end, and the link, are of the configuration in force
    std::string text;                // all that it was made from
    plugin::heartbeat_link transport;
    duration beat_period{0};
    duration shortest_period{0};  // the core may want beats faster than the configuration says
    bool slow = false;            // short forms
    bool is_new = true;           // no former configuration has it
    unsigned sent = 0;
    std::size_t in_turn = 0;  // the end that was greeted last, of those outside the audience
    time_point next_beat = time_point::min();
    time_point next_tick = time_point::min();
    time_point next_ping = time_point::min();
    std::optional<session_id> session;  // newest one heard in long form
    time_point quiet_since = never;     // nothing comes over it from nodes that other links reach
    bool dead = false;
    time_point rests_until = time_point::min();
    link_share share;
    node::line_load load;  // of a slow link
    time_point in_vain_since = time_point{};
    int in_vain = 0;  // it woke the thread so often since then, and gave nothing
    bool told_in_vain = false;
    int slow_ticks = 0;  // in a row
    std::map<std::string, peer_record> peers;
};

// A link whose plugin blocks stays closed until then, but only while other links reach these peers.
struct closed_link {
    time_point until;
    std::vector<std::string> peers;
};

// Everything of the heartbeat thread alone.
struct links::worker {
    using send_kind = plugin::heartbeat_link::send_kind;
    static constexpr std::size_t datagram_max = 65536;
    static constexpr duration session_known{3'000'000};  // by then the others know a new one, unless they are cut off

    std::string name;
    std::string plugin_dir;
    seals sealing;
    std::vector<std::unique_ptr<link>> list;
    log_index since;  // the links of this entry are new
    time_point probes_began{};
    std::set<std::string> reached;  // nodes that have answered by them
    duration beat_period{125'000};
    std::optional<std::vector<std::string>> audience{std::in_place};  // see node::publish_beat
    bool says_hello = true;
    time_point known_at = boot_now() + session_known;
    time_point next_beat = time_point::min();
    time_point next_machine_lives = time_point::min();
    time_point next_status = time_point::min();
    time_point next_look = time_point::min();
    std::vector<char> buffer = std::vector<char>(datagram_max);
    std::vector<node::datagram> arrived;
    std::map<std::string, time_point> unlisted;   // nodes with the cluster's key that no configuration here names
    std::map<std::string, std::string> unusable;  // links whose plugin could not be made, and why
    std::vector<link_status> status_of_unusable;
    time_point no_closing_until = time_point::min();
    std::map<std::string, closed_link> closed;  // by their text
    node::links_seen told;                      // as last seen by the core
    // A change of the timings makes all links anew. It must not fail because a file has changed since the start.
    std::map<std::string, plugin::library> libraries;
    wanted_links configured;
    time_point next_try = never;  // of the unusable links
    link_handlers tell;
    key_talk talk{name,
                  sealing,
                  {.send = [this](const std::string& to, frame_kind frame,
                                  bytes body) { everywhere(to, frame, std::move(body)); },
                   .tell = [this](key_news news) { tell.keys(std::move(news)); },
                   .session_began = [this](time_point now) { introduce_session(now); },
                   .greet = [this](const std::string& to, const bytes& word) { greet_on_fast_links(to, word); }}};

    worker(const cluster_keys& keys, const std::string& own) : name(own), sealing(keys, new_session(), own) {}

    [[nodiscard]] static bytes with_time(time_point at);
    void configure(const wanted_links& wanted);
    void introduce_session(time_point now);
    [[nodiscard]] result<plugin::library> library_of(const std::string& plugin);
    [[nodiscard]] result<std::unique_ptr<link>> make(const cluster_config& cluster, const link_in_use& wanted);
    static std::vector<std::uint32_t> ends_of(const link& on, const std::string& peer);
    static void give(link& on, std::uint32_t peer, send_kind kind, const bytes& datagram);
    static void put(link& on, std::uint32_t peer, send_kind kind, const bytes& sealed);
    [[nodiscard]] bool has_room(link& slow, const std::string& to, std::size_t size) const;
    void everywhere(const std::string& to, frame_kind frame, bytes body);
    void greet_on_fast_links(const std::string& to, const bytes& datagram);
    void beats_every(duration period, time_point now);
    void send_beat(const bytes& published, duration waited, time_point now, bool all);
    bool takes_turn(link& on, time_point now) const;
    void say_that_machine_lives(const bytes& published, time_point now);
    void serve(link& ready, time_point now);
    void woken_by(link& by, bool has_given, time_point now);
    bool read(link& from, time_point now);
    void note_unreadable(link& from, time_point now);
    [[nodiscard]] bool is_in_audience(const link& on, const std::string& peer) const;
    [[nodiscard]] std::vector<std::uint32_t> audience_on(const link& on) const;
    [[nodiscard]] duration longest_round_trip() const;
    time_point tick(link& item, time_point now);
    [[nodiscard]] bytes name_of_probe(const link& on) const;
    void probe_answered(const std::string& peer, std::string_view probe, time_point now);
    [[nodiscard]] bool loses_no_link_to(const std::string& peer, time_point now) const;
    [[nodiscard]] bool is_well_reached(const std::string& peer, time_point now) const;
    void close_if_spare(const link& item, time_point now);
    void open_needed_links(time_point now);
    void greet(link& on, std::uint32_t peer);
    void greet_next(link& on, const bytes* hello);
    void greet_outsider(link& on, const std::string& peer);
    void about_keys(time_point now);
    void end_former_sessions(time_point now);
    void greeted(link& from, std::string_view datagram, time_point now);
    void take(link& from, const seals::opened& item, time_point now);
    void control(link& from, const seals::opened& item, time_point now);
    void put(link& on, const std::string& peer, send_kind kind, const bytes& sealed);
    void ping(time_point now);
    void probe(link& on);
    [[nodiscard]] static bool has_brought(const link& on, const std::string& peer, time_point now,
                                          time_point peer_record::* what = &peer_record::heard);
    [[nodiscard]] time_point peer_record::* sign_of_life(const std::string& peer, time_point now) const;
    [[nodiscard]] bool is_dead(link& item, time_point now) const;
    [[nodiscard]] bool comes_only_by_new_links(const std::string& peer, time_point now) const;
    void tell_faults(time_point at);
    [[nodiscard]] std::vector<link_status> status(time_point now) const;
};

}  // namespace mainstay::runtime
