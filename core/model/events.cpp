#include "model/events.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "base/assert.hpp"
#include "model/problem.hpp"

namespace mainstay {

namespace {

constexpr std::array kinds{
    // nodes
    event_kind{"node_joined", severity::info,
               "a node takes part: it is new, or has booted, or its daemon has restarted"},
    event_kind{"node_lost", severity::alarm,
               "neither the leader nor a majority of the voters has heard a node for member_timeout; for longer if "
               "only its daemon stands still"},
    event_kind{"former_lease_over", severity::info, "the lease was made shorter, and the longer one has run out"},
    event_kind{"node_stopping", severity::info, "the service of a node that was halted already is being stopped"},
    event_kind{"machine_stopping", severity::info,
               "the halt of a package has failed on a machine that is being shut down"},
    event_kind{"node_left", severity::info, "a node that was halted or stopped in good order is silent: no alarm"},
    event_kind{"node_silent", severity::warning,
               "a detached node is not heard: its service is stopped there, or the machine is off"},
    event_kind{"node_back", severity::info, "a lost node is heard again and did not restart"},
    event_kind{"daemon_failed", severity::warning,
               "the daemon of a node has crashed or was killed, and the guard has started a new one"},
    event_kind{"store_rewritten", severity::warning,
               "the store of a node was removed or overwritten while its daemon ran, and is written again"},
    event_kind{"self_reset", severity::warning,
               "a node is back after it has reset itself; the event says when and why"},
    event_kind{"no_leader", severity::alarm,
               "a node has heard no leader for 30 s; each node notifies for itself, and the history can't record it"},
    event_kind{"leader_changed", severity::info, "another node leads the cluster, or the same node was elected again"},
    event_kind{"node_halted", severity::info, "somebody, or the node's own orderly stop, asked for `node halt`"},
    event_kind{"node_run", severity::info, "somebody asked for `node run`"},
    event_kind{"node_watchdog", severity::info, "a node's watchdog was armed or is not armed any more"},
    event_kind{"node_detached", severity::warning, "somebody asked for `node detach` or `cluster detach`"},
    event_kind{"node_let_go", severity::info, "a detached node has let go of its packages: its service may be stopped"},
    event_kind{"attach_asked", severity::info, "somebody asked for `node attach` or `cluster attach`"},
    event_kind{"node_attached", severity::info, "a detached node watches its packages again"},
    event_kind{"link_down", severity::alarm,
               "one heartbeat link of a node is silent while another one works; or the link works again"},
    event_kind{"cut_off", severity::alarm, "all heartbeat links of a node were down because of a fault on that node"},
    // fencing
    event_kind{"fence_asked", severity::info, "somebody asked for `node fence`"},
    event_kind{"fence_requested", severity::warning,
               "a node is to be switched off; the event names the node that asks the device"},
    event_kind{"node_fenced", severity::warning, "a fencing device has confirmed that the node is off"},
    event_kind{"fence_failed", severity::alarm, "a fencing device failed, or could not tell"},
    event_kind{"fence_test_failed", severity::warning,
               "in a test, a device did not switch the node off; this is told if another device was tried then, or if "
               "the device refused but answers a status request"},
    event_kind{"tie_fence_failed", severity::warning,
               "half of the voters were not heard, and a node failed to switch one of them off"},
    event_kind{"tie_fence_late", severity::warning,
               "a node was switched off to break a tie, but the tie had already ended when the device finished"},
    event_kind{"fence_cancelled", severity::warning,
               "a fence was ended without a result, because the node was heard again"},
    event_kind{"fence_given_up", severity::alarm,
               "a fence has ended without a result, and its device may still switch the node off. For 15 s the node "
               "gets no move or failback, and a failover avoids it where that is easy"},
    event_kind{"fencing_device_fails", severity::alarm, "a node has asked a fencing device for a status, and got none"},
    event_kind{"fence_limit", severity::alarm, "too many nodes were switched off in a short time, so fencing pauses"},
    event_kind{"powered_on", severity::info, "a fencing device has switched a node on again"},
    event_kind{"power_on_failed", severity::alarm, "a node was switched off and could not be switched on again"},
    event_kind{"lived_on", severity::alarm,
               "a node ran packages although it was said to be off: it ends them at once, and they start elsewhere"},
    event_kind{"proof_broken", severity::alarm,
               "a node is heard although a fencing device, or an administrator, has said that it is off. Its daemon "
               "must have heard the leader at some time"},
    // the cluster
    event_kind{"cluster_formed", severity::info, "a new cluster was formed"},
    event_kind{"configuration_applied", severity::info,
               "`cluster apply` is in force; it is an alarm if a fencing device is not trusted with its new settings"},
    event_kind{"links_reached", severity::info,
               "a node reaches the others by the heartbeat links of a new configuration"},
    event_kind{"links_taken_back", severity::alarm,
               "the former heartbeat links are in force again, because a node was not heard over the new ones"},
    event_kind{"cluster_halted", severity::info, "somebody asked for `cluster halt`"},
    event_kind{"cluster_run", severity::info, "somebody asked for `cluster run`"},
    event_kind{"feature_level", severity::info, "all nodes run a newer version, so its new features can be used"},
    event_kind{"scripts_validated", severity::info,
               "a node has called scripts of packages with `validate`, because another one checks a configuration"},
    event_kind{"key_change_begun", severity::info, "an administrator has asked for a new key"},
    event_kind{"key_changed", severity::info, "the nodes seal their messages with a new key"},
    event_kind{"key_offered", severity::info,
               "a node has taken a new key from another one; `key_changed` follows if all take it"},
    event_kind{"key_given", severity::info,
               "a machine has shown the token of an invitation, and has got the cluster's key"},
    event_kind{"access_refused", severity::warning, "a user has asked for a change that their role does not allow"},
    event_kind{"command_given_up", severity::info,
               "a command has timed out; if it has not taken effect yet, it never will"},
    event_kind{"voters_changed", severity::info, "the set of nodes that have a vote has changed"},
    event_kind{"tie_broken", severity::alarm, "half of the voters go on alone, by a tie-break"},
    event_kind{"certified_down", severity::alarm, "an administrator has promised that a node is off"},
    event_kind{"arbitrator_lost", severity::alarm, "an arbitrator does not answer, or would refuse a tie"},
    // packages
    event_kind{"package_start_asked", severity::info, "somebody asked for `package start`"},
    event_kind{"package_halt_asked", severity::info, "somebody asked for `package halt`"},
    event_kind{"package_move_asked", severity::info, "somebody asked for `package move`"},
    event_kind{"package_move_over", severity::warning,
               "a start or move that was asked for is not possible; the package stays as it is"},
    event_kind{"package_switching", severity::info, "somebody asked for `package enable` or `package disable`"},
    event_kind{"package_starting", severity::info,
               "a package starts; the event says where, why, and what proves that it runs nowhere else"},
    event_kind{"package_running", severity::info, "a package has started"},
    event_kind{"package_halting", severity::info, "a package halts; the event says why"},
    event_kind{"package_halted", severity::info, "a package is down"},
    event_kind{"package_down", severity::alarm,
               "a package should run, but for 10 s no node could run it; or this has ended"},
    event_kind{"package_failed", severity::alarm, "a package, its start or its halt has failed"},
    event_kind{"part_gone", severity::info, "a service or an address that was taken out of a running package is gone"},
    event_kind{"package_changed", severity::info, "a changed configuration is in force in a running package"},
    event_kind{"package_pinned", severity::info, "a package may be started on one node only"},
    event_kind{"package_unpinned", severity::info, "a package may be started on any node of its list again"},
    event_kind{"failover_limit", severity::alarm, "a package has failed too often and stays down"},
    event_kind{"active_twice", severity::alarm,
               "a package ran on a node when another one was told to start it: if both have written data, compare it"},
    event_kind{"program_missing", severity::alarm,
               "a node lacks a script, a program, an interface or a free port for a package, and could not run it; or "
               "has it again"},
    event_kind{"unit_unlocked", severity::alarm,
               "a node could not lock the systemd unit of a package; or has locked it now"},
    event_kind{"clock_off", severity::alarm,
               "a node's clock differs from the leader's by more than 10 s; or it is right again"},
    event_kind{"log_stalled", severity::alarm, "a node is heard, but does not confirm the log; or that has ended"},
    event_kind{"stray_part", severity::alarm,
               "an address, disk or server of a package is active on a node where the package does not run"},
    event_kind{"maintenance_on", severity::info, "a package's failures are ignored from now on"},
    event_kind{"maintenance_off", severity::info, "a package's maintenance has ended"},
    event_kind{"maintenance_overdue", severity::alarm, "maintenance should have ended, and something is not in order"},
    event_kind{"restarts_reset", severity::info, "restarts of services are counted from 0 again"},
    // their parts
    event_kind{"service_restarted", severity::warning, "a service has ended and was started again"},
    event_kind{"service_excused", severity::info,
               "the newest restarts of a service do not count: what it needs has restarted"},
    event_kind{"service_unsteady", severity::warning, "a service ends again and again, soon after each start"},
    event_kind{"service_not_ready", severity::warning,
               "a service has started, and its ready command has not succeeded yet"},
    event_kind{"service_slow", severity::warning, "the check of a service needs more than half of its time limit"},
    event_kind{"service_busy", severity::warning, "the check of a service says that it lives and can't serve now"},
    event_kind{"service_in_doubt", severity::warning, "the check command of a service can't be run"},
    event_kind{"service_check_failed", severity::warning,
               "a check of a service has failed, or the service is being ended because it does not answer"},
    event_kind{"service_warning_over", severity::info, "the warning about a service's answers has ended"},
    event_kind{"resource_restarted", severity::warning,
               "a plugin resource was gone or did not work, and is started again in place"},
    event_kind{"restart_not_counted", severity::warning,
               "a service or resource is started again: it may have ended by a restart of what it needs"},
    event_kind{"address_put_back", severity::warning, "an address of a running package was gone, and is there again"},
    event_kind{"service_down", severity::info, "a service has ended while its package is in maintenance"},
    event_kind{"parts_looked_at", severity::info,
               "the parts of a package are looked at, because its maintenance is to end"},
    event_kind{"resource_down", severity::warning,
               "a part of a package is gone or does not work while the package is in maintenance"},
    event_kind{"start_takes_long", severity::warning, "a start has been waiting for one of its steps for long"},
    event_kind{"halt_takes_long", severity::warning, "a halt has been waiting for one of its steps for long"},
    event_kind{"change_takes_long", severity::warning,
               "a running package has been waiting for long for a step of a change, or of a restart in place"},
    event_kind{"step_over", severity::info,
               "a step that took long, or a part that was stuck or unsteady, is in order now"},
    event_kind{"resource_in_doubt", severity::warning,
               "a part of a package does not say whether it works, or its restart has to wait"},
    event_kind{"resource_seen_again", severity::info, "a part that was in doubt, gone or missing is in order again"},
    event_kind{"processes_left", severity::warning, "processes were left when a package was down, and were ended"},
    event_kind{"service_killed", severity::warning, "a service that was halted has ended by SIGKILL, not by itself"},
    event_kind{"service_replaced", severity::info, "a service or a script ends, and another one is to take its place"},
    event_kind{"address_not_added", severity::alarm,
               "an address could not be added to a running package, or a start waits for it: another machine has it"},
    event_kind{"address_not_removed", severity::warning, "an address could not be taken from a running package"},
    event_kind{"service_not_started", severity::alarm,
               "a service that was added to a running package does not stay up"},
    event_kind{"script_not_started", severity::alarm,
               "an external script that was added to a running package did not start"},
    event_kind{"script_not_stopped", severity::warning, "an external script that was taken out did not stop"},
    event_kind{"storage_not_added", severity::alarm,
               "a volume group or file system could not be added to a running package"},
    event_kind{"subnet_down", severity::alarm, "a node has lost a monitored subnet"},
    event_kind{"subnet_up", severity::info, "a node has a monitored subnet again"},
    event_kind{"resource_set", severity::info, "a generic resource has a new value"},
    // power
    event_kind{"ups_on_battery", severity::alarm, "a UPS runs on battery"},
    event_kind{"ups_low_battery", severity::alarm, "the battery of a UPS is nearly empty"},
    event_kind{"ups_on_mains", severity::info, "a UPS has mains again"},
    event_kind{"ups_unreachable", severity::alarm, "the driver of a UPS does not answer"},
    event_kind{"power_drain", severity::warning, "a node on battery gives its packages away"},
    event_kind{"power_restored", severity::warning, "a node that was on battery may run packages again"},
    // the rest
    event_kind{"store_cramped", severity::alarm,
               "the disk of a node's store is short of space: the node ends if other files fill the disk"},
    event_kind{"store_damaged", severity::alarm, "a node's store has lost data"},
    event_kind{"too_many_events", severity::warning, "a plugin posts more events than are kept; some were left out"},
    event_kind{"notified", severity::info, "a notifier has delivered; nobody is notified of it"},
    event_kind{"notify_failed", severity::info, "a notifier has given up; nobody is notified of it"},
    event_kind{"refused", severity::info, "a request came too late to be carried out: things had changed"},
    event_kind{"unknown_entry", severity::alarm, "this node can't read a log entry of a newer version"},
};

}  // namespace

std::span<const event_kind> event_kinds() { return kinds; }

std::string severity_of(std::string_view event) {
    const auto* found =
        std::find_if(kinds.begin(), kinds.end(), [event](const auto& kind) { return kind.name == event; });
    MAINSTAY_ASSERT(found != kinds.end());
    return found->is == severity::info ? "info" : found->is == severity::warning ? "warning" : "alarm";
}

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
