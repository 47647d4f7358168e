// Executes fence requests (D5). The levels of a node are tried in order. All devices of a level switch off at once, and
// their state is read back. A level has confirmed when all its devices are off at the same time.
// "Unknown" never counts as off.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cluster/state.hpp"
#include "node/effects.hpp"

namespace mainstay::node {

// Null if the configuration has no such device.
[[nodiscard]] const stonith_device* find_device(const cluster::state& state, const std::string& name);

// A device has used up its tries in a fence.
struct device_failure {
    std::string device;
    std::string said;
    bool took_command = false;  // it has not refused each try, but the node was not seen to be off
    MAINSTAY_FIELDS(device, said, took_command)
};

struct fence_news {
    cluster::fence_result result;  // id 0: of a tied candidate's own fence
    // True: this is the result of switching the node on again after a confirmed off (`fence_action cycle`).
    bool power_on = false;
    node_id node;
    boot_id boot;                   // the node's boot that was known when the request was made
    bool device_was_asked = false;  // of a cancelled fence: the device was told to switch off, and may still do it
    std::vector<device_failure> failures = {};
    MAINSTAY_FIELDS(result, power_on, node, boot, device_was_asked, failures)
};

class fencer {
public:
    // Is the node of this request still to be switched off? Asked again before every further try: in between
    // it may have been heard.
    using still_wanted = std::function<bool(const cluster::fence_request&)>;

    // A request for us was committed; or, with id 0, a tied candidate's own (R3).
    // The test of a device may cause a tie. With `has_time` that device goes first, so that no other one ends the test.
    void begin(const cluster::state& state, const cluster::fence_request& request, effects& out, bool has_time = false);
    // Switches a fenced node on again when the node that fenced it is gone (`fence_action cycle`). It asks the devices
    // that switched the node off.
    void switch_on(const cluster::state& state, node_id target, time_point now, effects& out);
    [[nodiscard]] bool is_busy() const {
        return std::any_of(jobs_.begin(), jobs_.end(), [](const auto& item) { return !item.second.quiet; });
    }
    [[nodiscard]] bool switches_on(node_id target) const;
    // True when the answer was ours.
    bool answered(const cluster::state& state, const plugin_answer& item, const still_wanted& wanted, time_point now,
                  effects& out);
    void tick(const cluster::state& state, const still_wanted& wanted, time_point now, effects& out);
    // Breaks off the calls for nodes that are back. A call that waits for the network would else switch such a node
    // off.
    void break_off(const std::function<bool(const cluster::fence_request&)>& is_back, effects& out);
    [[nodiscard]] time_point deadline() const;
    [[nodiscard]] std::vector<fence_news> take_news();

    MAINSTAY_FIELDS(jobs_, calls_, news_, next_job_)

private:
    struct device {
        std::uint32_t tries_left = 0;
        std::uint32_t failed = 0;
        bool confirmed = false;
        bool is_current = false;  // it has said "off" since the last other device of its level has switched
        bool reads = false;       // the open call asks for its status
        bool broken_off = false;
        bool took_command = false;
        time_point again = never;  // asked once more then
        MAINSTAY_FIELDS(tries_left, failed, confirmed, is_current, reads, broken_off, took_command, again)
    };
    struct job {
        cluster::fence_request request;
        std::vector<std::vector<std::string>> levels;  // still to be tried; the first is at work
        std::map<std::string, device> devices;         // of that level
        std::vector<std::string> given_up;             // of the levels before it
        std::map<std::string, std::uint64_t> aims;     // of each device, when it was told to switch off
        std::vector<device_failure> failures;          // one for each level before it
        std::string failure;                           // what failed_device has said
        std::string failed_device;                     // the device that could not switch the node on again
        bool unknown = false;
        bool assumed = false;  // a device of that level can't tell whether it has done it
        bool powering_on = false;
        bool asked = false;  // a device was told to switch it off
        bool quiet = false;  // the fence was cancelled; most often the node has never been off
        MAINSTAY_FIELDS(request, levels, devices, given_up, aims, failures, failure, failed_device, unknown, assumed,
                        powering_on, asked, quiet)
    };
    static void back_off(device& used, time_point now);
    void begin_level(const cluster::state& state, std::uint64_t number, effects& out);
    void ask(const cluster::state& state, std::uint64_t number, const std::string& name, effects& out);
    void ask_on(const cluster::state& state, std::uint64_t number, const std::string& name, effects& out);
    [[nodiscard]] bool advance_level(const cluster::state& state, std::uint64_t number, const std::string& name,
                                     bool assumed, effects& out);
    [[nodiscard]] bool switches_off(node_id target) const;
    void failed(const cluster::state& state, std::uint64_t number, const std::string& name, std::string said,
                time_point now, effects& out);
    void give_up(const cluster::state& state, std::uint64_t number, time_point now);
    void finish(std::uint64_t number, cluster::fence_outcome outcome, const std::string& device,
                const std::string& detail);
    void power_on(const cluster::state& state, std::uint64_t number, time_point now, effects& out);
    void switch_on_later(const cluster::state& state, job item, time_point now);
    void powered(std::uint64_t number, const std::string& name, const plugin_answer& answer, time_point now);

    std::map<std::uint64_t, job> jobs_;
    std::map<request_id, std::pair<std::uint64_t, std::string>> calls_;  // job, device
    std::vector<fence_news> news_;
    std::uint64_t next_job_ = 1;
};

}  // namespace mainstay::node
