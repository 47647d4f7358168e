// One direction of a serial cable, as the heartbeat thread and heartbeat-serial use it.
#pragma once

#include <deque>
#include <optional>

#include "base/codec.hpp"
#include "node/peers/line_load.hpp"

namespace mainstay::sim {

struct cable {
    struct frame {
        duration takes{0};
        bytes data;  // empty if the core gets nothing from it: a ping, or what the network has brought already
    };
    duration per_byte{0};
    duration beat_period{0};
    duration next_beat{0};
    duration network_carried = duration::min();  // when the network last brought a beat from the other end
    std::uint64_t beats = 0;
    node::line_load load;
    std::optional<frame> beat;  // goes first; a newer one replaces it
    std::deque<frame> waiting;
    bool is_busy = false;
};

}  // namespace mainstay::sim
