// When was a BMC last out of reach? Then the network may have been away, and not the node. The probe that sees this and
// the fence that has to know it run in different processes, so they share a note in Mainstay's run directory.
#pragma once

#include <chrono>
#include <string>

namespace mainstay::ipmi {

class outage {
public:
    using time_point = std::chrono::steady_clock::time_point;

    // `place` is the address and port of one BMC.
    explicit outage(const std::string& place);

    // A call has tried to reach the BMC from `begin` to `end`.
    void note_try(time_point begin, time_point end, bool has_failed);
    // Until then the node may still be cut off by the same fault of the network. Call note_try() first.
    [[nodiscard]] time_point node_is_awaited_until() const;

private:
    void read_note();
    void write_note() const;

    std::string file_;        // empty if there is no run directory
    time_point silent_at_;    // the newest sign of a silence
    time_point back_at_;      // the first answer after that; earlier than `silent_at_` if there was none
    bool was_whole_ = false;  // a whole call has found no BMC
};

}  // namespace mainstay::ipmi
