// The inside of single_faults(). Each why_...() returns the reason why a fault is not survived, or an empty text.
#pragma once

#include <optional>

#include "model/address.hpp"
#include "policy/plan.hpp"
#include "policy/protection.hpp"

namespace mainstay::policy {

// The things that the fault under study would take away; empty = nothing of that kind.
struct taken_away {
    std::string stonith;
    std::string arbitrator;
    std::string network_switch;
    std::string power_source;
    std::optional<ip_subnet> network;

    [[nodiscard]] bool takes(const plugin_instance& item, const std::string& by_name) const;
};

class examiner {
public:
    examiner(const cluster::state& state, const standing& now) : state_(state), now_(now) {}
    std::vector<fault> run();

private:
    // protection.cpp: which faults can happen?
    void add(fault::kind what, const std::string& name, std::string why);
    void nodes();
    void links();
    void subnets();
    void switches();
    void devices();
    void arbitrators();
    void power();
    [[nodiscard]] bool feeds_something(const std::string& source) const;
    [[nodiscard]] std::string why_not_with(const std::set<node_id>& left) const;

    // protection_proof.cpp: would a quorum be left, and could it prove that the other nodes are dead?
    [[nodiscard]] bool answers(const arbitrator_config& item, const std::set<node_id>& left) const;
    [[nodiscard]] bool is_too_new_to_miss_it(node_id id) const;
    [[nodiscard]] bool arbitrator_works(const std::set<node_id>& left) const;
    [[nodiscard]] std::string why_unguarded(const std::set<node_id>& left) const;
    [[nodiscard]] bool named_arbitrator_works(const std::set<node_id>& left) const;
    [[nodiscard]] bool provable(const std::string& name, const std::set<node_id>& left) const;
    [[nodiscard]] bool has_failed(const stonith_device& device) const;
    [[nodiscard]] std::string doubt_about_fence(const std::string& node, const std::set<node_id>& askers) const;
    [[nodiscard]] bool works_against(const stonith_device& device, node_id target,
                                     const std::set<node_id>& askers) const;
    [[nodiscard]] bool seen_since(const std::string& node, wall_time failure) const;
    [[nodiscard]] bool can_switch_off(const std::string& name, const std::set<node_id>& askers) const;
    [[nodiscard]] std::string why_no_quorum(const std::set<node_id>& left) const;
    [[nodiscard]] std::string why_a_lease_ends(const std::set<node_id>& left) const;
    [[nodiscard]] bool waits_for_fence_limit(node_id lost, const std::set<node_id>& left) const;

    // protection_packages.cpp: would each package go on, or find a node on which it serves?
    [[nodiscard]] std::string why_unserved(const std::string& text) const;
    [[nodiscard]] std::string unmissed(node_id node) const;
    [[nodiscard]] bool is_on_its_way(const std::string& name, const cluster::package_state& item,
                                     const std::set<node_id>& left) const;
    [[nodiscard]] node_id node_without_fault(const std::string& package) const;
    [[nodiscard]] std::set<std::string> in_transit() const;
    [[nodiscard]] cluster::state& state_to_change() const;
    [[nodiscard]] std::string why_packages_stay(const std::set<node_id>& left) const;
    [[nodiscard]] bool has_another_node(const plan& made, const subject& item) const;
    [[nodiscard]] std::string why_others_stay_down(cluster::state& after, const plan& made,
                                                   const std::set<node_id>& left,
                                                   const std::set<std::string>& moving) const;
    [[nodiscard]] std::string why_not_after_halts(cluster::state& after, const std::set<std::string>& halted,
                                                  const std::set<node_id>& left,
                                                  const std::set<std::string>& moving) const;
    [[nodiscard]] std::string why_not_there(const plan& made, const subject& item) const;
    [[nodiscard]] bool cut(node_id node, const std::string& subnet) const;
    void cut_subnets(cluster::state& after, const std::set<node_id>& left, std::set<std::string>& moving) const;
    [[nodiscard]] std::string why_unreachable(const plan& made) const;

    // protection_links.cpp: would the nodes still hear each other?
    [[nodiscard]] std::string why_apart(const std::set<node_id>& left) const;
    [[nodiscard]] bool is_down(const plugin_instance& link) const;
    [[nodiscard]] bool joins(const plugin_instance& link, node_id one, node_id other) const;
    [[nodiscard]] std::set<node_id> reached_from(node_id start, const std::vector<plugin_instance>& links,
                                                 const std::set<node_id>& among) const;
    [[nodiscard]] std::string why_not_without(const std::string& name, const std::vector<plugin_instance>& all) const;
    [[nodiscard]] std::vector<plugin_instance> counting(std::vector<plugin_instance> links) const;
    [[nodiscard]] std::string why_waits_without_carrier(node_id node) const;
    [[nodiscard]] bool loses_the_tie(const std::set<node_id>& part, const std::vector<plugin_instance>& links) const;
    [[nodiscard]] std::string why_split(const std::vector<plugin_instance>& links) const;

    const cluster::state& state_;
    const standing& now_;
    taken_away without_;
    mutable std::optional<cluster::state> changed_;
    mutable std::optional<plan> as_it_is_;  // made on first use
    std::set<std::string> of_links_;        // the subnets that heartbeat links stand for
    std::vector<fault> out_;
};

}  // namespace mainstay::policy
