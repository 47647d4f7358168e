// Datagrams in and out: who may be heard, pieces of large messages, and the way round a broken path.
#pragma once

#include <map>
#include <optional>

#include "node/peers/fragment.hpp"
#include "node/peers/shipments.hpp"
#include "node/peers/wire.hpp"
#include "node/turn.hpp"

namespace mainstay::node {

// A whole message, and the link that it has come by.
struct received {
    opened item;
    std::string link;
    bool from_member = false;  // its sender was heard as a node of our cluster
};

class transport {
public:
    // Notes in `heard` that its sender lives. Nothing if the datagram is dropped, passed on, or only a piece of a
    // message.
    [[nodiscard]] std::optional<received> receive(turn& now, peers& heard, const datagram& item);
    // Sends to a node, by name or by id. A large message goes in pieces. Another node relays it if `to` is out of
    // reach.
    void transmit(turn& now, const std::string& to, wire_body body);
    void transmit(turn& now, node_id to, wire_body body);
    // Relays a beat to the nodes that do not hear its sender.
    void pass_on(turn& now, node_id from, const bytes& data);
    // In each turn, after the last transmit(): sends the pieces of large messages that are due.
    void ship(turn& now);
    [[nodiscard]] time_point deadline() const { return shipments_.deadline(); }
    // Ends each turn: the beat that the heartbeat thread repeats. True if it acknowledges the others' leases.
    bool publish(turn& now, bool has_untold_end);

    MAINSTAY_FIELDS(fragments_, shipments_, shipped_under_, callers_, large_sent_, slow_sent_, told_leader_,
                    told_acknowledges_, passed_on_)

private:
    struct arrival {
        std::string link;
        time_point at;
    };
    [[nodiscard]] std::optional<received> admit(turn& now, peers& heard, opened item, const arrival& came);
    [[nodiscard]] std::optional<received> put_together(turn& now, peers& heard, const envelope& around,
                                                       const arrival& came);
    [[nodiscard]] std::optional<received> follow_relay(turn& now, peers& heard, const relay& item, const arrival& came);
    std::vector<fragment> next_pieces(const view& now, const std::string& to, const bytes& data);
    void follow_leader(const view& now);

    reassembly fragments_;
    shipments shipments_;
    std::pair<term, node_id> shipped_under_;           // the term and its leader
    std::map<std::string, time_point> callers_;        // without a cluster: nodes that have one, or found one
    std::map<std::string, std::uint32_t> large_sent_;  // to whom, how many
    std::map<std::string, slow_message> slow_sent_;    // to whom, by a serial cable alone
    bool told_leader_ = false;                         // as in the last beat
    bool told_acknowledges_ = false;
    std::map<std::pair<node_id, node_id>, time_point> passed_on_;  // the last beat over a cable: from whom, to whom
};

// That node is heard over a serial cable alone.
[[nodiscard]] bool is_narrow(const view& now, node_id to);
[[nodiscard]] bool is_narrow_within(const view& now, node_id to, duration limit);
[[nodiscard]] std::vector<node_id> narrow_peers(const view& now);
// A warning for an entry of that size; empty if none is needed.
[[nodiscard]] std::string slow_over_serial(const view& now, std::size_t size);
[[nodiscard]] bool asks_in_vain(const view& now, node_id from, const consensus::message& said);

}  // namespace mainstay::node
