// Does a fencing device work before it is needed? Each node asks each device that it may have to use for the status of
// the other nodes: at the start, after each change of the configuration or of a link, and every stonith_probe_interval.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/state.hpp"
#include "node/effects.hpp"

namespace mainstay::node {

class device_probes {
public:
    struct look {
        time_point next = time_point::min();     // the next round begins then, unless a question is open
        std::map<request_id, std::string> open;  // the node whose status was asked for
        // Nodes that the device calls off although they are heard. Each is asked about again at this time, when a
        // machine without power would be silent; never = that was done.
        std::map<std::string, time_point> doubted;
        std::map<std::string, std::string> troubles;  // of the round under way: nodes, and what was said
        std::map<std::string, std::string> failing;   // of the last whole round
        std::string lives;              // a node that it called off in that round, again and again, while it was heard
        std::size_t asked_about = 0;    // nodes in a round
        std::vector<std::string> left;  // nodes to be asked about in that round, the next one last
        time_point asked;               // when the open question was asked
        duration slowest{0};            // the slowest answer of that round
        std::optional<bool> works;      // for all nodes in the last whole round; nothing = it has never answered
        wall_time when;                 // the time of that round
        std::uint64_t fence = 0;        // the newest fence that the device has confirmed
        std::map<std::string, std::string> settings;  // its parameters, by node; "" = those for all nodes
        std::map<std::string, std::uint64_t> boots;   // of each machine when it was last asked about

        // The device fails for every node. So the fault is in the device itself, or on the way to it.
        [[nodiscard]] bool fails_for_all() const { return !failing.empty() && failing.size() == asked_about; }
        [[nodiscard]] bool awaits_answer_after_change() const {
            return !works && when.us != 0 && (next != never || !open.empty() || !left.empty());
        }
        MAINSTAY_FIELDS(next, open, doubted, troubles, failing, lives, asked_about, left, asked, slowest, works, when,
                        fence, settings, boots)
    };

    // Asks whatever is due. `self`: the own name; nobody asks about itself. `fences`: this node needs a device just
    // now.
    void tick(const cluster::state& state, const std::string& self, bool fences, time_point now, effects& out);
    // True when the answer was ours.
    // `heard`: nodes that this one hears. A device that calls one of them off switches something else.
    bool answered(const cluster::state& state, const plugin_answer& item, const std::set<std::string>& heard,
                  moment at);
    // The configuration or the network has changed: what was seen may be out of date.
    void ask_again();
    [[nodiscard]] const std::map<std::string, look>& all() const { return devices_; }
    // Estimates how long another node needs to switch this one off, level after level until one works. The estimate
    // uses the answer times of the same kind of device here, and the fences in the state. Returns nothing while no
    // device of a kind has been seen to work.
    [[nodiscard]] std::optional<duration> time_to_fence(const cluster::state& state, const cluster_config& cluster,
                                                        const std::string& self) const;

    MAINSTAY_FIELDS(devices_)

private:
    static void begin_round(look& seen, const stonith_device& device, const cluster_config& cluster,
                            const std::string& self);
    void forget_questions(time_point now);

    std::map<std::string, look> devices_;
};

}  // namespace mainstay::node
