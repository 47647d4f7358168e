// Gives a new cluster key to the other nodes. It tracks which nodes have stored the key, which are asked again, and
// when to give up. The code is pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "secret/box.hpp"

namespace mainstay::runtime {

// An older offer is not taken. A serial line needs seconds for a ping, its answer and the offer.
inline constexpr duration offer_age_max{12'000'000};

// The result. If it names no node, all nodes have the key.
struct key_spread_end {
    std::vector<std::string> missing;  // the nodes that have not taken the key
    std::string busy;                  // a node that is changing the key at the same time
};

class key_spread {
public:
    void begin(const secret::key& item, const std::vector<std::string>& nodes, time_point now);
    // Returns the nodes to ask now.
    [[nodiscard]] std::vector<std::string> due(time_point now);
    void taken(const std::string& node, std::string_view key_name);
    void answered(const std::string& node) { open_.erase(node); }
    // A node has refused, because it already holds a next key from the node `holder`.
    void refused(const std::string& holder);
    // Returns the result, only once.
    [[nodiscard]] std::optional<key_spread_end> ended(time_point now);
    [[nodiscard]] const secret::key& key() const { return key_; }

private:
    secret::key key_{};
    bool runs_ = false;
    std::set<std::string> open_;
    std::string busy_;
    time_point again_ = never;
    time_point gives_up_ = never;
};

// The one place for the next key on this node. Two nodes may distribute keys at the same time. Each needs this place on
// every node, its own included, so at most one succeeds. A node may replace its own earlier offer.
class next_key {
public:
    // Returns false if the key of another node has the place; see holder().
    [[nodiscard]] bool takes(const std::string& from, const secret::key& item, time_point now);
    // For each offer and withdrawal. Somebody may hold an older one back, and deliver it over another link.
    [[nodiscard]] bool is_newest(const std::string& from, const std::string& session, std::uint64_t counter);
    void forget_counter(const std::string& from) { newest_.erase(from); }
    // Frees the place, because the key is now in use or was given up.
    void free() { last_.reset(); }
    [[nodiscard]] bool is_named(std::string_view name) const { return last_ && secret::name_of(*last_) == name; }
    // The key was offered so lately that its change may still be under way.
    [[nodiscard]] bool is_awaited(time_point now) const;
    [[nodiscard]] const std::string& holder() const { return from_; }

private:
    std::string from_;
    std::optional<secret::key> last_;
    time_point asked_ = time_point::min();
    std::map<std::string, std::pair<std::string, std::uint64_t>> newest_;  // by sender: session and counter
};

}  // namespace mainstay::runtime
