// Who hears whom: when each other node was last heard by us, and what its beats say it hears.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/peers/sender_clock.hpp"
#include "node/peers/wire.hpp"

namespace mainstay::node {

// 0 = not known.
[[nodiscard]] inline bool are_two_kernels(std::uint64_t one, std::uint64_t other) {
    return one != 0 && other != 0 && one != other;
}

struct peer {
    boot_id boot;  // newest life heard
    store_id store;
    std::uint64_t kernel = 0;
    std::uint32_t feature_level = 0;
    std::optional<duration> watchdog;              // from its newest beat; nothing if that beat leaves it out
    time_point since = time_point::min();          // our clock, its first datagram of that life
    time_point heard = time_point::min();          // our clock, any datagram of that life
    time_point steady = time_point::min();         // our clock, heard without a gap since then
    time_point resumed = time_point::min();        // like `steady`, but a gap of some beats counts too
    time_point parted = time_point::min();         // since when its history is another one
    time_point outdated = time_point::min();       // our clock, the last datagram of an older life
    time_point machine_lived = time_point::min();  // our clock, its last `machine_lives`
    boot_id repeated;                              // a later life with an old store uses this number again
    time_point heard_direct = time_point::min();   // like `heard`, but not through another node
    std::map<std::string, time_point> links;       // the same per link
    time_point echo = time_point::min();           // send time of its newest beat, its clock
    time_point echo_received = time_point::min();  // our clock
    beat last;                                     // its newest beat
    time_point last_received = time_point::min();  // our clock
    sender_clock clock;
    // The node was lost when member_timeout was raised. The longer limit alone does not bring it back.
    duration silent_for{0};  // if not 0, it counts as silent for so long at least, until its next datagram
    time_point deaf_at = time_point::min();  // only the echo of a later beat shows that it hears us
    // A beat has come from this peer within `limit`.
    [[nodiscard]] bool has_told(time_point now, duration limit) const {
        return last_received != time_point::min() && now - last_received <= limit;
    }
    MAINSTAY_FIELDS(boot, store, kernel, feature_level, watchdog, since, heard, steady, resumed, parted, outdated,
                    machine_lived, repeated, heard_direct, links, echo, echo_received, last, last_received, clock,
                    silent_for, deaf_at)
};

struct foreign_node {
    time_point heard = time_point::min();  // min: only a former daemon has heard it
    bool has_packages = false;             // it has led a cluster that has started packages
    bool leads_with_packages = false;      // its newest beat says so
    MAINSTAY_FIELDS(heard, has_packages, leads_with_packages)
};

// Link name under which relayed datagrams are heard.
inline constexpr const char* relay_link = "relay";

// Whether the voters hear a node, by their own words.
struct hearing {
    bool by_majority = false;       // a majority hears the node, so it is never fenced (invariant 5)
    bool majority_is_deaf = false;  // a majority has said lately that it does not hear the node
    time_point changes = never;     // when the first of those words is too old, if nothing more comes
};

class peers {
public:
    // A beat of `boot` has come from another kernel than the log has for that number, or from the same.
    void note_kernel(node_id from, boot_id boot, bool is_another);
    // True if a datagram of `boot` is to be ignored for that reason.
    [[nodiscard]] bool repeats_a_life(node_id from, boot_id boot, time_point now);
    // Returns false for a datagram of an older life than one already heard; it counts for nothing. A silence longer
    // than `gap` counts as a gap.
    bool heard(node_id from, boot_id boot, const std::string& link, time_point now, duration gap);
    // Returns true for the first such word since that life was last heard.
    bool machine_lives(node_id from, boot_id boot, time_point now);
    // The clock of that life of the peer, or nullptr if that life is not the newest that was heard.
    [[nodiscard]] sender_clock* clock_of(node_id from, boot_id boot);
    void measure_clocks_anew();
    // See peer::silent_for and peer::deaf_at. The peer has to be known.
    void keep_silent(node_id node, duration at_least) { peers_.at(node).silent_for = at_least; }
    void keep_deaf(node_id node, time_point now) { peers_.at(node).deaf_at = now; }
    void told_lineage(node_id from, bool ours, time_point now);
    // A beat in order; false when an equal or newer one was seen (another link's copy).
    bool beat_heard(node_id from, const beat& item, time_point sent, time_point now);

    [[nodiscard]] const peer* find(node_id node) const;
    [[nodiscard]] bool silent(node_id node, boot_id boot, time_point now, duration limit) const;
    // Our send time of the newest beat of this life of ours that the peer had heard; min = none.
    [[nodiscard]] time_point echoed(node_id node, node_id self, boot_id own) const;
    // `witness` may say that it has heard this life of `node`, or a newer one, within `limit`. The witness itself must
    // be heard within `limit` too. Returns until when that word counts if no more beats come; min = it does not say so.
    [[nodiscard]] time_point witnesses_until(node_id witness, node_id node, boot_id boot, duration limit) const;
    // Directly heard by us within `limit`.
    [[nodiscard]] bool direct(node_id node, time_point now, duration limit) const;
    // `witness` said lately that it hears `node` directly.
    [[nodiscard]] bool direct_to(node_id witness, node_id node, duration limit) const;
    [[nodiscard]] std::vector<heard_entry> entries(time_point now, duration direct_limit) const;
    [[nodiscard]] const std::map<node_id, peer>& all() const { return peers_; }

    // A node of that name has spoken for another cluster. `has_packages`: it leads there, and packages were started.
    void note_elsewhere(const std::string& name, time_point now, bool has_packages);
    // It has spoken for our cluster, or it has been reset and is in none.
    void note_not_elsewhere(const std::string& name) { elsewhere_.erase(name); }
    // The nodes that speak for another cluster.
    [[nodiscard]] const std::map<std::string, foreign_node>& elsewhere() const { return elsewhere_; }

    MAINSTAY_FIELDS(peers_, elsewhere_)

private:
    std::map<node_id, peer> peers_;
    std::map<std::string, foreign_node> elsewhere_;
};

}  // namespace mainstay::node
