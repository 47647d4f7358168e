// A drill takes a cluster at its word. Between two steps the cluster comes to rest. Before a step a node is asked what
// will happen (`Protection:`, `NEXT`, `simulate`, `--plan`), and afterwards the machines show whether that was true.
#pragma once

#include "policy/forecast.hpp"
#include "sim/world.hpp"

namespace mainstay::sim {

class drill {
public:
    static constexpr std::uint64_t steps = 16;

    // Devices are asked often. Generic resources are left out, because no forecast knows what their monitors will say.
    [[nodiscard]] static std::string configuration_from(std::string text);

    explicit drill(world& where) : world_(where) {}

    // One command, fault or repair.
    void step(dice random);
    // A node that the cluster can do without gets no datagram, or sends none. That must not harm the other nodes.
    void close_firewall(dice random);
    // A change of all links, a node that never comes, a slow database, a paused guest, or events without end.
    void first_week(dice random);
    // Waits until the log has been silent for so long. The default outlasts a package's wait for its switch port.
    void come_to_rest(int quiet_seconds = 12);

private:
    using places = std::map<std::string, std::string>;  // the machine of each package; empty = none

    // In seconds. This is longer than the wait in a tie, and than the time in which a node misses a device.
    static constexpr int after_a_loss = 32;
    static constexpr int rest_seconds_max = 120;

    // The steps. `witness` is the node that is asked; it may not outlive the step.
    void give_command(const node::node& witness);
    void lose_node(const node::node& witness);
    void lose_node_in_haste(const node::node& witness);
    void cut_node_off(const node::node& witness);
    void lose_subnet(const node::node& witness);
    void lose_package(const node::node& witness);
    void lose_device(const node::node& witness);
    void stop_service(const node::node& witness);
    void repair(const node::node& witness);
    // The steps of the first week.
    void renumber(const node::node& witness);
    void name_absent_node(const node::node& witness);
    void restart_slow_package(const node::node& witness);
    void wake_guest(const node::node& witness);
    void lose_node_in_noise(const node::node& witness);

    void apply(const std::string& name, const configuration& wanted);
    void isolate(const std::string& name, bool apart);
    [[nodiscard]] std::uint64_t times_of(std::string_view what) const;
    [[nodiscard]] bool is_promised(const node::node& witness, const std::string& victim) const;
    void try_promise(const std::string& victim, places packages);
    void repair_all();
    void repair_node(const std::string& name);

    [[nodiscard]] const node::node* draw_witness();
    [[nodiscard]] cluster::command_body draw_command(const cluster::state& state);
    [[nodiscard]] std::string place_of(const std::string& package) const;
    [[nodiscard]] places running(const cluster::state& state) const;
    [[nodiscard]] result<policy::forecast> foresee(const node::node& witness, policy::happening what) const;
    void expect_as_foreseen(const policy::forecast& seen);
    void expect_on(const std::string& package, const std::string& node, const std::string& because);
    void expect_running(const places& packages, const std::string& because);
    void tell(const std::string& text) const;

    world& world_;
    dice random_{0};
};

}  // namespace mainstay::sim
