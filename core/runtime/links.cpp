#include "runtime/links.hpp"

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "base/controls.hpp"
#include "base/limits.hpp"
#include "model/links_in_use.hpp"
#include "model/timing.hpp"
#include "node/peers/wire.hpp"
#include "runtime/clock.hpp"
#include "runtime/link_share.hpp"
#include "runtime/plugin/heartbeat_link.hpp"
#include "runtime/punctual.hpp"

namespace mainstay::runtime {

namespace {

using send_kind = plugin::heartbeat_link::send_kind;

constexpr std::size_t datagram_max = 65536;
constexpr duration ping_period{1'000'000};
constexpr duration shortest_pause{1'000};   // whatever a plugin wants
constexpr duration probe_period{200'000};   // of new links beside former ones
constexpr duration said_again{60'000'000};  // a complaint in the log
constexpr std::size_t loss_seconds = 10;
constexpr std::size_t sends_bytes_max = 32U << 20U;  // the largest message to each of the others, and more
constexpr unsigned long_form_every = 16;
constexpr duration session_known{3'000'000};  // by then the others know a new one, unless they are cut off

// Beats of one peer on one link over the last seconds.
struct loss_window {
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
        return wanted < 1 ? 0 : std::clamp(100 * (1 - got / wanted), 0.0, 100.0);
    }
};

struct peer_record {
    time_point heard = time_point::min();
    time_point beat = time_point::min();
    time_point unreadable = time_point::min();  // the newest datagram that the key does not fit
    time_point told = time_point::min();        // in the log
    time_point told_behind = time_point::min();
    duration round_trip{0};
    time_point greeted = time_point::min();  // by us, although it is not in the audience
    loss_window beats;
    session_id session{};  // of the newest datagram over this link ...
    std::uint64_t counter = 0;
};

bytes with_time(time_point at) {
    bytes out;
    node::append_send_time(out, at);
    return out;
}

time_point time_from(std::string_view data) {
    std::uint64_t us = 0;
    for (std::size_t i = 0; i < node::send_time_size && i < data.size(); ++i)
        us |= static_cast<std::uint64_t>(static_cast<unsigned char>(data[i])) << (8 * i);
    return time_point{duration{static_cast<std::int64_t>(us)}};
}

}  // namespace

struct links::link {
    plugin_instance config;
    std::vector<std::string> names;  // of its ends, in the plugin's order: a node may have a new and a former one
    std::vector<bool> current;       // that end, and the link, are of the configuration in force
    std::string text;                // all that it was made from
    plugin::heartbeat_link transport;
    duration beat_period{0};
    duration shortest_period{0};  // the core may want beats faster than the configuration says
    bool slow = false;            // short forms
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
    time_point in_vain_since = time_point{};
    int in_vain = 0;  // it woke the thread so often since then, and gave nothing
    bool told_in_vain = false;
    int slow_ticks = 0;  // in a row
    std::map<std::string, peer_record> peers;
};

// What both threads touch, under the mutex.
struct links::shared {
    mutable std::mutex mutex;
    std::optional<wanted_links> wanted;
    node::publish_beat beat;
    time_point published = time_point::min();
    bool urgent = false;
    std::vector<node::send> sends;
    std::size_t sends_bytes = 0;
    std::vector<std::function<void(worker&)>> asked;
    bool stop = false;
    std::vector<link_status> status;
    std::uint64_t refused = 0;
    duration unread{0};  // the core has published beats for so long since the heartbeat thread last took one
    bool hangs = false;
};

// Everything of the heartbeat thread alone.
struct links::worker {
    std::string name;
    std::string plugin_dir;
    seals sealing;
    std::vector<std::unique_ptr<link>> list;
    log_index since;                // the links of this entry are new
    std::set<std::string> reached;  // nodes that have answered by them
    duration beat_period{125'000};
    std::optional<std::vector<std::string>> audience{std::in_place};  // see node::publish_beat
    bool says_hello = true;
    time_point known_at = boot_now() + session_known;
    time_point next_beat = time_point::min();
    time_point next_status = time_point::min();
    time_point next_look = time_point::min();
    std::vector<char> buffer = std::vector<char>(datagram_max);
    std::vector<node::datagram> arrived;
    std::map<std::string, time_point> unlisted;   // nodes with the cluster's key that no configuration here names
    std::map<std::string, std::string> unusable;  // links whose plugin could not be made, and why
    node::links_seen told;                        // as last seen by the core
    link_handlers tell;
    key_talk talk{name,
                  sealing,
                  {.send = [this](const std::string& to, frame_kind frame,
                                  bytes body) { everywhere(to, frame, std::move(body)); },
                   .tell = [this](key_news news) { tell.keys(std::move(news)); },
                   .session_began = [this](time_point now) { known_at = now + session_known; }}};

    worker(const cluster_keys& keys, const std::string& own) : name(own), sealing(keys, new_session(), own) {}

    void configure(const wanted_links& wanted);
    std::unique_ptr<link> make(const cluster_config& cluster, const link_in_use& wanted);
    static std::vector<std::uint32_t> ends_of(const link& on, const std::string& peer);
    static void give(link& on, std::uint32_t peer, send_kind kind, const bytes& datagram);
    static void put(link& on, std::uint32_t peer, send_kind kind, const bytes& sealed);
    void everywhere(const std::string& to, frame_kind frame, bytes body);
    void beats_every(duration period, time_point now);
    void send_beat(const bytes& published, duration waited, time_point now, bool all);
    void serve(link& ready, time_point now);
    void woken_by(link& by, bool has_given, time_point now);
    bool read(link& from, time_point now);
    void note_unreadable(link& from, time_point now);
    [[nodiscard]] bool is_in_audience(const link& on, const std::string& peer) const;
    [[nodiscard]] std::vector<std::uint32_t> audience_on(const link& on) const;
    [[nodiscard]] duration longest_round_trip() const;
    time_point tick(link& item, time_point now);
    void greet(link& on, std::uint32_t peer);
    void greet_next(link& on, const bytes* hello);
    void greet_outsider(link& on, const std::string& peer);
    void about_keys(time_point now);
    void greeted(link& from, std::string_view datagram, time_point now);
    void take(link& from, const seals::opened& item, time_point now);
    void control(link& from, const seals::opened& item, time_point now);
    void put(link& on, const std::string& peer, send_kind kind, const bytes& sealed);
    void ping(time_point now);
    void probe(link& on);
    [[nodiscard]] static bool has_brought(const link& on, const std::string& peer, time_point now,
                                          time_point peer_record::*what = &peer_record::heard);
    [[nodiscard]] time_point peer_record::*sign_of_life(const std::string& peer, time_point now) const;
    [[nodiscard]] bool is_dead(link& item, time_point now) const;
    void tell_faults(time_point at);
    [[nodiscard]] std::vector<link_status> status(time_point now) const;
};

links::links(const std::string& own_name, const cluster_keys& keys, std::string plugin_dir, link_handlers tell)
    : shared_(std::make_unique<shared>()) {
    worker_ = std::make_unique<worker>(keys, own_name);
    worker_->talk.resume(keys, boot_now());
    worker_->plugin_dir = std::move(plugin_dir);
    worker_->tell = std::move(tell);
    event_fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    thread_ = std::thread([this] { run(); });
}

links::~links() {
    {
        std::lock_guard lock(shared_->mutex);
        shared_->stop = true;
    }
    nudge();
    thread_.join();
    ::close(event_fd_);
}

void links::nudge() const {
    std::uint64_t one = 1;
    (void)!::write(event_fd_, &one, sizeof one);
}

void links::configure(wanted_links wanted) {
    {
        std::lock_guard lock(shared_->mutex);
        shared_->wanted = std::move(wanted);
    }
    nudge();
}

// A driver can hold the heartbeat thread, and all links with it. The core must not blame the other nodes for that
// silence (D5). Only the time in which the core has run counts, so a pause of the whole daemon does not.
void links::watch_thread(duration passed, duration patience) {
    shared_->unread += passed;
    if (shared_->unread < std::max(patience, 2 * shared_->beat.period) || std::exchange(shared_->hangs, true)) return;
    node::links_seen seen;
    seen.links.emplace_back("all links", "the heartbeat thread hangs, perhaps in the plugin of a link");
    worker_->tell.seen(std::move(seen));
}

void links::publish(node::publish_beat item) {
    bool urgent = item.urgent;
    bool sooner = false;
    {
        std::lock_guard lock(shared_->mutex);
        auto now = boot_now();
        bool was_stale = shared_->beat.data.empty() || now - shared_->published >= shared_->beat.stale_after;
        sooner = was_stale || item.period < shared_->beat.period;
        if (!was_stale) watch_thread(now - shared_->published, item.stale_after);
        shared_->beat = std::move(item);
        shared_->published = now;
        shared_->urgent = shared_->urgent || urgent;
    }
    if (urgent || sooner) nudge();
}

void links::send(node::send item) {
    {
        std::lock_guard lock(shared_->mutex);
        if (shared_->sends_bytes > sends_bytes_max) return;  // as if the network had lost it
        shared_->sends_bytes += item.data.size();
        shared_->sends.push_back(std::move(item));
    }
    nudge();
}

void links::ask(std::function<void(worker&)> what) {
    {
        std::lock_guard lock(shared_->mutex);
        shared_->asked.push_back(std::move(what));
    }
    nudge();
}

void links::spread_key(const seal_key& item, std::vector<std::string> nodes) {
    ask([item, nodes = std::move(nodes)](worker& me) { me.talk.spread(item, nodes, boot_now()); });
}

void links::accept_key(const seal_key& next) {
    ask([next](worker& me) { me.sealing.accept(next); });
}

void links::key_taken(const std::string& from, const seal_key& item) {
    ask([from, key = secret::name_of(item)](worker& me) { me.everywhere(from, frame_kind::key_taken, key); });
}

void links::use_next_key(std::vector<std::string> nodes) {
    ask([nodes = std::move(nodes)](worker& me) { me.talk.use_spread_key(nodes, boot_now()); });
}

// Usually a greeting with that key has come first. But somebody may drop the greetings.
void links::key_changed(std::string key, std::set<std::string> without) {
    ask([key = std::move(key), without = std::move(without)](worker& me) {
        me.sealing.shut_out(key, without);
        if (me.sealing.is_next(key)) me.talk.follow(boot_now());
    });
}

std::vector<link_status> links::status() const {
    std::lock_guard lock(shared_->mutex);
    return shared_->status;
}

std::uint64_t links::refused_frames() const {
    std::lock_guard lock(shared_->mutex);
    return shared_->refused;
}

void links::run() {
    pthread_setname_np(pthread_self(), "heartbeat");
    be_punctual(2);
    auto& me = *worker_;
    for (;;) {
        auto now = boot_now();
        std::vector<node::send> sends;
        std::vector<std::function<void(worker&)>> asked;
        std::optional<wanted_links> wanted;
        node::publish_beat beat;
        duration waited{0};
        bool urgent = false;
        bool alive = false;
        {
            std::lock_guard lock(shared_->mutex);
            if (shared_->stop) return;
            constexpr duration to_load_plugins{500'000};
            shared_->unread = shared_->wanted ? -to_load_plugins : duration{0};
            if (std::exchange(shared_->hangs, false)) me.told.links = {{}};  // the core is told again
            sends.swap(shared_->sends);
            shared_->sends_bytes = 0;
            asked.swap(shared_->asked);
            wanted.swap(shared_->wanted);
            urgent = std::exchange(shared_->urgent, false);
            beat = shared_->beat;
            if (!beat.data.empty()) waited = now - shared_->published;
            alive = !beat.data.empty() && waited < beat.stale_after;
            if (now >= me.next_status) {
                shared_->status = me.status(now);
                shared_->refused = me.sealing.failures();
                me.next_status = now + link_status_period;
            }
        }
        bool look = now >= me.next_look || wanted;
        if (wanted) me.configure(*wanted);
        if (!beat.data.empty()) {
            me.audience = std::move(beat.audience);
            me.says_hello = beat.is_hello;
        }
        if (beat.period.count() > 0) me.beats_every(beat.period, now);
        for (auto& item : asked) item(me);
        me.about_keys(now);
        me.sealing.time_passes(now);
        for (auto& item : sends) me.everywhere(item.to, frame_kind::data, std::move(item.data));
        if (alive && (urgent || now >= me.next_beat)) {
            me.send_beat(beat.data, waited, now, urgent);
            if (now >= me.next_beat) me.next_beat = std::max(me.next_beat + me.beat_period, now + me.beat_period / 2);
        }
        me.ping(now);
        // While the daemon's loop is late there is no beat to send, and publish() wakes this thread. If it looked again
        // and again, it would take the processor from that very loop.
        auto due = now + me.beat_period;
        if (alive) due = std::min(due, std::max(me.next_beat, now + shortest_pause));
        std::vector<pollfd> fds{{event_fd_, POLLIN, 0}};
        for (auto& item : me.list) {
            if (now >= item->next_tick || item->transport.wants_write())
                item->next_tick = std::max(me.tick(*item, now), now + shortest_pause);
            due = std::min(due, item->next_tick);
            // poll() leaves out what is negative.
            bool rests = now < item->rests_until;
            if (rests) due = std::min(due, item->rests_until);
            short events = static_cast<short>(POLLIN | (item->transport.wants_write() ? POLLOUT : 0));
            fds.push_back({rests ? -1 : item->transport.fd(), events, 0});
        }
        // After the links have noticed what became of the beat.
        if (look) {
            me.tell_faults(now);
            me.next_look = now + me.beat_period / 2;
        }
        auto wait = std::clamp<std::int64_t>((due - boot_now()).count(), 0, 1'000'000);
        timespec limit{0, static_cast<long>(wait % 1'000'000) * 1000};
        if (wait >= 1'000'000) limit = {1, 0};
        ::ppoll(fds.data(), fds.size(), &limit, nullptr);
        if ((fds[0].revents & POLLIN) != 0) {
            std::uint64_t sink = 0;
            (void)!::read(event_fd_, &sink, sizeof sink);
        }
        now = boot_now();
        for (std::size_t i = 0; i < me.list.size(); ++i)
            if (fds[i + 1].revents != 0) me.serve(*me.list[i], now);
        if (!me.arrived.empty()) me.tell.received(std::exchange(me.arrived, {}));
    }
}

// ---- the heartbeat thread's work ---------------------------------------------------------------------

namespace {

void add_text(std::string& text, const std::vector<parameter>& params) {
    for (const auto& item : params) text += " " + item.name + "=" + item.value;
}

// What a link's period follows from as well: the interval, and the nodes that a beat on a slow line tells of.
std::string text_of(const cluster_config& cluster, const link_in_use& item) {
    std::string text = std::to_string(cluster.member_timeout.count()) + " " +
                       std::to_string(timings_of(cluster).heartbeat_interval.count()) + " " +
                       std::to_string(cluster.nodes.size()) + " " + item.config.name + " " + item.config.plugin;
    add_text(text, item.config.params);
    for (const auto& end : item.ends) {
        text += "\n" + end.node;
        add_text(text, end.params);
    }
    return text;
}

}  // namespace

// What goes is closed before anything is opened: a new link may need the address and port of a former one.
void links::worker::configure(const wanted_links& wanted) {
    const auto& cluster = wanted.configurations.front();
    if (since != wanted.since) reached.clear();
    since = wanted.since;
    auto in_use = links_in_use(wanted.configurations, name);
    std::map<std::string, std::unique_ptr<link>> had;
    for (auto& item : list) had.emplace(item->text, std::move(item));
    list.clear();
    std::set<std::string> texts;
    for (const auto& item : in_use) texts.insert(text_of(cluster, item));
    std::erase_if(had, [&texts](const auto& item) { return !texts.contains(item.first); });
    unusable.clear();
    for (const auto& item : in_use) {
        auto known = had.find(text_of(cluster, item));
        auto next = known != had.end() ? std::move(known->second) : make(cluster, item);
        if (!next) continue;
        next->current.clear();
        for (const auto& end : item.ends) next->current.push_back(item.current && end.current);
        list.push_back(std::move(next));
    }
}

std::unique_ptr<links::link> links::worker::make(const cluster_config& cluster, const link_in_use& wanted) {
    const auto& config = wanted.config;
    auto refuse = [&](const std::string& why) {
        tell.log("error", "link " + config.name + ": " + why);
        unusable[config.name] = why;
        return nullptr;
    };
    plugin::instance_config setup;
    setup.instance = config.name;
    setup.own_node = name;
    for (const auto& param : config.params) setup.params[param.name] = param.value;
    auto library = plugin::load(plugin_dir + "/" + config.plugin + ".so");
    if (!library) return refuse(library.error().message);
    std::vector<std::string> names;
    for (const auto& end : wanted.ends) {
        // The plugin tells its ends apart by name.
        bool second = std::find(names.begin(), names.end(), end.node) != names.end();
        plugin::node_values values{end.node + (second ? " (former)" : ""), {}};
        for (const auto& param : end.params) values.params[param.name] = param.value;
        setup.nodes.push_back(std::move(values));
        names.push_back(end.node);
    }
    plugin::host_callbacks callbacks;
    callbacks.log = [this, link = config.name](plugin::severity level, std::string_view text) {
        tell.log(std::string(to_string(level)), "link " + link + ": " + std::string(text));
    };
    callbacks.post = [](plugin::severity, std::string_view, const plugin::field_map&) {};
    auto made = plugin::heartbeat_link::create(std::move(*library), setup, callbacks);
    if (!made) return refuse(made.error().message);
    auto timing = timing_of(cluster, config);
    auto fresh = std::make_unique<link>(link{config, std::move(names), {}, text_of(cluster, wanted), std::move(*made)});
    fresh->beat_period = timing.beat_period;
    fresh->shortest_period = 2 * timing.frame;
    fresh->slow = timing.frame.count() > 0;
    auto opened = fresh->transport.open(boot_now());
    if (!opened) tell.log("warning", "link " + config.name + ": " + opened.error().message);
    return fresh;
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

void links::worker::everywhere(const std::string& to, frame_kind frame, bytes body) {
    auto sealed = sealing.seal(frame, std::move(body), to);
    for (auto& item : list) {
        if (to.empty()) {
            put(*item, plugin::heartbeat_link::all_peers, send_kind::log, sealed);
        } else {
            greet_outsider(*item, to);
            put(*item, to, send_kind::log, sealed);
        }
    }
}

// The next one comes by the new period: others have it already.
void links::worker::beats_every(duration period, time_point now) {
    beat_period = period;
    next_beat = std::min(next_beat, now + period);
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
    return next;
}

// One beat, the same bytes on every link that is due.
void links::worker::send_beat(const bytes& published, duration waited, time_point now, bool all) {
    auto sealed = sealing.seal(frame_kind::beat, node::beat_to_send(published, waited, boot_now()));
    for (auto& item : list) {
        bool due = now + beat_period / 4 >= item->next_beat;
        if (!due && !(all && !item->slow)) continue;
        // By the same clock as the beats: one that came late must not make the next one look early, and be left out.
        auto period = std::min(item->beat_period, std::max(beat_period, item->shortest_period));
        if (due) item->next_beat = std::max(item->next_beat + period, now + period / 2);
        for (auto end : audience_on(*item)) {
            put(*item, end, send_kind::beat, sealed);
            if (now < known_at && !item->slow) greet(*item, end);
        }
        greet_next(*item, says_hello ? &sealed : nullptr);
    }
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
    }
}

// An answer shows that the other node is there at this very end. The log's entry names what was asked.
void links::worker::probe(link& on) {
    for (std::size_t i = 0; i < on.names.size(); ++i) {
        if (!on.current[i] || on.names[i] == name || !is_in_audience(on, on.names[i])) continue;
        auto body = with_time(boot_now()) + with_time(time_point{duration{static_cast<std::int64_t>(since.value)}});
        put(on, static_cast<std::uint32_t>(i), send_kind::log,
            sealing.seal(frame_kind::ping, std::move(body), on.names[i]));
    }
}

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
        if (is_greeting(data)) {
            greeted(from, data, now);
            continue;
        }
        auto opened = sealing.open(data, from.session);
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
    if (std::find(from.names.begin(), from.names.end(), heard->sender) == from.names.end()) {
        auto has_it = [&heard](const auto& on) { return !ends_of(*on, heard->sender).empty(); };
        if (std::none_of(list.begin(), list.end(), has_it)) unlisted[heard->sender] = now;
        return;
    }
    if (heard->by_next) talk.follow(now);
    if (heard->is_new_holder) tell.log("info", "gives its session key to a new daemon of " + heard->sender);
    if (heard->is_new_session)
        tell.log("info", "accepts a new session of " + heard->sender + " on link " + from.config.name);
    talk.greeted_by(heard->sender);
    for (auto& item : list) {
        if (item->slow && !heard->for_slow_links) continue;
        for (const auto& answer : heard->answers)
            for (auto end : ends_of(*item, heard->sender)) give(*item, end, send_kind::log, answer);
    }
}

void links::worker::about_keys(time_point now) {
    talk.tick(now);
    // What comes in short form counts for the last session that was named.
    if (sealing.goes_over(now))
        for (auto& item : list) item->sent = 0;
    if (sealing.forgets(now)) tell.log("info", "who has only the former key is not heard any more");
}

void links::worker::take(link& from, const seals::opened& item, time_point now) {
    // Taken out of the configuration since its session became known.
    if (std::find(from.names.begin(), from.names.end(), item.sender) == from.names.end()) return;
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
        peer.heard = now;
        if (item.kind == frame_kind::beat) {
            peer.beat = now;
            peer.beats.count(now);
        }
        if (!data) return control(from, item, now);
    }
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
            talk.pong_heard(item, sent);
        }
        auto probed = std::string_view(body).substr(std::min(body.size(), session_bytes + node::send_time_size));
        if (since && probed == with_time(time_point{duration{static_cast<std::int64_t>(since.value)}}))
            reached.insert(item.sender);
    }
}

bool links::worker::has_brought(const link& on, const std::string& peer, time_point now,
                                time_point peer_record::*what) {
    auto found = on.peers.find(peer);
    return found != on.peers.end() && found->second.*what >= now - 4 * on.beat_period - duration{1'000'000};
}

// A link that passes only pings would not keep the peer alive. So while some link brings its beats, only beats count.
time_point peer_record::*links::worker::sign_of_life(const std::string& peer, time_point now) const {
    auto beats = [&](const auto& on) { return has_brought(*on, peer, now, &peer_record::beat); };
    return std::any_of(list.begin(), list.end(), beats) ? &peer_record::beat : &peer_record::heard;
}

// Nothing fails while another link works; the next fault would cut the node off. Of who is heard nowhere a link says
// nothing.
bool links::worker::is_dead(link& item, time_point now) const {
    constexpr duration patience{10'000'000};
    bool here = false;
    bool elsewhere = false;
    for (const auto& peer : item.names) {
        if (peer == name) continue;
        // A dead link works again only when beats come over it.
        auto sign = item.dead && is_in_audience(item, peer) ? &peer_record::beat : sign_of_life(peer, now);
        here = here || has_brought(item, peer, now, sign);
        elsewhere = elsewhere ||
                    std::any_of(list.begin(), list.end(), [&](const auto& on) { return has_brought(*on, peer, now); });
    }
    if (here || (!elsewhere && !item.dead)) item.quiet_since = never;
    if (!here && elsewhere) item.quiet_since = std::min(item.quiet_since, now);
    // It works again when something comes over it, not when the others are silent as well.
    item.dead = !here && (item.dead || (item.quiet_since != never && now - item.quiet_since > patience));
    return item.dead;
}

// Faults of our own links are reported at once, or this node would think that the others are dead (D5).
void links::worker::tell_faults(time_point at) {
    node::links_seen now;
    now.links.assign(unusable.begin(), unusable.end());
    for (const auto& item : list) {
        auto state = item->transport.link_state();
        auto text = state.text.empty() ? std::string("down") : without_controls(std::move(state.text));
        now.links.emplace_back(item->config.name, state.local_fault ? std::move(text) : std::string());
        auto is_heard = [&](const std::string& peer) { return has_brought(*item, peer, at); };
        if (item->names.size() > 1 && std::none_of(item->names.begin(), item->names.end(), is_heard))
            now.quiet.insert(item->config.name);
        for (const auto& peer : item->names)
            if (peer != name && is_in_audience(*item, peer) && !is_heard(peer)) now.missed.insert(peer);
    }
    now.since = since;
    now.reached.assign(reached.begin(), reached.end());
    for (auto& item : list)
        if (is_dead(*item, at)) now.dead.push_back(item->config.name);
    constexpr duration lately{60'000'000};  // few of their datagrams come through
    std::erase_if(unlisted, [&](const auto& item) { return at - item.second > lately; });
    for (const auto& [node, when] : unlisted) now.unlisted.push_back(node);
    if (now.links == told.links && now.since == told.since && now.reached == told.reached && now.dead == told.dead &&
        now.unlisted == told.unlisted && now.quiet == told.quiet && now.missed == told.missed)
        return;
    told = now;
    tell.seen(std::move(now));
}

std::vector<link_status> links::worker::status(time_point now) const {
    std::vector<link_status> out_list;
    for (const auto& item : list) {
        auto state = item->transport.link_state();
        link_status one{item->config.name, item->config.plugin,
                        state.local_fault, without_controls(state.text),
                        item->beat_period, {}};
        for (const auto& param : item->config.params)
            if (param.name == "port" && one.plugin == "heartbeat-udp") one.udp_port = param.value;
        for (const auto& peer : std::set<std::string>(item->names.begin(), item->names.end())) {
            // No beats are expected of a learner that gets none from us. Without a cluster all are of interest.
            if (peer == name || (!says_hello && !is_in_audience(*item, peer))) continue;
            auto found = item->peers.find(peer);
            peer_status status;
            status.name = peer;
            status.loss_percent = 100;
            if (found != item->peers.end()) {
                const auto sign = sign_of_life(peer, now);
                status.heard = found->second.*sign;
                status.unreadable = found->second.unreadable;
                status.round_trip = found->second.round_trip;
                if (has_brought(*item, peer, now, &peer_record::beat) || (sign == &peer_record::heard && !item->dead))
                    status.loss_percent = found->second.beats.percent(now, item->beat_period);
            }
            one.peers.push_back(std::move(status));
        }
        out_list.push_back(std::move(one));
    }
    return out_list;
}

}  // namespace mainstay::runtime
