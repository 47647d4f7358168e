// Sends large messages at the speed that the way to each node allows. All pieces at once would overflow the queue of a
// slow link, or make the beats wait behind them until leases end. So the pieces go in rounds. Each round ends with a
// question, and the next one begins when the receiver has said which pieces it lacks. A quick round makes the next one
// larger; a slow one, or one that lost much, makes it smaller.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "node/peers/wire.hpp"

namespace mainstay::node {

// What a message is about. A repetition has the same topic, although its bytes may differ.
struct topic {
    enum class kind : std::uint8_t { other, entries, snapshot, commands, count_ };
    kind what = kind::other;
    std::uint64_t first = 0;
    std::uint64_t second = 0;
    bool operator==(const topic&) const = default;
    MAINSTAY_FIELDS(what, first, second)
};

class shipments {
public:
    [[nodiscard]] bool has(node_id to, const topic& about) const;
    // A message that finds the queue full is dropped, as if the network had lost it.
    void add(node_id to, const topic& about, bytes message);
    // `pace` is the time that a round should take.
    void answered(node_id from, const pieces_answer& answer, time_point now, duration pace);
    // What is to be sent to that node now. `echo` is the send time of our newest beat that it has confirmed.
    [[nodiscard]] std::vector<wire_body> take_due(node_id to, time_point now, duration pace, time_point echo);

    // That node confirms our beats and answers no question. So its version does not know them, and expects all pieces
    // at once.
    [[nodiscard]] bool is_older(node_id node) const { return answers_.contains(node) && !answers_.at(node); }
    [[nodiscard]] std::vector<node_id> receivers() const;
    // A question to that node is overdue.
    [[nodiscard]] bool waits_in_vain(node_id to, time_point now) const;
    // A new daemon runs there, perhaps of an older version.
    void forget_answers_of(node_id node) { answers_.erase(node); }
    void give_up(node_id to) { queues_.erase(to); }
    // Entries, snapshots and commands are of no use when another node leads.
    void give_up_the_log();
    [[nodiscard]] time_point deadline() const;

    MAINSTAY_FIELDS(queues_, answers_)

private:
    struct shipment {
        topic about;
        bytes message;
        std::uint32_t piece_bytes = 0;
        std::uint64_t whole = 0;
        std::uint32_t round = 0;
        std::vector<std::uint32_t> pieces;  // of this round
        std::uint32_t size = 0;             // of a full round
        std::uint32_t rounds_lost = 0;      // in a row, of which no piece has arrived
        time_point began = never;           // this round; never = it is not sent yet
        time_point ask_again = time_point::min();
        duration quickest{3'600'000'000};  // round so far
        bool held_back = false;            // too many rounds to other nodes are under way
        std::uint32_t ignored = 0;         // questions, although a later beat was confirmed
        time_point asked;                  // the question that would count next
        MAINSTAY_FIELDS(about, message, piece_bytes, whole, round, pieces, size, rounds_lost, began, ask_again,
                        quickest, held_back, ignored, asked)

        void cut(std::uint32_t bytes_each);
        void plan_round(const pieces_answer& answer);
        [[nodiscard]] std::uint32_t count() const;
        [[nodiscard]] fragment piece(std::uint32_t index) const;
    };
    [[nodiscard]] std::size_t rounds_under_way(time_point since) const;

    std::map<node_id, std::deque<shipment>> queues_;  // none is empty; only the first of each is under way
    std::map<node_id, bool> answers_;                 // whether a node answers questions, if that is known
};

}  // namespace mainstay::node
