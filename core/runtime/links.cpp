#include "runtime/links.hpp"

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/controls.hpp"
#include "model/links_in_use.hpp"
#include "model/timing.hpp"
#include "runtime/clock.hpp"
#include "runtime/links_worker.hpp"
#include "runtime/punctual.hpp"

namespace mainstay::runtime {

namespace {

constexpr duration try_again{5'000'000};             // a link that could not be made
constexpr duration shortest_pause{1'000};            // whatever a plugin wants
constexpr std::size_t sends_bytes_max = 32U << 20U;  // the largest message to each of the others, and more

}  // namespace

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
    ask([next](worker& me) { me.talk.stored(next); });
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
            if (!shared_->wanted && now >= me.next_try) shared_->wanted = me.configured;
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
        if (!alive) me.say_that_machine_lives(beat.data, now);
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
            me.open_needed_links(now);
            me.tell_faults(now);
            me.next_look = now + me.beat_period / 2;
        }
        due = std::min(due, me.next_try);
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

// ---- opening the links -------------------------------------------------------------------------------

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
    if (since != wanted.since) {
        reached.clear();
        probes_began = boot_now();
    }
    since = wanted.since;
    auto in_use = links_in_use(wanted.configurations, name);
    std::map<std::string, std::unique_ptr<link>> had;
    for (auto& item : list) had.emplace(item->text, std::move(item));
    list.clear();
    std::set<std::string> texts;
    for (const auto& item : in_use) texts.insert(text_of(cluster, item));
    std::erase_if(had, [&](const auto& item) { return !texts.contains(item.first) || closed.contains(item.first); });
    auto logged = std::exchange(unusable, {});
    status_of_unusable.clear();
    for (const auto& item : in_use) {
        auto known = had.find(text_of(cluster, item));
        auto next = known != had.end() ? result<std::unique_ptr<link>>(std::move(known->second)) : make(cluster, item);
        if (!next) {
            const auto& why = unusable[item.config.name] = next.error().message;
            if (logged[item.config.name] != why) tell.log("error", "link " + item.config.name + ": " + why);
            link_status down{item.config.name, item.config.plugin, true, without_controls(why), beat_period, {}};
            for (const auto& end : item.ends)
                if (end.node != name && end.current) down.peers.push_back({.name = end.node, .loss_percent = 100});
            status_of_unusable.push_back(std::move(down));
        }
        if (!next || !*next) continue;
        auto& added = *list.emplace_back(std::move(*next));
        added.is_new = item.is_new;
        added.current.clear();
        for (const auto& end : item.ends) added.current.push_back(item.current && end.current);
    }
    // A plugin that no link uses is read from its file again, because an administrator may have replaced it.
    std::erase_if(libraries, [this](const auto& each) {
        return std::none_of(list.begin(), list.end(),
                            [&each](const auto& on) { return on->config.plugin == each.first; });
    });
    // A node without links gets no new configuration. So it has to notice a repair by itself.
    configured = wanted;
    next_try = unusable.empty() ? never : boot_now() + try_again;
}

result<plugin::library> links::worker::library_of(const std::string& plugin) {
    if (auto known = libraries.find(plugin); known != libraries.end()) return known->second;
    auto loaded = plugin::load(plugin_dir + "/" + plugin + ".so");
    if (loaded) libraries.emplace(plugin, *loaded);
    return loaded;
}

result<std::unique_ptr<links::link>> links::worker::make(const cluster_config& cluster, const link_in_use& wanted) {
    const auto& config = wanted.config;
    if (closed.contains(text_of(cluster, wanted)))
        return fail("closed until it is needed, because its plugin " + config.plugin + " blocks the other links");
    plugin::instance_config setup;
    setup.instance = config.name;
    setup.own_node = name;
    for (const auto& param : config.params) setup.params[param.name] = param.value;
    auto library = library_of(config.plugin);
    if (!library) return std::unexpected(library.error());
    std::vector<std::string> names;
    for (const auto& end : wanted.ends) {
        // The plugin tells its ends apart by name.
        bool second = std::ranges::contains(names, end.node);
        plugin::node_values values{end.node + (second ? " (former)" : ""), {}};
        for (const auto& param : end.params) values.params[param.name] = param.value;
        setup.nodes.push_back(std::move(values));
        names.push_back(end.node);
    }
    plugin::host_callbacks callbacks;
    callbacks.log = [this, link = config.name](plugin::severity level, std::string_view text) {
        tell.log(std::string(to_string(level)), "link " + link + ": " + without_controls(std::string(text)));
    };
    callbacks.post = [](plugin::severity, std::string_view, const plugin::field_map&) {};
    auto made = plugin::heartbeat_link::create(std::move(*library), setup, callbacks);
    if (!made) return std::unexpected(made.error());
    auto timing = timing_of(cluster, config);
    auto fresh = std::make_unique<link>(link{config, std::move(names), {}, text_of(cluster, wanted), std::move(*made)});
    fresh->beat_period = timing.beat_period;
    fresh->shortest_period = 2 * timing.frame;
    fresh->slow = timing.frame.count() > 0;
    auto opened = fresh->transport.open(boot_now());
    if (!opened) tell.log("warning", "link " + config.name + ": " + opened.error().message);
    return fresh;
}

}  // namespace mainstay::runtime
