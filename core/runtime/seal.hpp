// Sealing of everything that nodes say to each other (D7).
//
// A daemon makes a key of its own when it starts, for its session: all that it says is sealed with that one. It is told
// to each node that shows that it has the cluster's key, for that node alone (secret::agree). So who finds the
// cluster's key later opens nothing that he has recorded. The cluster's key seals three kinds of greetings only:
// `hello` names a session, a `challenge` asks who does not know it, and the `echo` of a fresh challenge brings the
// session's key and counter. Without them old sessions, or old frames, could be replayed to a restarted receiver.
//
// One thread, no clock.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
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

// What a link puts on the wire. A fast link sends [0][session][counter][sealed]; a slow point-to-point one sends the
// session with the first and every 16th frame and else [1][low 4 bytes of the counter][sealed]. A greeting is
// [2][sealed].
[[nodiscard]] bytes long_form(std::string_view sealed);
[[nodiscard]] bytes short_form(std::string_view sealed);
[[nodiscard]] bool is_greeting(std::string_view datagram);

struct session {
    session_id id{};
    seal_key key{};
    std::uint64_t counter = 0;
};
[[nodiscard]] session new_session();

// A new key is accepted by all before one of them uses it.
struct cluster_keys {
    seal_key key{};
    std::optional<seal_key> next;
};

class seals {
public:
    seals(const cluster_keys& keys, const session& own, std::string name);

    // With `to`, a copy that somebody carries to another node does not open there.
    [[nodiscard]] bytes seal(frame_kind kind, bytes body, const std::string& to = {});
    // Called often. A frame that a newer one has overtaken is `overdue` from half a second to a second later.
    void time_passes(time_point now);
    [[nodiscard]] const session_id& session_now() const { return own_.id; }
    // Whole datagrams, for all: of each session that others have to know.
    [[nodiscard]] std::vector<bytes> hello() const;

    struct opened {
        frame_kind kind = frame_kind::data;
        bytes body;
        std::string sender;  // node name
        session_id session{};
        std::uint64_t counter = 0;
        bool first_copy = false;  // this counter was not seen before
        bool overdue = false;
    };
    // `link_session` is the newest session heard in long form on this link, for short forms; it is updated. Nothing for
    // what no known session has said.
    [[nodiscard]] std::optional<opened> open(std::string_view datagram, std::optional<session_id>& link_session);

    struct greeted {
        std::string sender;
        std::vector<bytes> answers;  // whole datagrams for the sender
        bool by_next = false;        // it uses the next key already
    };
    // Nothing for what no key of ours has sealed.
    [[nodiscard]] std::optional<greeted> hear(std::string_view datagram, time_point now);

    // For one node alone: others that know this session can't open it. Nothing if that node is not known.
    [[nodiscard]] std::optional<bytes> seal_for(const std::string& node, std::string_view text) const;
    [[nodiscard]] std::optional<bytes> open_from(const session_id& sender, std::string_view sealed) const;

    // ---- another key for the cluster, while all goes on ----
    void accept(const seal_key& next) { keys_.next = next; }
    void drop_next() { keys_.next.reset(); }
    // Everybody accepts it. A session begins beside the present one, which others know soon, and the former key opens
    // nothing any more: who has only that is not heard from some seconds later.
    void use_next(const session& own, time_point now);
    // Once: the new session speaks from now on.
    [[nodiscard]] bool goes_over(time_point now);
    // Once: whom only the former key had introduced is not known any more.
    [[nodiscard]] bool forgets(time_point now);

    [[nodiscard]] std::uint64_t failures() const { return failures_; }

private:
    struct window {
        std::string sender;
        seal_key key{};
        seal_key half{};                  // its end of the agreement
        seal_key introduced_by{};         // the cluster's key then
        std::uint64_t introduced_at = 0;  // its counter then: frames up to this one may be a recording
        bool spoke = false;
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
    [[nodiscard]] std::optional<bytes> ask(const seal_key& with, const session_id& who, time_point now);
    [[nodiscard]] std::optional<bytes> answer(const seal_key& with, const greeting& asked) const;
    [[nodiscard]] bool is_to_answer(const greeting& asked, time_point now);
    void trust(const seal_key& with, const greeting& echo, time_point now);

    cluster_keys keys_;
    session own_;
    std::optional<session> coming_;
    time_point goes_over_ = never;
    time_point forgets_ = never;
    time_point ages_ = time_point::min();
    secret::half half_;
    std::string name_;
    std::map<session_id, window> known_;
    std::map<session_id, challenge> challenged_;
    std::map<bytes, challenge> answered_;  // challenges of others, by their random bytes
    std::uint64_t failures_ = 0;
};

}  // namespace mainstay::runtime
