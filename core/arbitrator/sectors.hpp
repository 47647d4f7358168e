// The bytes of an arbitrator on a shared disk. Block 0 is the head; only node N writes block 1 + N. The content of a
// block lies in its first 512 bytes, which a disk writes atomically. Blocks are 4096 bytes apart, so that no device has
// to rewrite a neighbouring block. The code is pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "consensus/arbiter.hpp"

namespace mainstay::arbitrator {

inline constexpr std::size_t block_bytes = 4096;
inline constexpr std::size_t atomic_bytes = 512;
inline constexpr std::uint32_t slots_default = 128;  // node ids from 1 to 127; 528 KiB with the head
inline constexpr std::uint32_t slots_max = 4096;

[[nodiscard]] constexpr std::uint64_t device_bytes(std::uint32_t slots) {
    return std::uint64_t{block_bytes} * (1 + std::uint64_t{slots});
}
[[nodiscard]] constexpr std::uint64_t slot_offset(std::uint32_t slot) {
    return std::uint64_t{block_bytes} * (1 + std::uint64_t{slot});
}

struct disk_head {
    cluster_id cluster;  // 0 until a cluster reports a voter set that names this store
    store_id store;      // random, made when the device was formatted
    std::uint32_t slots = 0;
    auto operator<=>(const disk_head&) const = default;
    MAINSTAY_FIELDS(cluster, store, slots)
};

// A ballot is (counter, node). So it is unique, and any node can outbid any other.
struct ballot {
    std::uint64_t counter = 0;
    node_id node;
    auto operator<=>(const ballot&) const = default;
    MAINSTAY_FIELDS(counter, node)
};

// One node's part in the decision which half gets a version.
struct disk_entry {
    ballot promised;                    // the node takes part in no lower ballot
    ballot accepted;                    // 0 = none yet
    consensus::arbiter_grant proposal;  // its version; the half counts once `accepted` is set
    auto operator<=>(const disk_entry&) const = default;
    MAINSTAY_FIELDS(promised, accepted, proposal)
};

struct disk_slot {
    store_id store;
    cluster_id cluster;  // 0 until its node writes the slot
    node_id owner;
    std::uint64_t sequence = 0;
    std::uint64_t floor = 0;          // the highest version that its node has reported
    std::vector<disk_entry> entries;  // ascending by version
    auto operator<=>(const disk_slot&) const = default;
    MAINSTAY_FIELDS(store, cluster, owner, sequence, floor, entries)
};

// These return whole blocks. slot_block() returns nothing if the slot does not fit into one atomic write.
[[nodiscard]] bytes head_block(const disk_head& head);
[[nodiscard]] std::optional<bytes> slot_block(const disk_slot& slot);

// The error says what is wrong with the block, not where it is.
[[nodiscard]] result<disk_head> read_head(std::string_view block);
[[nodiscard]] result<disk_slot> read_slot(std::string_view block, const disk_head& head, std::uint32_t slot);

// Summarises a whole device for people: the highest floor, and each half that a node has accepted last. The error names
// the block.
[[nodiscard]] result<consensus::arbiter_record> read_record(std::string_view device);

// The bytes of a freshly formatted device. Unused slots are marked too, so a slot of zeros means lost data.
[[nodiscard]] bytes format_image(const disk_head& head);

}  // namespace mainstay::arbitrator
