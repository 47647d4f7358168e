// This node's use of fencing devices: it carries out the requests that name it, fences to break a tie, and asks the
// devices whether they work. policy/ decides whether a node is fenced.
#pragma once

#include <map>

#include "node/fencing/failed_tests.hpp"
#include "node/fencing/ties.hpp"
#include "node/rewording.hpp"

namespace mainstay::node {

class fencing {
public:
    fencing() = default;
    explicit fencing(bool probes_devices) : probes_devices_(probes_devices) {}

    // Returns the fences that it has begun.
    std::vector<cluster::fence_request> pursue_ties(turn& now, const conditions& seen);
    void fencer_answered(turn& now, const plugin_answer& answer);
    void device_answered(const view& now, const plugin_answer& answer);
    void finish_turn(turn& now);
    [[nodiscard]] time_point deadline(const view& now) const {
        return std::min(std::max(fencer_.deadline(), now.clock.judge_after), ties_.deadline(now));
    }

    void switch_on(turn& now, node_id target) { fencer_.switch_on(now.state, target, now.at, now.out); }
    [[nodiscard]] bool switches_on(node_id target) const { return fencer_.switches_on(target); }
    // The last answers of the devices may be out of date.
    void ask_devices_again() { devices_.ask_again(); }
    [[nodiscard]] const device_probes& devices() const { return devices_; }
    [[nodiscard]] ties& tied() { return ties_; }
    [[nodiscard]] const ties& tied() const { return ties_; }
    void begin_requested(turn& now);
    void collect_results(turn& now);

    MAINSTAY_FIELDS(fencer_, fences_begun_, ties_, probes_devices_, devices_, devices_told_, reasons_, unknown_since_,
                    heard_again_at_, failed_tests_)

private:
    [[nodiscard]] bool still_to_fence(const view& now, const cluster::fence_request& request) const;
    [[nodiscard]] bool is_back(const view& now, const cluster::fence_request& request) const;
    [[nodiscard]] std::map<std::string, std::string> device_troubles(const view& now) const;
    void note_late_fence(turn& now, const fence_news& news);
    void warn_of_late_fences(turn& now);
    void tell_of_failed_tests(turn& now);
    void ask_again_after_outage(const view& now);
    void look_at_devices(turn& now);
    void tell_of_device(turn& now, const std::string& device, const std::string& about,
                        const std::map<std::string, std::string>& troubles);

    fencer fencer_;
    std::map<node_id, std::uint64_t> fences_begun_;  // the newest request taken up here, by target
    ties ties_;
    bool probes_devices_ = true;
    device_probes devices_;
    std::map<std::string, bool> devices_told_;  // alarms that the cluster is being told of, or that they are over
    failed_tests failed_tests_;
    rewording reasons_;
    std::map<node_id, time_point> unknown_since_;    // fences of silent nodes that have ended without a result
    time_point heard_again_at_ = time_point::min();  // the newest return of a node for which the devices were asked
};

}  // namespace mainstay::node
