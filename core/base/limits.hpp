// All limits on sizes and counts, each with its reason. They are checked before anything goes into the log. A request
// that exceeds a limit is refused as a whole, with a message.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/allowance.hpp"
#include "base/time.hpp"

namespace mainstay::limits {

// A hand-written cluster of 300 packages stays below 200 KiB, so a larger file is the wrong file.
inline constexpr std::size_t file_bytes = 1U << 20U;
inline constexpr std::size_t files = 1024;
// Longest useful line: a service command with a few paths.
inline constexpr std::size_t line_bytes = 4096;
// A longer list of problems does not help; further problems are only counted.
inline constexpr std::size_t problems = 200;

inline constexpr std::size_t name_chars = 39;  // as in Serviceguard
// More voters cost more than they gain, so all other nodes are learners (quorum.md, R8).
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
inline constexpr std::size_t users_per_policy = 8;  // as in Serviceguard
// The values of a package's pev_ variables. Each of its processes gets them, and Linux allows at most 2 MiB.
inline constexpr std::size_t variables_bytes = 256U << 10U;

// Below this, the pauses that a hypervisor causes (35-42 ms measured) look like the death of a node.
inline constexpr duration member_timeout_min{40'000};
inline constexpr duration member_timeout_max{300'000'000};  // as in Serviceguard
inline constexpr duration heartbeat_interval_min{1'000};
// With fewer beats per member_timeout, very few lost datagrams make a node look dead.
inline constexpr int beats_per_timeout_min = 4;
inline constexpr duration probe_interval_min{1'000'000};  // of a fencing device
// The guard feeds the watchdog four times per timeout. Pauses of a loaded machine must not look like a dead guard.
inline constexpr duration watchdog_timeout_min{2'000'000};
// With a longer timeout, it is faster to start a waiting package by hand.
inline constexpr duration watchdog_timeout_max{300'000'000};
inline constexpr duration script_timeout_max{4'294'000'000};  // as in Serviceguard

// ---- sizes of requests and of the log ----

// One entry of the log. It must hold the largest configuration, the ids of its nodes, and the plan that was shown.
inline constexpr std::size_t entry_bytes = file_bytes + (64U << 10U);
// All entries since the last snapshot. A starting daemon must read them before it sends anything.
inline constexpr std::size_t log_bytes = 3U << 20U;
// The entries before the snapshot that are kept for nodes that are a little behind.
inline constexpr std::size_t log_bytes_kept = 2U << 20U;
// Disk space for both kinds of entries, one more entry and the snapshot; the database's journal gets the same again.
// The store reserves the space when it starts, because others may fill the disk later.
inline constexpr std::size_t store_bytes = 10U << 20U;
static_assert(log_bytes + log_bytes_kept + entry_bytes + 3 * file_bytes < store_bytes);
// The largest message between nodes; it is sent in pieces. It holds an entry with its header, or part of a snapshot.
inline constexpr std::size_t message_bytes = 4U << 20U;
static_assert(entry_bytes + (512U << 10U) < message_bytes, "what may be written down can be sent");
// Any command other than a configuration. It holds a few names and a reason.
inline constexpr std::size_t command_bytes = 16U << 10U;
// History keeps this much of a text from a script or a plugin. Longer texts belong in their log files.
inline constexpr std::size_t said_bytes = 1024;
// One request to the administration API, such as a configuration with its comments. It is parsed between two
// heartbeats.
inline constexpr std::size_t request_bytes = 2U << 20U;
// The number of values in one request. Parsing a value costs more than its bytes suggest.
inline constexpr std::size_t request_values = 20'000;
// Objects and lists inside each other. The time to parse a request grows with its depth times its size.
inline constexpr std::size_t request_depth = 12;
inline constexpr std::size_t connections = 200;  // to the administration socket

// ---- users other than root ----

// Their connections don't count as root's, so they can't take root's place.
inline constexpr std::size_t user_connections = 32;
inline constexpr std::size_t connections_per_user = 8;
// They send no files.
inline constexpr std::size_t user_request_bytes = 16U << 10U;
inline constexpr std::size_t user_request_values = 1000;
// Past entries that `watch` sends at once.
inline constexpr std::size_t user_past_entries = 1000;
// One parameter, such as a reason. It may end up in the history.
inline constexpr std::size_t user_text_bytes = 200;
// The changes of one user. Each is written to every disk, and pushes an older entry out of the history.
inline constexpr rate user_changes{60, duration{2'000'000}};
// The commands of one user that are not done yet. Each is looked at after each entry, also when its client has gone.
inline constexpr std::size_t user_commands_waiting = 16;
// Forecasts and looks into the past, of all users of a node together. Each works on its own copy of the state.
inline constexpr rate user_long_questions{20, duration{500'000}};
inline constexpr std::size_t user_long_questions_waiting = 4;
// The loop searches each answer to a user for words that only root may see.
inline constexpr std::size_t user_forecast_bytes = 512U << 10U;
// The refused changes that a node writes into the history.
inline constexpr rate refusals_told{10, duration{60'000'000}};

// ---- rates ----

// Events of one plugin instance. Each event is written to every disk, and history keeps only a few thousand.
inline constexpr rate events{20, duration{500'000}};
// Lines of one plugin instance in the daemon's log.
inline constexpr rate log_lines{200, duration{100'000}};

// Up to so many nodes each one beats to all others. In a larger cluster two learners don't beat to each other.
inline constexpr std::size_t all_hear_all = 8;

}  // namespace mainstay::limits
