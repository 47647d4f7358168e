// Was a BMC out of reach a moment ago? Then the network may have been away, and not the node.
// Probes run in another process than fences. So a probe that finds no BMC leaves a note in Mainstay's run directory.
#pragma once

#include <chrono>
#include <optional>
#include <string>

namespace mainstay::ipmi {

class outage {
public:
    using clock = std::chrono::steady_clock;

    // `place` is the address and port of one BMC.
    explicit outage(const std::string& place);

    // A call has tried to reach the BMC for that long.
    void note_try(clock::duration took, bool has_failed);
    // The BMC has answered, so the outage is over and is forgotten. Returns for how long the node may still be cut off.
    [[nodiscard]] clock::duration end();

private:
    struct silence {
        clock::time_point ended;
        clock::duration took{};
        bool was_whole = false;  // a whole call has found no BMC
    };
    [[nodiscard]] bool take_note() const;

    std::string note_;  // empty if there is no run directory
    std::optional<silence> last_;
};

}  // namespace mainstay::ipmi
