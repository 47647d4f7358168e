// One monitored subnet as this machine sees it, and from when its loss counts.
#pragma once

#include <algorithm>
#include <utility>

#include "model/timing.hpp"
#include "policy/subnet_outage.hpp"

namespace mainstay::node {

class own_subnet {
public:
    // A link that comes back for a moment only is not well again: its grace time goes on.
    void seen(bool up, time_point now) {
        if (up == up_) return;
        up_ = up;
        if (up) well_from_ = now + subnet_grace;
        if (!up && now >= well_from_) grace_end_ = now + subnet_grace;
    }
    [[nodiscard]] bool is_up() const { return up_; }
    [[nodiscard]] bool is_in_grace(time_point now) const { return !up_ && now < grace_end_; }
    // The subnet is down or was down lately. An address that went with it may be missed only now.
    [[nodiscard]] bool was_down_lately(time_point now) const { return !up_ || now - 4 * subnet_grace < well_from_; }

    // The log may show another node with the subnet, although all nodes hang on one switch (policy/subnet_outage.hpp).
    void follow_log(const cluster::state& state, node_id self, const std::string& subnet, time_point now) {
        const bool was_down = std::exchange(down_in_log_, policy::is_subnet_down_on(state, self, subnet));
        const bool had_others = std::exchange(has_others_, policy::has_another_node_the_subnet(state, self, subnet));
        if (has_others_ && !had_others && was_down_lately(now))
            awaited_until_ = now + policy::ports_return_within;
        else if (down_in_log_ && !was_down && policy::may_be_out_everywhere(state, self, subnet))
            awaited_until_ = std::max(awaited_until_, now + policy::reports_differ);
    }
    [[nodiscard]] bool is_awaited(time_point now) const { return now < awaited_until_; }

    [[nodiscard]] time_point deadline(time_point now) const {
        return std::min(is_in_grace(now) ? grace_end_ : never, is_awaited(now) ? awaited_until_ : never);
    }

    MAINSTAY_FIELDS(up_, well_from_, grace_end_, down_in_log_, has_others_, awaited_until_)

private:
    bool up_ = true;
    time_point well_from_ = time_point::min();
    time_point grace_end_ = time_point::min();
    bool down_in_log_ = false;
    bool has_others_ = true;
    time_point awaited_until_ = time_point::min();  // running packages stay so long
};

}  // namespace mainstay::node
