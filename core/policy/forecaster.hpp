// The internals of foresee(); other folders must not use them. forecast.cpp has the loop and the results,
// forecast_nodes.cpp the actions of nodes, devices and voters, and forecast_faults.cpp the faults.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/apply.hpp"
#include "cluster/staying.hpp"
#include "model/timing.hpp"
#include "policy/decide.hpp"
#include "policy/forecast.hpp"

namespace mainstay::policy {

class forecaster {
public:
    forecaster(const cluster::state& now, const outset& from);

    result<forecast> run(const std::vector<happening>& happenings);

private:
    // An action or a timer that is under way. It ends at `when`, which may have unknown parts.
    struct pending {
        enum class kind { node_silent, lease_over, start_done, halt_done, start_timeout, fence_done };
        kind what = kind::node_silent;
        span when;
        node_id node;
        std::string package;
        generation number;
        std::uint64_t fence = 0;
    };

    // ---- forecast.cpp: time, the log, the results ----
    // Returns why the happening is not possible, or an empty string.
    std::string begin(const happening& item);
    void replace_services(const std::vector<package_config>& former);
    std::string settle();
    bool decide();
    // Advances to the next pending item or timer. Returns false if there is none.
    bool go_on();
    cluster::applied say(cluster::command_body body, const std::string& actor);
    cluster::applied write(consensus::entry_body body);
    void tell(std::string text, std::string event, std::string severity, node_id node = {});
    void follow_services();
    void to(span when);
    [[nodiscard]] span later(duration known) const;
    [[nodiscard]] span later(std::string unknown) const;
    [[nodiscard]] span later(const std::optional<duration>& took, std::string otherwise) const;
    void schedule(pending item);
    void conclude();

    // ---- forecast_nodes.cpp: the actions of nodes, devices and voters ----
    void nodes_act();
    void report_new_subnets();
    bool report_lacks();
    void attach();
    void tell_doubts(const std::string& name, node_id node);
    void work(const std::string& name, const cluster::package_state& item);
    void fences();
    void fence_ends(const pending& item);
    // Returns the devices that would switch `target` off, judged by which of them are known to work from `from`.
    [[nodiscard]] std::vector<const stonith_device*> working_level(node_id target, node_id from) const;
    void happens(const pending& item);
    void work_ends(const pending& item);
    void ends(const std::string& package, cluster::report as_it_should);
    void silent(node_id node);
    // Checks whether the remaining voters can go on: as a majority, or as exactly half with a tie-break (R4).
    void recount();
    bool break_tie(const std::vector<consensus::voter>& here);
    // Chooses the voter set that survives the most losses, with the real code of consensus (R7, R8).
    void tend_voters();
    [[nodiscard]] bool tie_works(consensus::tie_break kind) const;
    [[nodiscard]] duration wait_in_tie(const std::vector<node_id>& half, const std::vector<node_id>& silent) const;
    [[nodiscard]] bool has_endless_lease(node_id node) const;
    [[nodiscard]] bool outlasts_quorum(node_id node) const {
        return state_.is_detached(node) || has_endless_lease(node);
    }
    void no_quorum(std::size_t here);
    void lead(node_id node);
    [[nodiscard]] std::string or_later_by_former_lease() const;
    void set_lost_for_sure(node_id node, time_point acknowledged);

    // ---- forecast_faults.cpp: the faults ----
    [[nodiscard]] std::string against_losing_relay(node_id node) const;
    std::string fail(node_id node);
    std::string come_back(node_id node);
    std::string fail(const std::string& package);
    std::string end_script(const script_ends& item);
    std::string fail_link(const link_fails& item);
    // Returns the monitored subnets that the node has lost together with its links.
    [[nodiscard]] std::set<std::string> subnets_gone(node_id node) const;
    // Clients lose these packages at once. Time then advances to the moment when the node reports the loss.
    void lose_subnets(node_id node, const std::set<std::string>& subnets);
    void die(node_id node, const std::string& resets_because = {});
    // The node keeps running, but no other node hears it.
    void cut_off(node_id node);
    // Returns the nodes that lose when this node's links fail: the node itself, or the others.
    [[nodiscard]] std::vector<node_id> losers(node_id node) const;

    [[nodiscard]] bool alive(node_id node) const;
    [[nodiscard]] bool serves(const cluster::package_state& item) const;
    [[nodiscard]] bool runs_its_packages(node_id node) const;
    // The package's node is lost. The log still has the package there, but it serves no client.
    [[nodiscard]] bool is_lost(const cluster::package_state& item) const;
    void says(const std::string& name, cluster::report what, std::string detail);

    cluster::state state_;
    bool began_with_two_ = cluster::nodes_up(state_) == 2;
    outset from_;
    view seen_;
    planner planner_;
    timings times_;
    consensus::voter_set voters_;
    std::set<node_id> dead_;  // even if the log does not say so yet
    // By package: the generic resources that it has set itself, and is likely to set at its next start.
    std::map<std::string, std::map<std::string, std::int32_t>> own_values_;
    std::set<node_id> cut_off_;  // nodes in dead_ that keep running until they are fenced or their lease ends
    std::map<node_id, std::set<std::string>> links_gone_;
    std::set<std::pair<node_id, std::string>> subnets_lost_;
    std::map<std::pair<std::string, bool>, cluster::report> script_ends_;  // by instance, and whether it is a start
    bool stopped_ = false;

    time_point origin_;  // when the present happening began
    span at_;            // time since origin_
    time_point look_again_ = never;
    std::map<std::pair<time_point, std::uint64_t>, pending> queue_;
    std::uint64_t queued_ = 0;
    std::set<std::tuple<std::string, generation, cluster::package_phase>> begun_;
    std::set<std::uint64_t> fences_begun_;

    struct gap {
        bool serving = false;
        bool interrupted = false;
        std::size_t since_happening = 0;
        span since;
        span total;
    };
    std::map<std::string, gap> gaps_;
    std::map<std::string, node_id> before_;
    std::map<std::string, std::string> doubtful_;  // packages, and why their next start may fail
    forecast out_;
};

}  // namespace mainstay::policy
