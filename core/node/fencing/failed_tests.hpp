// Which devices have failed in a fence test? The result of a fence names only the device that was asked last.
// A device that took the command and did not switch the node off has failed. One that refused the command is asked for
// its status at once. If it answers, no later answer can show a repair, so it has failed too. If it does not answer, it
// gets the alarm of the probes, which ends by itself.
#pragma once

#include <string>
#include <vector>

#include "node/fencing/device_probes.hpp"
#include "node/fencing/fencer.hpp"

namespace mainstay::node {

class failed_tests {
public:
    // Call this with each result of a fence.
    void note(const cluster::state& state, const fence_news& news, device_probes& probes);
    // Returns the events for the log, each of them once.
    [[nodiscard]] std::vector<cluster::cluster_event> take_events(const cluster::state& state, node_id self,
                                                                  const device_probes& probes);

    MAINSTAY_FIELDS(open_)

private:
    struct suspect {
        device_failure failure;
        node_id node;
        std::string settings;  // at the time of the test
        wall_time probed;      // the last round of probes before the test
        MAINSTAY_FIELDS(failure, node, settings, probed)
    };
    enum class finding { open, failed, dropped };
    [[nodiscard]] static finding judge(const cluster::state& state, const suspect& item, const device_probes& probes);

    std::vector<suspect> open_;
};

}  // namespace mainstay::node
