// The heartbeat thread (architecture.md section 4): all links of this node, sealing, the beat.
// It repeats the core's beat template with its own send time, and says only that the machine lives when the core's
// last turn is too old. Received data goes to the core as it is opened; only the first copy counts.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "model/config.hpp"
#include "node/io.hpp"
#include "runtime/key_talk.hpp"
#include "runtime/seal.hpp"

namespace mainstay::runtime {

struct peer_status {
    std::string name;
    time_point heard = time_point::min();
    time_point unreadable = time_point::min();  // the newest datagram that this node's key does not fit
    duration round_trip{0};                     // 0 = not measured yet
    double loss_percent = 0;
    bool gives_no_answer = false;  // it is heard, but the last pings to it were not answered
};

struct link_status {
    std::string name;
    std::string plugin;
    bool local_fault = false;
    std::string text;  // what is wrong
    duration beat_period{0};
    std::vector<peer_status> peers;
    std::string udp_port;  // empty for other kinds of links
};

// Returns time_point::min() if no link has brought anything from that node.
[[nodiscard]] time_point last_heard(const std::vector<link_status>& links, const std::string& name);

// Datagrams come from these nodes that the key of this node does not fit.
[[nodiscard]] std::set<std::string> nodes_with_other_key(const std::vector<link_status>& links, time_point now);

// The result of status() is at most this old.
inline constexpr duration link_status_period{200'000};

// The first configuration is in force. The links of the others stay in use beside its links (model/links_in_use.hpp).
struct wanted_links {
    std::vector<cluster_config> configurations;
    // The log entry that brought the new links of the first configuration; every node has to answer over them. 0 = its
    // links are not new.
    log_index since;
};

// All are called on the heartbeat thread. `seen` tells what is wrong on this machine, whenever it changes. If
// that thread hangs, publish() calls `seen`.
struct link_handlers {
    std::function<void(std::vector<node::datagram>)> received;
    std::function<void(node::links_seen)> seen;
    std::function<void(key_news)> keys;
    std::function<void(std::string severity, std::string text)> log;
};

class links {
public:
    links(const std::string& own_name, const cluster_keys& keys, std::string plugin_dir, link_handlers tell);
    ~links();
    links(const links&) = delete;
    links& operator=(const links&) = delete;

    // Call this from the core's thread. Unchanged links keep running.
    void configure(wanted_links wanted);
    void publish(node::publish_beat item);
    void send(node::send item);
    // Sends the key to each of these nodes, until all have taken it or the time is up.
    void spread_key(const seal_key& item, std::vector<std::string> nodes);
    void accept_key(const seal_key& next);
    void key_taken(const std::string& from, const seal_key& item);
    // Uses the key that was spread, and watches until each of these nodes does too or the time is up.
    void use_next_key(std::vector<std::string> nodes);
    // The log says that the key of this name is in use, and that these nodes have not got it.
    void key_changed(std::string key, std::set<std::string> without);
    [[nodiscard]] std::vector<link_status> status() const;
    [[nodiscard]] std::uint64_t refused_frames() const;

private:
    struct link;
    struct worker;
    void run();
    void nudge() const;
    void watch_thread(duration passed, duration patience);
    void ask(std::function<void(worker&)> what);

    struct shared;
    std::unique_ptr<shared> shared_;
    std::unique_ptr<worker> worker_;
    int event_fd_ = -1;
    std::thread thread_;
};

}  // namespace mainstay::runtime
