// A message that is larger than a link's frame travels in pieces. When no answer comes, its sender sends it again. If
// the second copy has the same bytes, its pieces fill the gaps of the first. So a large message gets through a link
// that loses some datagrams, although no copy arrives whole. Memory is bounded, whatever arrives.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "node/peers/wire.hpp"

namespace mainstay::node {

// Sizes of datagrams. The first is below every common MTU, with room for sealing; the second fits any IPv4 path.
inline constexpr std::size_t piece_network = 1200;
inline constexpr std::size_t piece_thin = 400;
inline constexpr std::size_t piece_header = 32;
// A larger message is not sent at once, but step by step (shipments.hpp).
inline constexpr std::size_t sent_at_once_max = 9'000;

// The pieces of `message`, each at most `piece_bytes` of payload.
[[nodiscard]] std::vector<fragment> split(std::string_view message, std::size_t piece_bytes);

// Names a message by what is in it, and by how it is cut.
[[nodiscard]] std::uint64_t name_of_whole(std::string_view message, std::size_t piece_bytes);

// A serial cable takes a large message a few pieces at a time. Each repetition goes on where the last one has ended.
struct slow_message {
    std::uint64_t whole = 0;
    std::uint32_t next = 0;
    time_point free = time_point::min();  // the line has taken the pieces before
    MAINSTAY_FIELDS(whole, next, free)
};

class reassembly {
public:
    // The whole message once its last piece is here; more than once when it was sent more than once.
    [[nodiscard]] std::optional<bytes> add(node_id from, boot_id boot, const fragment& piece);
    [[nodiscard]] pieces_answer answer(node_id from, boot_id boot, const pieces_question& asked) const;

    MAINSTAY_FIELDS(open_, completed_)

private:
    struct partial {
        boot_id boot;
        std::uint64_t whole = 0;
        std::uint32_t count = 0;
        std::map<std::uint32_t, bytes> pieces;  // only what is here: a count is a claim
        std::uint64_t size = 0;
        MAINSTAY_FIELDS(boot, whole, count, pieces, size)
    };
    // A sender has few messages under way; the one that has rested longest gives way.
    static constexpr std::size_t open_per_sender_max = 4;
    static constexpr std::size_t senders_max = 64;
    std::map<node_id, std::vector<partial>> open_;
    std::map<node_id, std::uint64_t> completed_;  // the last large message of each sender
};

}  // namespace mainstay::node
