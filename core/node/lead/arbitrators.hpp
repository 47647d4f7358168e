// R4a: each node asks the arbitrators now and then, and tells them the committed voter set. Their answers show whether
// they are there, whether they still have their store, and whether the present grant is used up.
#pragma once

#include <map>

#include "node/turn.hpp"

namespace mainstay::node {

// The last answer of an arbitrator. Each node asks now and then (R4a).
struct arbitrator_view {
    store_id store;
    time_point since = time_point::min();  // asked regularly since then
    time_point asked = time_point::min();
    time_point answered = time_point::min();
    std::uint64_t told = 0;   // newest voter set version it was told
    std::uint64_t tried = 0;  // newest version that we have tried to tell it
    std::uint64_t ahead = 0;  // its last answer named this version, which is later than ours
    bool used_up = false;     // it holds a grant of the present version
    bool is_lost = false;     // it has given no answer that counts for too long
    request_id open;
    std::string settings;  // its plugin and parameters, when it was asked last
    bool changed = false;  // it has not answered with these settings yet
    std::string trouble;   // why its last answer did not count
    bool refuses = false;  // it has answered, but would refuse a tie
    [[nodiscard]] bool has_just_answered(time_point at) const;
    MAINSTAY_FIELDS(store, since, asked, answered, told, tried, ahead, used_up, is_lost, open, settings, changed,
                    trouble, refuses)
};

// Tells an arbitrator the committed voter set.
[[nodiscard]] request_id tell_voter_set(turn& now, asker who, const std::string& arbitrator, duration timeout);
// The version in its answer, if that is later than any that this node knows; else 0.
[[nodiscard]] std::uint64_t later_voter_set(const view& now, const plugin_answer& item);

class arbitrators {
public:
    [[nodiscard]] const std::map<std::string, arbitrator_view>& all() const { return arbitrators_; }
    // A new leader goes by what it has seen itself.
    void forget();
    // Nobody asks in this turn, unless ask() follows.
    void rest() { look_at_arbitrators_ = never; }
    [[nodiscard]] time_point deadline() const { return look_at_arbitrators_; }
    void ask(turn& now);
    void answered(turn& now, const plugin_answer& item);

    MAINSTAY_FIELDS(arbitrators_, arbitrators_asked_, look_at_arbitrators_)

private:
    void forget_removed(const cluster_config& cluster);
    [[nodiscard]] bool misses_named_store(const view& now) const;
    [[nodiscard]] std::string other_with_store(const view& now, const std::string& name, store_id store) const;

    std::map<std::string, arbitrator_view> arbitrators_;
    std::map<request_id, std::pair<std::string, std::uint64_t>>
        arbitrators_asked_;  // the name, and the version that it was told
    time_point look_at_arbitrators_ = never;
};

}  // namespace mainstay::node
