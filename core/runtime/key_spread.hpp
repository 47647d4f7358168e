// Gives a new cluster key to the other nodes: who has it on his disk, who is asked again, and when that is given up.
// Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "secret/box.hpp"

namespace mainstay::runtime {

// How it ended: with nobody named, all have it.
struct key_spread_end {
    std::vector<std::string> missing;  // who has not taken it
    std::string busy;                  // who changes the key as well
};

class key_spread {
public:
    void begin(const secret::key& item, const std::vector<std::string>& nodes, time_point now);
    // Who is to be asked now.
    [[nodiscard]] std::vector<std::string> due(time_point now);
    void taken(const std::string& node, std::string_view key_name);
    // That node has one of `holder`.
    void refused(const std::string& holder);
    // Once.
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

// The one key that may come next on this node. Two nodes may give out keys at the same time: each needs this place on
// every node, its own included, and so at most one of them gets through. A node may replace its own earlier offer.
class next_key {
public:
    // False: it is another node's, holder().
    [[nodiscard]] bool takes(const std::string& from, const secret::key& item, time_point now);
    // It is in use, or is given up.
    void free() { last_.reset(); }
    [[nodiscard]] const std::string& holder() const { return from_; }

private:
    std::string from_;
    std::optional<secret::key> last_;
    time_point asked_ = time_point::min();
};

}  // namespace mainstay::runtime
