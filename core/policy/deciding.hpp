// What the parts of one decision of the leader have in common. Only decide*.cpp includes this.
#pragma once

#include <algorithm>

#include "base/mutation.hpp"
#include "policy/decide.hpp"

namespace mainstay::policy {

struct deciding {
    deciding(const cluster::state& state, const view& seen, outcome& out) : state_(state), seen_(seen), out_(out) {}

    template <class Body>
    void add(Body body) {
        out_.decisions.push_back(decision{std::move(body)});
    }
    void at(time_point when) { out_.look_again = std::min(out_.look_again, when); }

    static bool is_set(const std::map<node_id, bool>& flags, node_id node) {
        auto found = flags.find(node);
        return found != flags.end() && found->second;
    }
    static time_point when(const std::map<node_id, time_point>& times, node_id node, time_point other) {
        auto found = times.find(node);
        return found == times.end() ? other : found->second;
    }

    [[nodiscard]] bool falls_silent(node_id id, const cluster::node_state& node) const {
        return node.status == cluster::node_status::up && (is_set(seen_.silent, id) || seen_.deaf.contains(id));
    }

    // For a detached node, neither silence nor an expired lease says anything about its packages (SG 7.4).
    [[nodiscard]] bool left_alone(node_id id) const {
        return state_.is_detached(id) && !mutated(mutation::detached_by_lease);
    }

    const cluster::state& state_;
    const view& seen_;
    outcome& out_;
};

}  // namespace mainstay::policy
