// One node's part in the replicated log: Raft with pre-vote, check-quorum, snapshots, learners, leadership transfer,
// and the rules R1 to R8 of docs/design/quorum.md. The class does no input or output: all input comes as arguments, and
// the owner collects all output with take_*(). It has one owner and is not thread-safe.
//
// The owner must keep these rules:
//  - Store and sync the writes in the order taken. Call stored(n) when the first n writes are durable.
//  - Send each message at once. This class holds a message back until the writes it depends on are durable.
//  - Send and receive the beats. Call beat_heard() for each beat received; put stable_term() and told_commit() into
//    each beat sent.
//  - Before each turn, call set_settled() to say whether this node is settled.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "consensus/entry_log.hpp"
#include "consensus/quorum.hpp"
#include "consensus/tie.hpp"
#include "consensus/types.hpp"

namespace mainstay::consensus {

// All durations > 0. See architecture.md section 4.
struct timing {
    duration member_timeout;    // T
    duration rank_step;         // each node in line waits this much longer than the one before it stands for election
    duration resend;            // an unanswered append or vote request is repeated after this
    duration tie_patience;      // how long a voter leaves a tie to a candidate that is before it in line
    duration narrow_resend{1};  // a serial cable needs this long for a request and its answer
    MAINSTAY_FIELDS(member_timeout, rank_step, resend, tie_patience, narrow_resend)
};

// What a beat says about consensus.
struct beat_view {
    mainstay::term term;  // the sender's durable term
    bool leader = false;
    log_index commit;  // the sender has learned it in that term or before
    // Our own send time of the newest beat that the sender has heard from our present incarnation. time_point::min() =
    // none.
    time_point echo;
    store_id store;       // the sender's store; 0 = unknown, and the beat does not count
    bool parted = false;  // the sender has another history, so its commit says nothing about our log (R5)
};

enum class role : std::uint8_t { follower, pre_candidate, candidate, leader, count_ };
[[nodiscard]] const char* to_string(role value);

// A snapshot that this node is receiving from the leader.
struct incoming_snapshot {
    consensus::snapshot about;
    std::uint64_t total = 0;
    std::uint64_t write = 0;  // > 0: the snapshot is accepted, and is durable when this write is stored
    node_id from;
    time_point sent;
    MAINSTAY_FIELDS(about, total, write, from, sent)
};

class raft {
public:
    // `seed` feeds the random back-off only. The log in `durable` may be empty: then the node is
    // silent until adopt() gives it a first log, or join() lets a leader fill it.
    raft(voter self, const durable_state& durable, const timing& times, std::uint64_t seed, time_point now);

    void set_timing(const timing& times) { times_ = times; }
    // The wall time only shows people when a voter set was written. No decision depends on it.
    void set_wall_time(wall_time now) { wall_ = now; }
    // A node is settled when the committed state contains its present life. Only such nodes can win a tie (R3).
    void set_settled(bool settled) { settled_ = settled; }
    // A node that has met an unknown history neither votes nor stands for election (R5).
    void set_mute(bool mute) { mute_ = mute; }
    // These nodes are reached only by a serial cable. They get small messages, repeated unchanged until they arrive.
    void set_narrow(std::vector<node_id> nodes) { narrow_ = std::move(nodes); }
    static constexpr std::size_t narrow_bytes_max = 600;
    // Nothing waits for these learners. They get the entries of a moment in one message, which costs them one write and
    // leaves the leader free for the nodes that act. Beats tell them what is committed. `nodes` is sorted.
    void set_bystanders(std::vector<node_id> nodes, time_point now);
    static constexpr duration gather_time{250'000};
    // The owner can no longer read the log (D2). The node still votes, but neither stands for election nor leads.
    void set_barred(bool barred, time_point now);
    // Fills an empty store with the founding entries of a new cluster. They count as committed.
    void adopt(std::vector<entry> log, time_point now);
    // The founder of a cluster stands for election at once, because there is no leader to wait for.
    void stand_at_once(time_point now) { stand_at_ = now; }
    // Lets a leader fill this empty store. The node is a learner until a voter set names it.
    void join() { joined_ = true; }

    void receive(node_id from, const message& incoming, time_point now);
    void beat_heard(node_id from, const beat_view& beat, time_point now);
    void tick(time_point now);
    // The first `count` writes ever taken are durable.
    void stored(std::uint64_t count, time_point now);
    // The owner was late itself, so before `until` the silence of other nodes proves nothing.
    void hold_judgement(time_point until);

    // Appends an entry if this node leads and is allowed to append (R2, R3). Returns its index, or nothing.
    std::optional<log_index> propose(entry_body body, time_point now);
    // Learners get the log but do not vote (R8). Only a leader uses this list.
    void set_learners(std::vector<node_id> learners, time_point now);
    // Asks one of these voters that has the whole log to stand for election. Repeats that until another node leads.
    void transfer(const std::vector<node_id>& to, time_point now);
    // Stands for election as if the leader had asked for it. Call it when that request would come too late.
    void relieve_leader(time_point now);
    // The leader says that we lack entries that we had acknowledged. The owner must give the store a new id (R7).
    [[nodiscard]] bool lost_end() const { return lost_end_; }
    // Gives up leadership at once. Call it when the leader can't do its work.
    void step_down(time_point now);

    // ---- tie-breaks (R3 to R5) ----
    // The tie-breaks that this candidate needs, oldest set first. Empty if no tie-break would help.
    [[nodiscard]] const std::vector<tie_wanted>& ties_wanted() const { return wanted_; }
    void granted(const tie_grant& grant, time_point now);
    // Reports a confirmed power-off that this node asked for in its present life.
    void proven(const death_proof& proof, time_point now);
    // A node that was reported off has been heard since, in the same life. That proof must break no later tie.
    void refuted(node_id node);
    // An administrator certifies that nodes are off. This holds until a voter set is committed or our life ends.
    void certify(const certificate& paper, time_point now);
    // Drops the certificate, because the administrator was told that it had no effect, or another node leads.
    void withdraw_certificate() { means_.certificate.reset(); }
    [[nodiscard]] const std::optional<consensus::certificate>& certified() const { return means_.certificate; }

    // ---- snapshots ----
    // `data` is the owner's state after `index`, which is committed; the last `keep` entries stay.
    void compact(log_index index, bytes data, std::uint64_t keep);
    [[nodiscard]] const consensus::snapshot& snapshot() const { return log_.snapshot(); }
    // Returns a snapshot that has fully arrived from the leader. The owner must then say whether it can read the data.
    [[nodiscard]] const consensus::snapshot* offered_snapshot() const;
    void accept_snapshot(bool readable);

    // Writes the commit mark now, so that it is on disk before anything that is stored later.
    void keep_commit();
    [[nodiscard]] std::vector<write> take_writes();
    [[nodiscard]] std::vector<outgoing> take_messages();

    [[nodiscard]] node_id self() const { return self_.node; }
    [[nodiscard]] mainstay::term current_term() const { return term_; }
    [[nodiscard]] mainstay::term stable_term() const { return stable_term_; }
    [[nodiscard]] consensus::role current_role() const { return role_; }
    [[nodiscard]] bool leads() const { return role_ == role::leader; }
    // This node was elected by a tie-break, and may append only one voter set until that is committed (R3).
    [[nodiscard]] bool limited() const { return role_ == role::leader && limited_; }
    // The leader of our term, as far as we know.
    [[nodiscard]] node_id leader() const { return leader_; }
    [[nodiscard]] time_point leader_heard() const { return leader_heard_; }
    [[nodiscard]] time_point elected_at() const { return elected_at_; }
    // This node leads and has committed an entry of its own term, so it may decide on packages ("Packages").
    [[nodiscard]] bool may_decide() const;
    // The latest moment, by our own send times, at which a quorum certainly followed us (R6).
    [[nodiscard]] time_point quorum_contact(time_point now) const;
    // Always false for a limited leader, because it must not acknowledge leases.
    [[nodiscard]] bool quorate(time_point now) const;
    [[nodiscard]] time_point contact(node_id node) const;
    // Leader only: this follower, with this store, has all committed entries and answers within T.
    [[nodiscard]] bool caught_up(const voter& member, time_point now) const;
    // Leader only: that node has confirmed the log up to here.
    [[nodiscard]] log_index confirmed_by(node_id node) const;
    // Leader only: a new voter set may be proposed now, because no other change is under way (R2).
    [[nodiscard]] bool may_change_voters() const { return may_decide() && active_.size() == 1; }

    [[nodiscard]] log_index commit() const { return commit_; }
    // What a beat says. It leaves out what was learned in a term that is not durable yet.
    [[nodiscard]] log_index told_commit() const { return told_commit_; }
    [[nodiscard]] log_index last_index() const { return log_.last(); }
    [[nodiscard]] const entry_log& log() const { return log_; }
    [[nodiscard]] const entry& at(log_index index) const { return log_.at(index); }
    // The base set and every later set, oldest first. Empty only if there is no log.
    [[nodiscard]] const std::vector<active_set>& active() const { return active_; }
    [[nodiscard]] bool is_voter(node_id node) const;  // in any active set, with any store
    // Without new input, there is nothing to do before this moment.
    [[nodiscard]] time_point deadline() const;

private:
    [[nodiscard]] bool is_narrow(node_id node) const { return std::ranges::contains(narrow_, node); }
    [[nodiscard]] log_index kept_from(log_index index, std::uint64_t keep) const;
    struct progress {  // what the leader knows of one other node
        store_id store;
        log_index next{1};
        log_index match;
        log_index first{1};  // a repetition begins here until the node has confirmed an entry
        time_point sent = time_point::min();
        std::uint32_t tries = 0;                     // repetitions since the node last made progress
        log_index snapshot;                          // index of the snapshot being sent; 0 = none
        std::uint64_t offset = 0;                    // of the piece that was sent last
        log_index large;                             // last entry of a request that takes long to arrive
        time_point large_first = time_point::min();  // when that request was first sent
        log_index large_from;                        // first entry of that request
        log_index large_commit;                      // commit index in that request
        std::uint64_t large_offset = ~0ULL;          // offset of a snapshot piece that takes long to arrive
        time_point large_until = time_point::min();  // the request is not repeated before this time
        time_point match_since = time_point::min();  // when the node last confirmed `match`
        log_index had;                               // the node had acknowledged this index and lost it (R7); 0 = no
        time_point gathered = never;                 // a bystander gets its new entries then
        MAINSTAY_FIELDS(store, next, match, first, sent, tries, snapshot, offset, large, large_first, large_from,
                        large_commit, large_offset, large_until, match_since, had, gathered)
    };
    struct touch {  // our send time of the newest beat that was answered in our term (R6)
        store_id store;
        time_point when = time_point::min();
        MAINSTAY_FIELDS(store, when)
    };

    // A node most likely has the whole log. Its refusal says where to go back to.
    void assume_caught_up(node_id peer);

    // raft_election.cpp
    void become_follower(const mainstay::term& term, node_id leader, time_point now);
    void stand(bool pre, bool transfer, time_point now);
    void ask_for_votes(time_point now);
    void count_votes(time_point now);
    void lead(bool limited, std::optional<death_proof> proof, bool by_certificate, time_point now);
    void append_tie_set(std::optional<death_proof> proof, bool by_certificate, time_point now);
    bool check_quorum(time_point now);
    [[nodiscard]] std::int64_t rank() const;
    [[nodiscard]] duration patience();
    void rearm(time_point now);
    [[nodiscard]] bool half_answers(time_point now) const;
    void leader_gave_up(time_point now);
    void leave_it_to_others(time_point now);
    void yield(node_id candidate, time_point now);
    [[nodiscard]] bool up_to_date(log_index index, const mainstay::term& term) const;
    [[nodiscard]] bool hears_leader(time_point now) const;
    [[nodiscard]] bool hears_quorum(time_point now) const;
    [[nodiscard]] bool may_stand() const;
    void handle(node_id from, const vote_request& request, time_point now);
    void handle(node_id from, const vote_answer& answer, time_point now);
    void handle(node_id from, const stand_now& request, time_point now);

    // raft_replication.cpp
    void advance_commit(time_point now);
    [[nodiscard]] bool stored_by_all_limited(log_index index) const;
    [[nodiscard]] time_point repeat_at(const progress& known) const;
    void tell_all(time_point now);
    void replicate(node_id to, time_point now);
    void append(entry_body body, time_point now);
    void follow(node_id leader, const mainstay::term& term, time_point now);
    void handle(node_id from, const append_request& request, time_point now);
    void handle(node_id from, const append_answer& answer, time_point now);
    void handle(node_id from, const store_went_back& word, time_point now);

    // raft_snapshot.cpp
    void send_snapshot(node_id to, progress& known, time_point now);
    void install_stored();
    void handle(node_id from, const snapshot_request& request, time_point now);
    void handle(node_id from, const snapshot_answer& answer, time_point now);

    // raft.cpp
    void set_commit(log_index target);
    void learn_commit_of_set(const beat_view& beat);
    void send(node_id to, message body);
    void send_now(node_id to, message body);
    void record(log_index keep, std::vector<entry> added);
    void note_write();
    void push_write(write change);
    void refresh_active();
    void touched(node_id node, store_id store, time_point sent, time_point now);
    [[nodiscard]] time_point contact(const voter& member) const;
    [[nodiscard]] std::vector<node_id> voter_peers() const;
    [[nodiscard]] std::vector<node_id> peers() const;
    std::uint64_t random();

    voter self_;
    timing times_;
    std::uint64_t random_state_;
    wall_time wall_;  // as of this turn
    bool settled_ = false;
    bool mute_ = false;
    std::vector<node_id> narrow_;
    std::vector<node_id> bystanders_;
    bool barred_ = false;
    bool joined_ = false;
    bool lost_end_ = false;

    mainstay::term term_;
    mainstay::term stable_term_;
    log_index commit_;
    log_index stored_commit_;  // commit as of the last write taken
    log_index stable_commit_;  // durable commit mark; the base set is never newer than this
    log_index wanted_commit_;  // known to be committed, but waits until the mark of a voter set is durable
    log_index told_commit_;    // commit as of the last moment at which the term was durable
    entry_log log_;
    log_index stable_index_;  // our own log is durable up to here
    std::vector<active_set> active_;
    std::optional<incoming_snapshot> incoming_;

    consensus::role role_ = role::follower;
    node_id leader_;
    time_point leader_heard_ = time_point::min();
    time_point elected_at_ = time_point::min();
    time_point stand_at_ = never;
    time_point judge_after_ = time_point::min();
    time_point resend_at_ = never;
    std::uint32_t failed_tries_ = 0;
    mainstay::term standing_for_;  // the term asked for, as (pre-)candidate
    bool transferred_ = false;     // this node stands for election because the leader asked it to
    ballots votes_;
    tie_means means_;
    std::vector<tie_wanted> wanted_;
    node_id yielding_to_;
    time_point yielding_since_ = time_point::min();
    bool limited_ = false;
    std::vector<voter> limited_voters_;  // all of them must store the limited leader's one entry (R3)
    log_index limited_index_;            // index of that entry
    std::vector<node_id> learners_;
    time_point transfer_again_ = time_point::min();
    std::map<node_id, progress> progress_;
    std::map<node_id, touch> contact_;
    log_index verified_;  // up to here, our log equals the log of the leader of term_

    struct pending_write {
        mainstay::term term;
        log_index last;
        log_index commit;
        MAINSTAY_FIELDS(term, last, commit)
    };
    struct held_message {
        std::uint64_t after = 0;  // the message is released when this many writes are durable
        outgoing body;
        MAINSTAY_FIELDS(after, body)
    };
    std::uint64_t writes_made_ = 0;
    std::uint64_t writes_stored_ = 0;
    std::deque<pending_write> pending_;
    std::deque<held_message> held_;
    std::vector<write> writes_out_;
    std::vector<outgoing> messages_out_;

public:
    // The whole value, for save and load.
    MAINSTAY_FIELDS(self_, times_, random_state_, settled_, mute_, narrow_, bystanders_, barred_, joined_, term_,
                    stable_term_, commit_, stored_commit_, stable_commit_, wanted_commit_, told_commit_, log_,
                    stable_index_, active_, incoming_, role_, leader_, leader_heard_, elected_at_, stand_at_,
                    judge_after_, resend_at_, failed_tries_, standing_for_, transferred_, votes_, means_, wanted_,
                    yielding_to_, yielding_since_, limited_, limited_voters_, limited_index_, learners_,
                    transfer_again_, progress_, contact_, verified_, writes_made_, writes_stored_, pending_, held_,
                    writes_out_, messages_out_, lost_end_)
};

}  // namespace mainstay::consensus
