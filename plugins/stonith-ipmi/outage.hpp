// Was a BMC out of reach a moment ago? Then the network may have been away, and not the node.
// Probes run in another process than fences, and a process may be ended at any time. So the newest silence of a BMC is
// kept as a note in Mainstay's run directory. No call takes the note away: it only gets too old.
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

    // A whole call has found no BMC.
    void note_silence();
    // The BMC has answered after `took`. Returns for how long the node may still be cut off.
    [[nodiscard]] clock::duration note_answer(clock::duration took);

private:
    struct silence {
        clock::time_point seen;  // for the last time
        clock::duration wait{};
        bool is_over = false;
    };
    [[nodiscard]] std::optional<silence> recent() const;
    void keep(const silence& item);

    std::string note_;             // empty if there is no run directory
    std::optional<silence> last_;  // for the case that the note can't be written
};

}  // namespace mainstay::ipmi
