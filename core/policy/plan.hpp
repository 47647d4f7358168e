// Plans where each package should run, with all packages considered together (SG 5.4 to 5.10), and keeps the reasons. A
// plan is a pure function of the replicated state. The facts that depend only on the configuration come from a layout;
// a reused layout gives the same answer as a new one. Reasons are kept as numbers, and plan_text.cpp puts them into
// words on request.
//
// Packages are settled one after another, the most important first. Among equals, the order is: packages that can stay,
// packages that must move, packages that are down. A package is settled after the packages that it needs. Each package
// takes the first node of its wish list where it fits with all packages settled before it. If it needs a less important
// package, it takes that one along (SG 5.7, case B). If it needs a more important package, it must follow that one.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/state.hpp"
#include "policy/layout.hpp"

namespace mainstay::policy {

// The reason why a package could not go to a node that was tried.
struct refusal {
    enum class kind : std::uint8_t {
        switching,
        limited,
        not_listed,
        site,
        node,
        excluded,
        no_room,
        disturbs,
        unfit,
        unmet
    };
    node_id node;  // the node that was tried
    kind what = kind::switching;
    // The unit that was refused, and on which node. It is the package itself, or one that it would have taken along.
    std::size_t subject = 0;
    node_id at;
    node_id placed;           // for unmet: the node planned for the needed package
    std::size_t which = 0;    // position in the unit's exclusions, in the capacities, or in the unit's needs
    std::uint64_t taken = 0;  // for no_room: the amount that other packages use
    // The chain of needs that leads to `subject`, as pairs (unit, position of its need), the innermost first.
    std::vector<std::pair<std::size_t, std::size_t>> through;
};

// A unit with its present state and its planned place.
struct subject {
    enum class choice : std::uint8_t {
        none,
        halt_failed,
        maintained,
        detached,
        runs_there,
        asked_for,
        back_to_first,
        first_again,
        by_list,
        prepared,
        no_better,
        no_other,
        taken_along,
        limited,
        nowhere
    };

    const unit* of = nullptr;
    const package_config* config = nullptr;
    const cluster::package_state* now = nullptr;
    const cluster::pin* pinned = nullptr;  // null if the package is not pinned
    std::uint32_t site = 0;  // its home site, as layout::site() counts; 0 if its policy does not use sites
    node_id where;           // the answer; 0 = nowhere
    // A better node that has not reported the state of its subnets yet, but will do so in a moment.
    node_id waits_for;
    node_id only_at;      // for without_unproven(): its node once all lost nodes are proven dead
    node_id here;         // the node where it runs or starts, if that node is in the cluster; else 0
    bool wanted = false;  // it should run if it can
    bool held = false;    // its failover_limit is used up: it stays down, and no package makes room for it
    bool goes = false;    // it is active and must leave its node, for a reason other than other packages
    bool settled = false;
    bool leaving = false;  // it must halt where it runs; see decide()
    choice why = choice::none;
    std::size_t taken_by = 0;       // for taken_along: the unit that took it along
    std::size_t first_refused = 0;  // see plan::refused()
    std::size_t refused = 0;

    [[nodiscard]] const std::string& name() const { return of->name; }
    // True if only other packages could force this one to leave its node.
    [[nodiscard]] bool may_stay() const { return here && !goes; }
};

class plan {
public:
    explicit plan(const cluster::state& state);
    // Returns the plan for the time until the lost nodes are proven dead. Their packages get no place in it.
    [[nodiscard]] plan without_unproven() const;
    // Returns the plan for the time after this node is proven dead.
    [[nodiscard]] plan without(node_id lost) const;
    [[nodiscard]] bool any_unproven() const { return any_unproven_; }

    [[nodiscard]] const std::vector<subject>& all() const { return all_; }
    [[nodiscard]] const subject* find(const std::string& name) const;
    // Returns the nodes that were tried first, each with the reason why it was refused.
    [[nodiscard]] std::span<const refusal> refused(const subject& item) const {
        return std::span(refused_).subspan(item.first_refused, item.refused);
    }
    // Says why the package is planned on its node, or on no node.
    [[nodiscard]] std::string reason(const subject& item) const;
    [[nodiscard]] std::string text_of(const refusal& item) const;
    // From now on, packages that need this one treat it as gone.
    void mark_leaving(std::size_t index) { all_[index].leaving = true; }
    // The node is in the cluster.
    [[nodiscard]] bool alive(node_id node) const { return hosts_[layout_->slot(node)].up; }
    // The package runs now on a node that is in the cluster, and is planned to stay there.
    [[nodiscard]] bool stays(const subject& item) const;
    // A package that stays meets this need now, for a dependent on `node`. The package `without` counts as gone.
    [[nodiscard]] bool met_now(const need& item, node_id node, const subject* without = nullptr) const;
    // Returns the name of a package that is still active and excludes `item` from the node, or an empty string.
    [[nodiscard]] std::string in_the_way_now(const subject& item, node_id node) const;
    // Returns the load that the active packages put on their present nodes.
    [[nodiscard]] load used_now() const;

private:
    friend class planner;
    // `now` must come from layout::read() of the same state.
    plan(const cluster::state& state, std::shared_ptr<const layout> of, const package_states& now);

    struct host {
        bool up = false;       // in the cluster
        bool open = false;     // the state of the node itself allows a start
        bool battery = false;  // on battery: used only if no node on mains can take the package
        bool drained = false;  // on battery for too long: its packages move to nodes on mains if they can
        std::size_t packages = 0;
    };
    // The tentative places of units while one node is being tried. They are added and taken back as on a stack.
    struct trial {
        std::vector<node_id> at;  // by unit; 0 = not tried
        std::vector<std::size_t> order;
        void put(std::size_t index, node_id node);
        void back_to(std::size_t size);
    };

    void look_at_nodes();
    void start_over();
    void place(bool leave_out_unproven);
    void settle_equals(std::span<const std::size_t> equals);
    [[nodiscard]] bool unproven(const subject& item) const { return item.now->active() && !alive(item.now->owner); }
    // The package and all that it needs can stay where they run. Ask before packages of its rank are settled.
    [[nodiscard]] bool at_rest(std::size_t index);
    [[nodiscard]] bool served(const need& item, node_id node) const;
    // All packages that now meet one of its needs will move. So this package must halt, wherever it runs afterwards.
    [[nodiscard]] bool uprooted(std::size_t index) const;
    void settle(std::size_t index);
    [[nodiscard]] bool settle_somewhere(std::size_t index);
    // The node where packages that it needs have been started since it went down; or none.
    [[nodiscard]] node_id prepared_node(std::size_t index) const;
    // Tries the node, and settles nothing.
    [[nodiscard]] bool would_fit(std::size_t index, node_id node);
    // The trial would halt a package that serves, for a start that is known to fail.
    [[nodiscard]] bool harms_in_vain();
    // Settles the package on the node if it fits there.
    bool attempt(std::size_t index, node_id node, subject::choice why);
    void put(std::size_t index, node_id node);
    // Returns the package's nodes in the order in which its policy tries them. `sorted` holds a reordered list.
    [[nodiscard]] const std::vector<node_id>& by_policy(std::size_t index, std::vector<node_id>& sorted) const;
    // As in SG, this is the site of the package's last start. Before the first start, it is the site of the first node
    // of its list that can run it.
    [[nodiscard]] std::uint32_t current_site(const subject& item) const;
    // The node is outside the package's home site, and no command or pin has asked for that node.
    [[nodiscard]] bool strays(const subject& item, node_id node) const;
    // The node has the alarm program_missing for it.
    [[nodiscard]] bool lacks_something(const unit& item, node_id node) const;
    // The nodes of its list on which a package that has to follow it is unfit.
    [[nodiscard]] std::vector<node_id> unfit_for_followers(const unit& item) const;
    [[nodiscard]] bool may_fail_back(std::size_t index) const;
    [[nodiscard]] std::size_t packages_on(node_id node, std::size_t except) const;
    // True if the package fits on the node with all settled and tentative places. Otherwise refusal_ says why not.
    [[nodiscard]] bool fits(std::size_t index, node_id node);
    [[nodiscard]] bool node_takes(const subject& item, node_id node) const;
    [[nodiscard]] bool needs_hold();
    [[nodiscard]] bool take_along(std::size_t index, std::size_t which, node_id node);
    [[nodiscard]] bool excluded(std::size_t index, node_id node);
    // A package that is started by a command without a node goes only where it disturbs no other package (SG 5.2).
    [[nodiscard]] bool would_disturb(std::size_t index, node_id node);
    [[nodiscard]] bool has_room(std::size_t index, node_id node);
    bool refuse(std::size_t index, node_id node, refusal::kind what, std::size_t which = 0);
    [[nodiscard]] node_id place_of(std::size_t index) const;
    [[nodiscard]] bool on_its_way(const subject& item) const;
    [[nodiscard]] bool would_strand(std::size_t index) const;
    [[nodiscard]] bool drained(node_id node) const { return node && hosts_[layout_->slot(node)].drained; }
    [[nodiscard]] bool weak(node_id node) const { return hosts_[layout_->slot(node)].battery; }
    [[nodiscard]] std::string by_list_text(const subject& item) const;
    [[nodiscard]] std::string site_text(const subject& item, node_id node) const;
    [[nodiscard]] const std::string& site_name(std::uint32_t site) const;
    [[nodiscard]] std::string nowhere_text(const subject& item) const;
    [[nodiscard]] std::string skipped(const subject& item) const;
    [[nodiscard]] std::string unmet_text(const refusal& item) const;

    const cluster::state* state_;
    std::shared_ptr<const layout> layout_;
    std::vector<subject> all_;
    std::vector<host> hosts_;  // by slot
    load used_;                // by the settled units
    trial trial_;
    std::vector<refusal> refused_;  // the refusals of each unit stand together
    struct rest {
        std::uint32_t asked = 0;  // the round in which at_rest() was asked
        bool found = false;
    };
    std::vector<rest> rests_;  // by unit
    std::uint32_t round_ = 0;
    node_id lost_;  // the node given to without()
    bool any_unproven_ = false;
    bool leave_out_unproven_ = false;
    std::size_t tries_left_ = 0;  // for the running search, which grows with each further need
    std::size_t more_tries_ = 0;  // extra tries that all searches of the plan share, beyond their own few
    bool any_battery_ = false;
    refusal refusal_;
};

// Makes plans for a series of similar states. It builds the layout only when that has changed. The plans are the same
// as those of a new planner.
class planner {
public:
    [[nodiscard]] plan look(const cluster::state& state);

private:
    std::shared_ptr<const layout> layout_;
};

// True if the package should run if it can: its switching is on, or a command has asked for it.
[[nodiscard]] bool wanted(const cluster::state& state, const cluster::package_state& item);
// Returns why the package must leave its node, apart from other packages, or an empty string if it may stay.
[[nodiscard]] std::string why_leave(const cluster::state& state, const cluster::package_state& item);

}  // namespace mainstay::policy
