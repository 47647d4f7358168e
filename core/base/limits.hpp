// How much of anything there may be. Every limit has its reason, and is asked before something goes into the log: what
// is over one is refused whole, in words.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/allowance.hpp"
#include "base/time.hpp"

namespace mainstay::limits {

// A hand-written cluster of 300 packages stays below 200 KiB; more is a wrong file.
inline constexpr std::size_t file_bytes = 1U << 20U;
inline constexpr std::size_t files = 1024;
// Longest useful line: a service command with a few paths.
inline constexpr std::size_t line_bytes = 4096;
// After this many problems a report stops helping; the rest is counted.
inline constexpr std::size_t problems = 200;

inline constexpr std::size_t name_chars = 39;  // as in Serviceguard
// quorum.md R8: more voters cost more than they bring; the rest are learners.
inline constexpr std::size_t voters = 7;
inline constexpr std::size_t nodes = 64;
inline constexpr std::size_t packages = 300;           // as in Serviceguard
inline constexpr std::uint32_t priority_max = 3000;    // as in Serviceguard
inline constexpr std::size_t capacities = 4;           // per node, as in Serviceguard
inline constexpr std::size_t generic_resources = 100;  // different ones in a cluster, as in Serviceguard
inline constexpr std::size_t services_per_package = 100;
inline constexpr std::size_t resources_per_package = 100;
inline constexpr std::size_t addresses_per_package = 200;
inline constexpr std::size_t interfaces_per_node = 30;  // as in Serviceguard
inline constexpr std::size_t links = 8;                 // every beat goes out on each of them
inline constexpr std::size_t plugin_instances = 64;     // per kind
inline constexpr std::size_t params_per_instance = 64;
// The values of a package's pev_ variables: each of its processes gets them, and Linux takes 2 MiB at most.
inline constexpr std::size_t variables_bytes = 256U << 10U;

// Below this, gaps that a hypervisor makes (35-42 ms measured) look like deaths.
inline constexpr duration member_timeout_min{40'000};
inline constexpr duration member_timeout_max{300'000'000};  // as in Serviceguard
inline constexpr duration heartbeat_interval_min{1'000};
// Fewer than this many beats per member_timeout, and one lost datagram is half a death.
inline constexpr int beats_per_timeout_min = 4;
inline constexpr duration probe_interval_min{1'000'000};  // of a fencing device
// The guard feeds it every quarter of this; pauses of a loaded machine must not look like a dead guard.
inline constexpr duration watchdog_timeout_min{2'000'000};
// Longer, and a package that waits for it is better started by hand.
inline constexpr duration watchdog_timeout_max{300'000'000};
inline constexpr duration script_timeout_max{4'294'000'000};  // as in Serviceguard

// ---- what is asked for and written down ----

// One entry of the log: the largest configuration, the numbers of its nodes and the plan that it was shown in.
inline constexpr std::size_t entry_bytes = file_bytes + (64U << 10U);
// Entries since the last snapshot, all together: a daemon that starts reads them before it says a word.
inline constexpr std::size_t log_bytes = 3U << 20U;
// ... and of those before it, which are kept for nodes that are a little behind.
inline constexpr std::size_t log_bytes_kept = 2U << 20U;
// Room on the disk for all of that, one entry more and the snapshot itself; and as much for the database's journal. The
// store has it from its start: others may fill the disk later.
inline constexpr std::size_t store_bytes = 10U << 20U;
static_assert(log_bytes + log_bytes_kept + entry_bytes + 3 * file_bytes < store_bytes);
// What one node sends another in pieces: an entry with what goes along, or a part of a snapshot.
inline constexpr std::size_t message_bytes = 4U << 20U;
static_assert(entry_bytes + (512U << 10U) < message_bytes, "what may be written down can be sent");
// Every other command: a few names and a reason.
inline constexpr std::size_t command_bytes = 16U << 10U;
// A text from a script or a plugin, as it is kept for history. More is for its log.
inline constexpr std::size_t said_bytes = 1024;
// A request to the administration API: a configuration with its comments. It is read between two heartbeats.
inline constexpr std::size_t request_bytes = 2U << 20U;
// ... and as many values, of which each costs more to read than its bytes do.
inline constexpr std::size_t request_values = 20'000;
inline constexpr std::size_t connections = 200;  // to the administration socket

// ---- how often ----

// Events of one plugin instance: each is an entry on every disk, and one of the few thousand that history keeps.
inline constexpr rate events{20, duration{500'000}};
// Lines of one plugin instance in the daemon's log.
inline constexpr rate log_lines{200, duration{100'000}};

}  // namespace mainstay::limits
