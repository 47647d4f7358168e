// The messages between nodes and mainstay-arbitrator: one sealed datagram each way. It is safe to repeat a question, or
// for anybody to replay an old one: it gets what it got before, or less.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "arbitrator/request.hpp"
#include "secret/key.hpp"

namespace mainstay::arbitrator {

inline constexpr std::uint16_t port_default = 5406;
inline constexpr std::size_t datagram_max = 1400;

struct question_id {
    std::uint64_t high = 0;
    std::uint64_t low = 0;
    auto operator<=>(const question_id&) const = default;
    MAINSTAY_FIELDS(high, low)
};

struct question {
    enum class kind : std::uint8_t { grant, told, status, count_ } what = kind::status;
    question_id id;     // random; the reply carries it back
    call_request call;  // of grant and told
    MAINSTAY_FIELDS(what, id, call)
};

// One cluster, for `hactl arbitrator status`.
struct cluster_view {
    consensus::arbiter_record record;
    node_id last_node;             // the node that asked last
    std::uint32_t last_age_s = 0;  // seconds since then; known only since the server's start
    MAINSTAY_FIELDS(record, last_node, last_age_s)
};

// These count from the server's start.
struct counters {
    std::uint64_t received = 0;
    std::uint64_t unknown_key = 0;  // sealed with an unknown key, or not a message at all
    std::uint64_t forged = 0;       // names a known key, but does not open with it
    std::uint64_t senseless = 0;    // opens, but the content is not understood
    std::uint64_t granted = 0;
    std::uint64_t refused = 0;
    MAINSTAY_FIELDS(received, unknown_key, forged, senseless, granted, refused)
};

struct reply {
    question_id id;
    std::string problem;  // why the question has no answer
    consensus::tie_answer granted;
    consensus::tie_told told;
    std::vector<cluster_view> clusters;  // the clusters that use the asker's key
    std::uint32_t left_out = 0;          // the number of clusters that did not fit
    counters counts;
    MAINSTAY_FIELDS(id, problem, granted, told, clusters, left_out, counts)
};

using key_id = std::array<char, 8>;
[[nodiscard]] key_id id_of(const secret::key& key);

enum class direction : char { to_server = 'Q', to_node = 'A' };

// [magic][direction][key id][nonce][XChaCha20-Poly1305]; the head is authenticated too.
[[nodiscard]] bytes seal(const secret::key& key, direction way, std::string_view body);
// Returns the id of the key that sealed the datagram, or nothing if the datagram is not ours.
[[nodiscard]] std::optional<key_id> sealed_with(std::string_view datagram, direction way);
[[nodiscard]] std::optional<bytes> unseal(const secret::key& key, direction way, std::string_view datagram);

}  // namespace mainstay::arbitrator
