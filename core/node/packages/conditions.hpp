// The conditions of packages as this machine sees them: monitored subnets (SG 3.5), programs, stray parts, and the
// event sources that it reads. The node reports whatever differs from the log.
#pragma once

#include <map>
#include <set>

#include "node/packages/own_subnet.hpp"
#include "node/packages/runner.hpp"
#include "node/packages/subnet_wait.hpp"
#include "node/rewording.hpp"
#include "node/turn.hpp"

namespace mainstay::node {

class conditions {
public:
    // True if a subnet has gone down or come up.
    bool seen(const subnets_seen& item, time_point at);
    void seen(const strays_seen& item) { strays_ = item; }
    void seen(const view& now, const plugin_event& item);
    void report(turn& now, const std::map<std::string, runner>& runners);
    // Call it before lacking(), whenever the state may have changed.
    void follow_log(const view& now, const std::map<std::string, runner>& runners);
    // What the package lacks on this node.
    [[nodiscard]] std::vector<cluster::lacking> lacking(const view& now, const package_config& config) const;
    // The last look, or an alarm from before the last boot, says that this node could not run the package.
    [[nodiscard]] bool is_unfit_for(const view& now, const std::string& package) const;
    // The first look at the programs is over, and the log has all that it found.
    [[nodiscard]] bool is_first_look_told(const view& now) const;
    [[nodiscard]] std::set<std::string> subnets_down() const;
    [[nodiscard]] time_point deadline(time_point at) const;
    // A subnet of its addresses is down here.
    [[nodiscard]] bool has_subnet_down(const view& now, const package_config& config) const;
    // The package has failed while the subnet of an address was down, or a restart of the network took that address
    // along.
    [[nodiscard]] bool went_with_subnet(const view& now, const package_config& config,
                                        const std::string& failure) const;

    MAINSTAY_FIELDS(subnets_, waits_, strays_, event_sources_, lacks_said_, reasons_, batteries_)

private:
    [[nodiscard]] bool waits_for_subnet(const view& now, const package_config& config) const;
    void report_subnets(turn& now);
    void report_strays(turn& now, const std::map<std::string, runner>& runners);
    void report_of_package(turn& now, const std::string& package, const char* event, const std::string& said);
    void keep_event_sources(turn& now);
    void repeat_batteries(turn& now);

    std::map<std::string, own_subnet> subnets_;
    std::map<std::string, subnet_wait> waits_;  // by package
    strays_seen strays_{.complete = false};
    std::map<std::string, std::string> lacks_said_;  // by package: our last words for the alarm program_missing
    rewording reasons_;
    std::vector<std::string> event_sources_;
    struct battery {
        plugin_event last;
        log_index told_at;  // the newest boot of the nodes that it feeds, when we last told of it
        MAINSTAY_FIELDS(last, told_at)
    };
    std::map<std::string, battery> batteries_;  // the sources that this node reads, and that are on battery
};

}  // namespace mainstay::node
