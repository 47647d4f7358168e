#include "model/events.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "model/problem.hpp"

namespace mainstay {

namespace {

constexpr std::array kinds{
    // nodes
    event_kind{"node_joined", "a node takes part: it is new, or has booted, or its daemon has restarted"},
    event_kind{"node_lost", "a node is not heard any more"},
    event_kind{"node_left", "a node that was halted or stopped in good order is silent: no alarm"},
    event_kind{"node_silent", "a detached node is not heard: its service is stopped there, or the machine is off"},
    event_kind{"node_back", "a lost node is heard again and did not restart"},
    event_kind{"no_leader",
               "a node has heard no leader for 30 s; each node tells for itself, and history can't have it"},
    event_kind{"leader_changed", "another node leads the cluster, or the same one anew"},
    event_kind{"node_halted", "somebody, or the node's own orderly stop, asked for `node halt`"},
    event_kind{"node_run", "somebody asked for `node run`"},
    event_kind{"node_watchdog", "a node's watchdog was armed or is not armed any more"},
    event_kind{"node_detached", "somebody asked for `node detach` or `cluster detach`"},
    event_kind{"node_let_go", "a detached node has let go of its packages: its service may be stopped"},
    event_kind{"attach_asked", "somebody asked for `node attach` or `cluster attach`"},
    event_kind{"node_attached", "a detached node watches its packages again"},
    event_kind{"link_down",
               "a node hears nobody over one heartbeat link, while it hears others over another; or that is over"},
    event_kind{"cut_off", "all heartbeat links of a node were down for a reason of its own"},
    // fencing
    event_kind{"fence_asked", "somebody asked for `node fence`"},
    event_kind{"fence_requested", "a node is to be switched off, and which node asks the device"},
    event_kind{"node_fenced", "a fencing device has confirmed that the node is off"},
    event_kind{"fence_failed", "a fencing device failed, or could not tell"},
    event_kind{"tie_fence_failed", "half of the voters were not heard, and a node failed to switch one of them off"},
    event_kind{"tie_fence_late",
               "a node was switched off to break a tie, and the tie was over when the device had done it"},
    event_kind{"fence_cancelled", "a node was not switched off: it was heard again"},
    event_kind{"fencing_device_fails", "a node has asked a fencing device for a status, and it did not tell"},
    event_kind{"fence_limit", "too many nodes were switched off in a short time: no more for now"},
    event_kind{"powered_on", "a fencing device has switched a node on again"},
    event_kind{"power_on_failed", "a node was switched off and could not be switched on again"},
    event_kind{"lived_on",
               "a node ran packages although it was said to be off: it ends them at once, and they start elsewhere"},
    event_kind{"proof_broken",
               "a node is heard although a fencing device, or an administrator, has said that it is off"},
    // the cluster
    event_kind{"cluster_formed", "a new cluster"},
    event_kind{"configuration_applied", "`cluster apply` is in force"},
    event_kind{"links_reached", "a node reaches the others by the heartbeat links of a new configuration"},
    event_kind{"links_taken_back",
               "the former heartbeat links are in force again: by the new ones a node was not heard"},
    event_kind{"cluster_halted", "somebody asked for `cluster halt`"},
    event_kind{"cluster_run", "somebody asked for `cluster run`"},
    event_kind{"feature_level", "all nodes run a newer version: what it can do more is in force"},
    event_kind{"scripts_validated",
               "a node has called scripts of packages with `validate`, because another one checks a configuration"},
    event_kind{"key_changed", "the nodes seal what they say with another key"},
    event_kind{"key_offered", "a node has taken a new key from another one; `key_changed` follows if all take it"},
    event_kind{"key_given", "a machine has shown the token of an invitation, and has got the cluster's key"},
    event_kind{"voters_changed", "other nodes have a vote than before"},
    event_kind{"tie_broken", "half of the voters go on alone, by a tie-break"},
    event_kind{"certified_down", "an administrator has promised that a node is off"},
    event_kind{"arbitrator_lost", "an arbitrator does not answer"},
    // packages
    event_kind{"package_start_asked", "somebody asked for `package start`"},
    event_kind{"package_halt_asked", "somebody asked for `package halt`"},
    event_kind{"package_move_asked", "somebody asked for `package move`"},
    event_kind{"package_move_over", "a package that was to start or to move stays as it is"},
    event_kind{"package_switching", "somebody asked for `package enable` or `package disable`"},
    event_kind{"package_starting", "a package starts, where, why, and what proves that it runs nowhere else"},
    event_kind{"package_running", "a package has started"},
    event_kind{"package_halting", "a package halts, and why"},
    event_kind{"package_halted", "a package is down"},
    event_kind{"package_down", "a package is to run, and for 10 s no node could run it; or that is over"},
    event_kind{"package_failed", "a package, its start or its halt has failed"},
    event_kind{"part_gone", "a service or an address that was taken out of a running package is gone"},
    event_kind{"package_changed", "a changed configuration is in force in a running package"},
    event_kind{"package_pinned", "a package may be started on one node only"},
    event_kind{"package_unpinned", "a package may be started on any node of its list again"},
    event_kind{"failover_limit", "a package has failed too often and stays down"},
    event_kind{"active_twice",
               "a package ran on a node while another one had taken it over: compare what both have written"},
    event_kind{"program_missing",
               "a node lacks a script or program of a package, and could not run it; or has it again"},
    event_kind{"clock_off", "a node's clock differs from the leader's by more than 10 s; or that is over"},
    event_kind{"stray_part",
               "a node has an address, a disk or a server of a package by itself, and the package does not run there"},
    event_kind{"maintenance_on", "a package's failures are ignored from now on"},
    event_kind{"maintenance_off", "a package's maintenance has ended"},
    event_kind{"maintenance_overdue", "maintenance should have ended, and something is not in order"},
    event_kind{"restarts_reset", "restarts of services are counted from none again"},
    // their parts
    event_kind{"service_restarted", "a service has ended and was started again"},
    event_kind{"service_unsteady", "a service ends again and again, soon after each start"},
    event_kind{"service_not_ready", "a service has started, and its ready command has not succeeded yet"},
    event_kind{"service_slow", "the check of a service needs more than half of its time limit"},
    event_kind{"service_busy", "the check of a service says that it lives and can't serve now"},
    event_kind{"service_in_doubt", "the check command of a service can't be run"},
    event_kind{"service_check_failed",
               "a check of a service has failed, or the service is being ended because it does not answer"},
    event_kind{"service_warning_over", "the warning about a service's answers has ended"},
    event_kind{"resource_restarted", "a plugin resource was gone or did not work, and is started again in place"},
    event_kind{"service_down", "a service has ended while its package is in maintenance"},
    event_kind{"parts_looked_at", "the parts of a package are looked at, because its maintenance is to end"},
    event_kind{"resource_down", "a part of a package is gone while the package is in maintenance"},
    event_kind{"start_takes_long", "a start has been waiting for one of its steps for long"},
    event_kind{"halt_takes_long", "a halt has been waiting for one of its steps for long"},
    event_kind{"step_over", "it goes on"},
    event_kind{"resource_in_doubt", "a part of a package does not say whether it works"},
    event_kind{"resource_seen_again", "it says so again"},
    event_kind{"processes_left", "processes were left when a package was down, and were ended"},
    event_kind{"service_replaced", "a service ends, to be started again with another command"},
    event_kind{"address_not_added",
               "an address could not be added to a running package, or a start waits for it: somebody else has it"},
    event_kind{"address_not_removed", "an address could not be taken from a running package"},
    event_kind{"script_not_started", "an external script that was added to a running package did not start"},
    event_kind{"script_not_stopped", "an external script that was taken out did not stop"},
    event_kind{"storage_not_added", "a volume group or file system could not be added to a running package"},
    event_kind{"subnet_down", "a node has lost a monitored subnet"},
    event_kind{"subnet_up", "it has the subnet again"},
    event_kind{"resource_set", "a generic resource has another value"},
    // power
    event_kind{"ups_on_battery", "a UPS runs on battery"},
    event_kind{"ups_low_battery", "its battery is nearly empty"},
    event_kind{"ups_on_mains", "it has mains again"},
    event_kind{"ups_unreachable", "its driver does not answer"},
    event_kind{"power_drain", "a node on battery gives its packages away"},
    event_kind{"power_restored", "it may run packages again"},
    // the rest
    event_kind{"store_cramped",
               "the disk of a node's store has too little room for it: the node ends when others fill it"},
    event_kind{"store_damaged", "a node's store has less than it once had"},
    event_kind{"too_many_events", "a plugin posts more events than are kept; some were left out"},
    event_kind{"notified", "a notifier has delivered; nobody is notified of it"},
    event_kind{"notify_failed", "a notifier has given up; nobody is notified of it"},
    event_kind{"refused", "a request came too late to be carried out: things had changed"},
    event_kind{"unknown_entry", "an entry of a newer version, which this node can't read"},
};

}  // namespace

std::span<const event_kind> event_kinds() { return kinds; }

std::string_view nearest_event(std::string_view name) {
    bool known = std::any_of(kinds.begin(), kinds.end(), [name](const auto& kind) { return kind.name == name; });
    if (known) return {};
    std::vector<std::string_view> names;
    names.reserve(kinds.size());
    for (const auto& kind : kinds) names.push_back(kind.name);
    auto near = nearest_word(name, names);
    auto found = std::find(names.begin(), names.end(), near);
    return found == names.end() ? std::string_view("hactl history shows them") : *found;
}

}  // namespace mainstay
