// What nodes say to each other. One datagram = one envelope; large ones travel as fragments
// (fragment.hpp). Sealing is the edge's (D7): what arrives here was made by somebody with the key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/codec.hpp"
#include "cluster/log/commands.hpp"
#include "consensus/types.hpp"
#include "model/rules/programs.hpp"
#include "node/report_message.hpp"

namespace mainstay::node {

inline constexpr std::int64_t age_max_ms = 3'600'000;
// "I heard this life of that node": the send time of its newest beat, and how long ago that beat came in. Beats have to
// stay small enough for a serial cable (D7).
struct heard_entry {
    node_id node;
    boot_id boot;
    time_point echo;
    std::uint32_t age_ms = 0;
    bool direct = false;  // not only through another node
    MAINSTAY_FIELDS(node, boot, echo, age_ms, direct)
};

// What the cluster writes down of a node's life.
struct own_life {
    store_id store;
    std::uint64_t kernel = 0;         // random name of the machine's life
    duration watchdog{0};             // W, as read back; 0 = none armed
    std::uint32_t feature_level = 0;  // the newest that its software reads (D2)
    MAINSTAY_FIELDS(store, kernel, watchdog, feature_level)
};

struct beat {
    static constexpr const char* name_ = "beat";
    std::optional<own_life> life;  // until it is in the log as it is (R7)
    mainstay::term term;           // durable
    bool leader = false;
    bool acknowledges = false;  // leader with a quorum and an entry of its term committed: `heard`
                                // acknowledges leases (R6), up to `newest_package_entry`
    log_index commit;
    log_index newest_package_entry;
    duration lease{0};  // L, or one of the values below
    std::vector<heard_entry> heard;
    // A follower sends this in place of the lease while its reports don't show in the log. No build takes a follower's
    // value for a lease, and older builds would drop a beat with one more field.
    static constexpr duration reports_wait{1};
    static constexpr duration still_looks{2};  // sent in that place until the log has the first look at its programs
    static constexpr duration untold_end{3};   // and while the log shows a package there that has ended with the lease
    // The send time of the newest beat of that life that the sender has heard; min = none.
    [[nodiscard]] time_point echo_for(node_id node, boot_id boot) const;
    MAINSTAY_FIELDS(life, term, leader, acknowledges, commit, newest_package_entry, lease, heard)
};

// Asks the leader to write commands down; repeated until they show in the sender's own log.
struct submit {
    static constexpr const char* name_ = "submit";
    std::vector<cluster::command> commands;  // ascending serials, oldest first
    wall_time sent;                          // by the sender's clock; 0 if the message may be long on its way
    MAINSTAY_FIELDS(commands, sent)
};

// ---- before a cluster exists: nodes are known by name only ---------------------------------------

struct form_hello {  // an empty store says that it is there
    static constexpr const char* name_ = "form_hello";
    std::string name;
    store_id store;
    std::uint64_t kernel = 0;
    std::uint32_t feature_level = 0;
    MAINSTAY_FIELDS(name, store, kernel, feature_level)
};

// A leader takes a node with an empty store in, as a learner (R7). "Two lives": its machine counter goes on
// above any in the log.
struct join_offer {
    static constexpr const char* name_ = "join_offer";
    mainstay::cluster_id cluster;
    node_id node;
    store_id store;  // whom it is meant for
    std::uint32_t machine = 0;
    std::vector<std::pair<node_id, std::string>> names;
    std::string refusal;  // not empty: why it may not join
    MAINSTAY_FIELDS(cluster, node, store, machine, names, refusal)
};

struct form_log {  // the founding entries, for the stores named in them
    static constexpr const char* name_ = "form_log";
    std::vector<consensus::entry> entries;
    MAINSTAY_FIELDS(entries)
};

// Two founders at once would make two clusters. So each node is asked to promise that it founds none itself.
struct founding_question {
    static constexpr const char* name_ = "founding_question";
    std::string name;
    store_id store;
    std::uint64_t attempt = 0;  // of this store, never used again
    MAINSTAY_FIELDS(name, store, attempt)
};

struct founding_promise {
    static constexpr const char* name_ = "founding_promise";
    std::string name;
    store_id store;  // of the founder
    std::uint64_t attempt = 0;
    MAINSTAY_FIELDS(name, store, attempt)
};

struct fragment {
    static constexpr const char* name_ = "fragment";
    std::uint64_t whole = 0;  // names the message, by what is in it
    std::uint32_t index = 0;
    std::uint32_t count = 0;
    bytes data;
    MAINSTAY_FIELDS(whole, index, count, data)
};

// Follows some pieces of a large message (shipments.hpp). Its answer shows that they have left all queues.
struct pieces_question {
    static constexpr const char* name_ = "pieces_question";
    std::uint64_t whole = 0;
    std::uint32_t round = 0;
    MAINSTAY_FIELDS(whole, round)
};

struct pieces_answer {
    static constexpr const char* name_ = "pieces_answer";
    std::uint64_t whole = 0;
    std::uint32_t round = 0;
    bool complete = false;
    std::uint32_t first_missing = 0;
    bytes held;  // one bit for each piece from `first_missing` on; pieces beyond its end count as missing
    MAINSTAY_FIELDS(whole, round, complete, first_missing, held)
};

// The leader says which nodes are heard and do not confirm its entries. The log can't say that: it may stand still.
struct log_stall {
    static constexpr const char* name_ = "log_stall";
    std::vector<node_id> behind;
    bool decides_nothing = false;  // too few voters confirm
    [[nodiscard]] bool empty() const { return behind.empty() && !decides_nothing; }
    MAINSTAY_FIELDS(behind, decides_nothing)
};

// D9: the heartbeat thread sends this in place of the beats while the core has no turn. It is no beat: it renews no
// lease, and delays no election. It only gives the node more time before it counts as lost.
struct machine_lives {
    static constexpr const char* name_ = "machine_lives";
    MAINSTAY_FIELDS()
};

// D5: a node that hears both sides of a broken path passes on what one sends to the other, one hop.
struct relay {
    static constexpr const char* name_ = "relay";
    node_id to;
    bytes data;  // a whole datagram
    MAINSTAY_FIELDS(to, data)
};

// Asks another node about these files. It goes from edge to edge, and uses names because ids exist only in a cluster.
struct program_question {
    static constexpr const char* name_ = "program_question";
    std::string asker;
    std::uint64_t id = 0;
    std::vector<std::string> paths;
    MAINSTAY_FIELDS(asker, id, paths)
};

struct program_answer {
    static constexpr const char* name_ = "program_answer";
    std::string node;
    std::uint64_t id = 0;
    std::vector<program_seen> seen;  // as in the question
    MAINSTAY_FIELDS(node, id, seen)
};

// What does this external script say to `validate` there? Sent like a program_question.
struct validation_question {
    static constexpr const char* name_ = "validation_question";
    std::string asker;
    std::uint64_t id = 0;
    std::string package;
    std::string path;
    std::vector<std::pair<std::string, std::string>> environment;
    MAINSTAY_FIELDS(asker, id, package, path, environment)
};

struct validation_answer {
    static constexpr const char* name_ = "validation_answer";
    std::string node;
    std::uint64_t id = 0;
    validation_seen seen;
    MAINSTAY_FIELDS(node, id, seen)
};

using wire_body =
    std::variant<beat, consensus::message, submit, form_hello, form_log, fragment, relay, join_offer, program_question,
                 program_answer, validation_question, validation_answer, founding_question, founding_promise,
                 report_message, pieces_question, pieces_answer, log_stall, machine_lives>;

struct envelope {
    mainstay::cluster_id cluster;  // 0 = not formed
    node_id from;                  // 0 = not formed
    boot_id boot;
    std::uint64_t lineage = 0;  // R5: the newest certified history the sender's contains
    wire_body body;
    MAINSTAY_FIELDS(cluster, from, boot, lineage, body)
};

// A beat's datagram is its envelope followed by the heartbeat thread's send time.
inline constexpr std::size_t send_time_size = 8;
void append_send_time(bytes& data, time_point sent);
// Prepares a published beat that is sent `waited` later: the ages in it grow by that time. Without this, its word about
// a silent node would count for up to one beat period too long.
[[nodiscard]] bytes beat_to_send(const bytes& published, duration waited, time_point sent);
// The `machine_lives` of the node that has published this beat. Empty if the node is in no cluster.
[[nodiscard]] bytes instead_of_beat(const bytes& published);

struct opened {
    envelope message;
    time_point sent = time_point::min();  // of beats and hellos
};
// Nothing when the bytes are not exactly one envelope.
[[nodiscard]] std::optional<opened> open_datagram(std::string_view data);

}  // namespace mainstay::node
