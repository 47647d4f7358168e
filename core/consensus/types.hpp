// The types of the replicated log: voters, voter sets, entries, stored state and messages.
// Consensus knows nothing about packages; it treats all other data as an opaque payload.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/codec.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"

namespace mainstay::consensus {

// R7: a voter is (node, store); a node that lost its store is not that voter any more.
struct voter {
    node_id node;
    store_id store;
    auto operator<=>(const voter&) const = default;
    MAINSTAY_FIELDS(node, store)
};

// A cluster has one kind of tie-break, which is stored in the voter set's entry (R4). Sets of odd size need none.
enum class tie_break : std::uint8_t { none, arbitrator, proof, count_ };
[[nodiscard]] constexpr const char* to_string(tie_break kind) {
    return kind == tie_break::arbitrator ? "arbitrator" : kind == tie_break::proof ? "proof" : "none";
}

// A power-off that the device has confirmed (R4b). `boot` is the node's life that was known at the time of the request.
struct death_proof {
    node_id node;
    boot_id boot;
    std::string device;
    std::string detail;
    auto operator<=>(const death_proof&) const = default;
    MAINSTAY_FIELDS(node, boot, device, detail)
};

// R5: nodes that an administrator has certified to be off, to stay off, and to hold nothing newer.
struct certificate {
    std::vector<node_id> nodes;
    std::string by;           // the administrator, named as in the log
    bool abandon = false;     // more than half of the voters; their stores must be wiped before they start again
    std::uint64_t lineage{};  // random name of the history that begins here; 0 = no certificate
    auto operator<=>(const certificate&) const = default;
    [[nodiscard]] bool names(node_id node) const {
        for (auto item : nodes)
            if (item == node) return true;
        return false;
    }
    MAINSTAY_FIELDS(nodes, by, abandon, lineage)
};

// A voter set is identified by its version and the term of its entry.
struct voter_set {
    static constexpr const char* name_ = "voter_set";
    std::uint64_t version = 0;
    std::vector<voter> voters;  // ascending by node
    tie_break kind = tie_break::none;
    store_id arbitrator;               // only grants from this arbitrator's store count for this set (R4a)
    std::optional<death_proof> proof;  // the proof that broke the tie; it also counts for that node's packages
    std::optional<certificate> certified;
    wall_time when;
    auto operator<=>(const voter_set&) const = default;
    [[nodiscard]] const voter* find(node_id node) const {
        for (const auto& item : voters)
            if (item.node == node) return &item;
        return nullptr;
    }
    [[nodiscard]] bool contains(node_id node) const { return find(node) != nullptr; }
    static void fields(auto& self, auto&& visit) {
        visit("version", self.version);
        visit("voters", self.voters);
        visit("tie_break", self.kind);
        visit("arbitrator", self.arbitrator);
        visit("proof", self.proof);
        visit("certified", self.certified);
        visit("when", self.when);
    }
};

// A voter set with its place in the log. (version, term) identifies it; `index` 0 = none.
struct active_set {
    voter_set set;
    mainstay::term term;
    log_index index;
    auto operator<=>(const active_set&) const = default;
    MAINSTAY_FIELDS(set, term, index)
};

// One life of a node, accepted by the cluster ("Two lives", R5).
struct boot_entry {
    static constexpr const char* name_ = "boot";
    node_id node;
    boot_id boot;
    store_id store;
    std::uint32_t feature_level = 1;  // the highest level that the node's software can read (D2)
    duration watchdog{0};             // W: the timeout of the armed watchdog; 0 = none ("Packages")
    wall_time when;
    // Random id of this boot of the machine. If a store is lost, a new id proves that the machine was down.
    std::uint64_t kernel = 0;
    auto operator<=>(const boot_entry&) const = default;
    MAINSTAY_FIELDS(node, boot, store, feature_level, watchdog, when, kernel)
};

struct payload {
    static constexpr const char* name_ = "payload";
    bytes data;
    auto operator<=>(const payload&) const = default;
    MAINSTAY_FIELDS(data)
};

using entry_body = std::variant<voter_set, boot_entry, payload>;

struct entry {
    mainstay::term term;
    entry_body body;
    auto operator<=>(const entry&) const = default;
    MAINSTAY_FIELDS(term, body)
};

// The result of the log up to `index`. Consensus needs the base set and the newest life of each node; `data` is the
// owner's state. index 0 = no snapshot.
struct snapshot {
    log_index index;
    mainstay::term term;
    active_set base;
    std::map<node_id, boot_id> boots;
    bytes data;
    auto operator<=>(const snapshot&) const = default;
    MAINSTAY_FIELDS(index, term, base, boots, data)
};

// The state that one node knows to be durable. The store returns it at start; writes change it in order.
struct durable_state {
    mainstay::term term;  // R1: highest term seen; stored before any message of that term
    log_index commit;     // a lower bound of what is committed; exact for voter sets (R2, U3)
    consensus::snapshot snapshot;
    log_index before;  // the entry before the first one kept; at most the snapshot's index
    mainstay::term before_term;
    std::vector<entry> log;  // log[0] is index before + 1
    auto operator<=>(const durable_state&) const = default;
    [[nodiscard]] bool empty() const { return before.value == 0 && log.empty(); }
    [[nodiscard]] log_index last() const { return log_index{before.value + log.size()}; }
    MAINSTAY_FIELDS(term, commit, snapshot, before, before_term, log)
};

// One atomic, synced change of durable_state. Writes are numbered and stored in order.
struct write {
    mainstay::term term;
    log_index commit;
    log_index keep;  // entries above it are dropped before `append` is added
    std::vector<entry> append;
    std::optional<consensus::snapshot> snapshot;  // replaces the former snapshot
    log_index before;                             // with a snapshot: drop the entries up to here; 0 = none
    mainstay::term before_term;
    [[nodiscard]] bool operator==(const write&) const = default;
    MAINSTAY_FIELDS(term, commit, keep, append, snapshot, before, before_term)
};

void apply_write(durable_state& state, const write& change);

// ---- messages between nodes ------------------------------------------------------------------

struct vote_request {
    static constexpr const char* name_ = "vote_request";
    mainstay::term term;
    bool pre = false;  // a pre-vote only asks whether the receiver would vote; it changes nothing there
    log_index last_index;
    mainstay::term last_term;
    time_point sent;        // the candidate's clock, echoed in the answer (R6)
    bool transfer = false;  // the leader itself asked the candidate to stand
    MAINSTAY_FIELDS(term, pre, last_index, last_term, sent, transfer)
};

struct vote_answer {
    static constexpr const char* name_ = "vote_answer";
    mainstay::term term;      // the term asked for
    mainstay::term own_term;  // the voter's own term, so that a stale candidate learns it
    bool pre = false;
    bool granted = false;
    time_point sent;
    store_id store;        // R7: a voter is (node, store)
    bool settled = false;  // the voter's present life is in its committed state (R3)
    MAINSTAY_FIELDS(term, own_term, pre, granted, sent, store, settled)
};

struct append_request {
    static constexpr const char* name_ = "append";
    mainstay::term term;
    log_index previous_index;
    mainstay::term previous_term;
    std::vector<entry> entries;
    log_index commit;
    time_point sent;
    MAINSTAY_FIELDS(term, previous_index, previous_term, entries, commit, sent)
};

struct append_answer {
    static constexpr const char* name_ = "append_answer";
    mainstay::term term;  // the follower's own term
    bool ok = false;
    log_index match;  // if ok: the log is stored up to here; else: try again from here
    time_point sent;
    store_id store;
    MAINSTAY_FIELDS(term, ok, match, sent, store)
};

// A follower that needs entries the leader no longer keeps gets the snapshot, piece by piece.
struct snapshot_request {
    static constexpr const char* name_ = "snapshot";
    mainstay::term term;
    consensus::snapshot about;  // without its data
    std::uint64_t total = 0;    // bytes of data
    std::uint64_t offset = 0;   // of `piece`
    bytes piece;
    time_point sent;
    MAINSTAY_FIELDS(term, about, total, offset, piece, sent)
};

struct snapshot_answer {
    static constexpr const char* name_ = "snapshot_answer";
    mainstay::term term;  // the follower's own
    log_index index;      // of the snapshot
    std::uint64_t next = 0;
    bool installed = false;  // durable; the log matches up to `index`
    time_point sent;
    store_id store;
    MAINSTAY_FIELDS(term, index, next, installed, sent, store)
};

// Leadership transfer: the leader asks a follower that holds its whole log to stand at once.
struct stand_now {
    static constexpr const char* name_ = "stand_now";
    mainstay::term term;
    MAINSTAY_FIELDS(term)
};

// A store had acknowledged the entries up to `had`, and now has fewer. It no longer counts as that voter, and must take
// a new id before it gets entries again (R7).
struct store_went_back {
    static constexpr const char* name_ = "store_went_back";
    mainstay::term term;
    store_id store;
    log_index had;
    MAINSTAY_FIELDS(term, store, had)
};

using message = std::variant<vote_request, vote_answer, append_request, append_answer, snapshot_request,
                             snapshot_answer, stand_now, store_went_back>;

struct outgoing {
    node_id to;
    message body;
    MAINSTAY_FIELDS(to, body)
};

}  // namespace mainstay::consensus
