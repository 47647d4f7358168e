// Sealing of everything that nodes say to each other (D7).
//
// When a daemon starts, it makes a session key, and seals all its messages with it. It sends that key to each node that
// proves that it has the cluster's key, sealed for that node alone (secret::agree). So an attacker who gets the
// cluster's key later can't open recorded traffic, unless they can still ask that daemon. The cluster's key seals only
// three kinds of greetings: `hello` names a session, a node that does not know the session sends a `challenge`, and the
// `echo` of a fresh challenge carries the session's key and counter. Without this, old sessions or old frames could be
// replayed to a restarted receiver.
//
// One thread, no clock.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/codec.hpp"
#include "base/time.hpp"
#include "secret/box.hpp"

namespace mainstay::runtime {

using seal_key = secret::key;
using session_id = std::array<unsigned char, 16>;

enum class frame_kind : std::uint8_t {
    data,
    beat,
    ping,
    pong,
    key_offered,
    key_taken,
    key_refused,
    key_given_up,
    count_
};

struct frame {
    frame_kind kind = frame_kind::data;
    bytes body;
    MAINSTAY_FIELDS(kind, body)
};

// Sealed bytes before they are cut for a link: [session 16][counter 8][tag and ciphertext].
inline constexpr std::size_t session_bytes = 16;
inline constexpr std::size_t counter_bytes = 8;

// The forms on the wire. A fast link sends [0][session][counter][sealed]. A slow point-to-point link sends that form
// for the first and every 16th frame, and otherwise [1][low 4 bytes of the counter][sealed]. A greeting is [2][sealed].
[[nodiscard]] bytes long_form(std::string_view sealed);
[[nodiscard]] bytes short_form(std::string_view sealed);
[[nodiscard]] bool is_greeting(std::string_view datagram);

struct session {
    session_id id{};
    seal_key key{};
    std::uint64_t counter = 0;
};
[[nodiscard]] session new_session();

// All nodes accept a new key before any node uses it.
struct cluster_keys {
    seal_key key{};
    std::optional<seal_key> next;
    duration next_age{};  // since it was offered last
};

class seals {
public:
    seals(const cluster_keys& keys, const session& own, std::string name);

    // With `to`, only that node can open the frame; a copy replayed to another node does not open.
    [[nodiscard]] bytes seal(frame_kind kind, bytes body, const std::string& to = {});
    // Call this often. A frame becomes `overdue` half a second to a second after a newer one has overtaken it.
    void time_passes(time_point now);
    // A challenge ends after a second. Slow links may ask for up to five.
    void expect_echoes_within(duration time);
    [[nodiscard]] const session_id& session_now() const { return own_.id; }
    // Returns whole datagrams to send to all nodes, one for each of our sessions that they have to know.
    [[nodiscard]] std::vector<bytes> hello() const;

    struct opened {
        frame_kind kind = frame_kind::data;
        bytes body;
        std::string sender;  // node name
        session_id session{};
        std::uint64_t counter = 0;
        bool first_copy = false;  // this counter was not seen before
        bool overdue = false;
        bool far_behind = false;  // the session is so far ahead that this frame can never count
    };
    // `link_session` is the newest session heard in long form on this link. Short forms use it, and this call updates
    // it. Returns nothing if no known session has sealed the datagram.
    // A copy that the link will not deliver must not use up the turn of the real one: that of a node which is not
    // `on_link` is not opened, and an overdue one is no `first_copy`, except on a slow link.
    [[nodiscard]] std::optional<opened> open(std::string_view datagram, std::optional<session_id>& link_session,
                                             bool by_slow_link = true, const std::vector<std::string>& on_link = {});

    struct greeted {
        std::string sender;
        std::vector<bytes> answers;  // whole datagrams for the sender
        bool by_next = false;        // the sender already uses the next key
        bool is_new_holder = false;  // the answers give the session's key to a daemon that did not have it
        // Anybody can replay greetings on a network, and the answers would fill a serial line. So few go there, unless
        // the greeting has come over such a line.
        bool for_slow_links = false;
        // A node answers under the key of the question, which may be only its next one. A hello has the key in use.
        bool is_hello = false;
        bool is_new_session = false;  // it may speak as the sender from now on
    };
    // Returns nothing if none of our cluster keys has sealed the datagram. `on_link` names the nodes of the link, if it
    // is not empty. The greeting of another node changes nothing, or its replay would use up the turn of the real one.
    [[nodiscard]] std::optional<greeted> hear(std::string_view datagram, time_point now, bool by_slow_link = false,
                                              const std::vector<std::string>& on_link = {});

    // Somebody with the key may have left their own half under a node's name, and could read from a recording what is
    // sealed for that node. After this call, seal_for() uses a session only when its daemon has answered again.
    void doubt_halves();
    void doubt_half_of(const session_id& sender);
    // Returns the whole datagrams that ask for those answers.
    [[nodiscard]] std::vector<bytes> challenges_for(const std::string& node, time_point now);
    // Seals for one node alone: other nodes that know this session can't open it. Returns nothing for a node
    // that has not shown the present key.
    [[nodiscard]] std::optional<bytes> seal_for(const std::string& node, std::string_view text) const;
    [[nodiscard]] std::optional<bytes> open_from(const session_id& sender, std::string_view sealed) const;

    // ---- changing the cluster's key while the cluster runs ----
    void accept(const seal_key& next) { keys_.next = next; }
    [[nodiscard]] bool is_next(std::string_view name) const {
        return keys_.next && secret::name_of(*keys_.next) == name;
    }
    void drop_next() { keys_.next.reset(); }
    // Call this when all nodes accept the next key. A new session begins beside the present one, and the others soon
    // learn it. The former key opens nothing any more, so a node that has only that key is no longer heard some seconds
    // later.
    void use_next(const session& own, time_point now);
    // Returns true once, when the new session takes over.
    [[nodiscard]] bool goes_over(time_point now);
    // These nodes have not got the key of that name. They count no more at once, and not only with `forgets`.
    void shut_out(const std::string& key, const std::set<std::string>& nodes);
    // Returns true once, when the sessions that only the former key had introduced are forgotten.
    [[nodiscard]] bool forgets(time_point now);

    [[nodiscard]] std::uint64_t failures() const { return failures_; }

private:
    struct window {
        static constexpr std::uint64_t span = 1024;
        std::string sender;
        seal_key key{};
        seal_key half{};                  // the sender's public half of the key agreement
        seal_key introduced_by{};         // the cluster key that introduced the session; none for an older session
        std::uint64_t introduced_at = 0;  // its counter at that time; frames up to it may be replays
        bool spoke = false;
        bool half_in_doubt = false;
        std::uint64_t newest = 0;
        std::uint64_t overdue_below = 0;
        std::uint64_t soon_overdue_below = 0;
        std::array<std::uint64_t, 16> seen{};  // the last 1024 counters
        bool accept(std::uint64_t counter);
    };
    struct challenge {
        bytes random;
        time_point made;
        time_point sent = time_point::min();
    };
    struct greeting;

    [[nodiscard]] bytes write(const seal_key& with, greeting item) const;
    [[nodiscard]] std::optional<bytes> ask(const seal_key& with, const session_id& who, time_point now, duration pause);
    [[nodiscard]] std::optional<bytes> answer(const seal_key& with, const greeting& asked, time_point now) const;
    [[nodiscard]] bool is_to_answer(const greeting& asked, time_point now, duration pause);
    void trust(const seal_key& with, const greeting& echo, time_point now);

    cluster_keys keys_;
    session own_;
    seal_key own_made_under_;  // whoever had that cluster key may have the key of `own_`
    std::optional<session> coming_;
    time_point goes_over_ = never;
    time_point forgets_ = never;
    time_point ages_ = time_point::min();
    duration echo_patience_{0};
    time_point slow_links_free_ = time_point::min();
    secret::half half_;
    std::string name_;
    std::map<session_id, window> known_;
    std::map<session_id, challenge> challenged_;
    std::map<bytes, challenge> answered_;  // challenges of others, by their random bytes
    std::set<bytes> key_holders_;          // by our session, and their public half and name
    std::set<std::string> shut_out_;       // while this node still uses the former key
    std::uint64_t failures_ = 0;
};

}  // namespace mainstay::runtime
