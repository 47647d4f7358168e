// The scheduled faults of a simulated cluster, one after another: power, links, daemons, disks, arbitrators, services,
// and commands of administrators in the middle of it all.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/dice.hpp"
#include "sim/world.hpp"

namespace mainstay::sim {

class fault_source {
public:
    // `where` must outlive this object and every event that a fault leaves in its queue.
    fault_source(world& where, std::size_t packages, bool arbitrators)
        : world_(where), packages_(packages), arbitrators_(arbitrators) {}
    // Administrators may add those packages of this text that the configuration in force lacks.
    void may_add(const std::string& text);

    // Causes one fault. It has its own dice, so that leaving out other faults does not change it.
    void strike(dice random);
    // Causes a fault of a newer kind. These have their own random numbers, so that old seeds replay unchanged.
    void strike_beside(dice random);
    // Detaches a node. This has its own random numbers too.
    void strike_apart(dice random);
    // An administrator pins a package, unpins it, or names the node where it is to run, at another site or not.
    void place_by_hand(dice random);
    // An administrator adds volume groups and file systems to a package, or takes them out.
    void change_storage(dice random);

    // Stops Mainstay in good order on an idle node, or on all nodes at once or in turn. Some machines shut down too.
    void stop_services(dice random);
    // An administrator gives all nodes new heartbeat addresses in one change. Sometimes one node lacks its new address.
    void change_links(dice random);
    // Removes a machine from the cluster, wipes its store, and adds it as a new node. Each call does one step.
    void change_members(dice random);
    void pause_guest(dice random);
    void stall_core(dice random);
    void blink(dice random);
    // The switch restarts. Its ports come back seconds apart, and some go down once more.
    void restart_switch(dice random);
    // An administrator fences a node or changes a package. More commands and failures come before that is done.
    void flurry(dice random);
    void member_returns(bool links_are_well = false);
    // A disk loses the last writes that it had acknowledged.
    void lose_end(dice random);
    // A plugin posts events as fast as it can.
    void post_much(dice random);
    // An administrator applies a configuration at the limit of its size, or one byte over it.
    void change_size(dice random);
    // Somebody on the wire holds the datagrams of a node back, and delivers them later.
    void hold_back(dice random);
    // A node gets no datagram, or none of its own gets out. That may begin with a boot, or follow a full outage.
    void close_firewall(dice random);
    // An administrator adds, replaces or removes arbitrators. Without one, the fencing device breaks ties.
    void change_tie_break(dice random);

private:
    using action = void (fault_source::*)();

    void power_cut();
    void daemon_crash();
    void pause();
    void partition();
    void one_way();
    void pair_cut();
    void flapping();
    void swizzle();
    void service_kill();
    void leader_dies();
    void rack_dark();
    void all_dark();
    void battery();
    void leave();
    void detach();
    void store_lost();
    [[nodiscard]] bool may_lose_store(const std::string& name) const;
    void disk_fails();
    void arbitrator_fails();
    void wall_jump();
    void ask();
    void links_down();
    void subnet_down();
    void resource_down();
    void maintenance();
    void partial_work();
    void reset_restarts();
    void reconfigure();
    void apply(const std::string& name, const std::string& package, dice random);
    void submit(const std::string& name, const configuration& changed, std::ptrdiff_t errors_max);
    [[nodiscard]] static cluster::partial_start_asked partial_start(const std::string& package, dice& random);
    [[nodiscard]] std::string any_package();
    void both_ways(const std::string& a, const std::string& b, bool cut);
    const std::string& somebody() { return random_.pick(world_.names()); }

    world& world_;
    dice random_{0};
    std::size_t packages_;
    bool arbitrators_;
    int stores_lost_ = 0;
    std::vector<package_config> known_packages_;
    std::map<std::string, node_config> machines_;  // the configuration of machines that were removed
    std::string leaving_;                          // the machine whose service was stopped for removal
};

}  // namespace mainstay::sim
