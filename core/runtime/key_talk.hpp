// What the nodes say to each other while the cluster's key changes. It runs on the heartbeat thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/key_spread.hpp"
#include "runtime/seal.hpp"

namespace mainstay::runtime {

// News about a change of the cluster's key (key_change.hpp).
struct key_offered {
    std::string from;
    seal_key key;
};
struct next_key_used {};      // by another node
struct next_key_given_up {};  // by the node that has offered it
struct key_use_end {
    std::vector<std::string> missing;  // the nodes that were not seen to use this node's new key
};
using key_news = std::variant<key_offered, key_spread_end, next_key_used, next_key_given_up, key_use_end>;

class key_talk {
public:
    struct handlers {
        std::function<void(const std::string& to, frame_kind, bytes)> send;  // on all links; "" = to all nodes
        std::function<void(key_news)> tell;
        std::function<void(time_point)> session_began;
        std::function<void(const std::string& to, const bytes& datagram)> greet;  // on the fast links
    };
    key_talk(std::string own_name, seals& sealing, handlers out)
        : name_(std::move(own_name)), sealing_(sealing), out_(std::move(out)) {}

    // The former daemon may have confirmed a next key, and the node that has offered it counts on that.
    void resume(const cluster_keys& keys, time_point now);
    void spread(const seal_key& item, const std::vector<std::string>& nodes, time_point now);
    void use_spread_key(const std::vector<std::string>& nodes, time_point now);
    // An offered key is on the disk now. Meanwhile it may have come into use, or another offer may have replaced it.
    void stored(const seal_key& item);
    // Another node uses the next key already.
    void follow(time_point now);
    void greeted_by(const seals::greeted& word, time_point now);
    // The sender has answered the ping that this node sent at `asked`.
    void pong_heard(const seals::opened& pong, time_point asked);
    // Takes a frame about keys. Returns false for an offer that this session can't open, or that may be old. The caller
    // then pings the sender, so that its next offer counts.
    [[nodiscard]] bool take(const seals::opened& item, time_point now);
    void tick(time_point now);

private:
    // The frames of `session` after `counter` were sealed later than `at`.
    struct dated_counter {
        session_id session{};
        std::uint64_t counter = 0;
        time_point at = time_point::min();
    };

    [[nodiscard]] bool is_fresh(const seals::opened& offer, time_point now) const;
    void use_next(time_point now);
    void drop_next();

    std::string name_;
    seals& sealing_;
    handlers out_;
    key_spread spreading_;
    key_spread watching_;  // who uses the key that was spread
    next_key coming_;
    std::map<std::string, dated_counter> dates_;  // by sender
};

}  // namespace mainstay::runtime
