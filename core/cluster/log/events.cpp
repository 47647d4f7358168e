// Events of plugins and nodes, the alarms that they raise and clear, and their delivery.
#include <algorithm>

#include "cluster/fence_test.hpp"
#include "cluster/former_lease.hpp"
#include "cluster/late_fence.hpp"
#include "cluster/log/fold.hpp"
#include "cluster/staying.hpp"
#include "cluster/unfit_node.hpp"

namespace mainstay::cluster {
namespace {

// The device answers again from where a fence has failed, and that node is alive: nothing is left to mend.
void forget_failed_fences(state& current, const cluster_event& body) {
    for (const auto& [id, fence] : current.fences) {
        auto node = current.nodes.find(id);
        bool failed = fence.done && fence.result.outcome != fence_outcome::off_confirmed;
        if (!failed || node == current.nodes.end() || node->second.status != node_status::up) continue;
        const auto& name = node->second.name;
        if (fence.request.executor == body.node &&
            !device_fails(current, body.source, current.node_name(body.node), name))
            current.alarms.erase(subject_of(alarm_kind::fence_failed, name));
    }
}

std::string link_text(const cluster_event& body) {
    auto who = "heartbeat link " + body.source + " of node " + detail_of(body, "target");
    if (body.severity != "alarm") return who + " works again";
    const auto said = detail_of(body, "said");
    return who + " is down: no answer comes over it, other links work" + (said.empty() ? "" : own_link_fault + said);
}

std::string arbitrator_text(const cluster_event& body) {
    auto head = "arbitrator " + body.source;
    auto node = detail_of(body, "target");
    auto ahead = detail_of(body, "ahead");
    if (body.severity != "alarm") return head + " answers " + node + " again";
    auto said = detail_of(body, "said");
    if (detail_of(body, "answers") == "yes") return head + " would refuse a tie to " + node + ": " + said;
    if (ahead.empty()) return head + " does not answer " + node + (said.empty() ? "" : ": " + said);
    return head + " would refuse a tie to " + node + ": it was told of voter set " + ahead + ", which " + node +
           " does not know. That follows an --abandon, or somebody else has the arbitrator's key: security.md says "
           "what to do";
}

std::string clock_text(const cluster_event& body) {
    auto head = "the clock of node " + detail_of(body, "target");
    auto ahead = detail_of(body, "ahead");
    if (body.severity != "alarm") return head + " is right again";
    bool behind = ahead.starts_with('-');
    return head + " is " + (behind ? ahead.substr(1) : ahead) + " s " + (behind ? "behind" : "ahead of") +
           " the leader's: let all nodes keep time by NTP";
}

bool is_package_finding(const cluster_event& body) { return std::ranges::contains(package_findings, body.event); }

std::string stray_text(const cluster_event& body) {
    auto head = "node " + detail_of(body, "target");
    auto said = detail_of(body, "said");
    bool well = body.severity != "alarm";
    if (body.event == program_event)
        return well ? head + " has what package " + body.source + " needs"
                    : unfit_text(detail_of(body, "target"), body.source, said);
    if (body.event == unlocked_event)
        return head + (well ? " has locked the unit of package " + body.source
                            : " can't lock the unit of package " + body.source + ", so it could start there: " + said);
    if (well) return head + " has nothing of package " + body.source + " by itself any more";
    const bool may_run_too = said.contains(stray_service);
    head += " has a part of package " + body.source +
            (may_run_too ? " by itself: " : " by itself, and the package does not run there: ") + said;
    if (said.starts_with("resource ")) return head + ". Stop it there, and switch off its start at boot";
    return head +
           ". Take it out of the machine's own settings (network, /etc/fstab): two that have it disturb each other, " +
           std::string(stray_blocks_start);
}

// The package may still run and serve on a lost node; nothing is known of it.
std::string package_down_text(const cluster_event& body) {
    auto lost = detail_of(body, "lost");
    if (body.severity != "alarm")
        return "package " + body.source +
               (detail_of(body, "wanted") == "no" ? " is not meant to start now, so its alarm ends" : " can run again");
    return "package " + body.source + (lost.empty() ? " is down: " : " is on " + lost + ", which is lost: ") +
           detail_of(body, "said");
}

std::string power_text(const cluster_event& body) {
    auto device = detail_of(body, "device");
    auto said = detail_of(body, "said");
    bool on = body.event == power_on_event;
    return "node " + detail_of(body, "target") + (on ? " is switched on again" : " was not switched on again") +
           (device.empty() ? "" : " by " + device) + (said.empty() ? "" : ": " + said);
}

std::string lived_on_text(const cluster_event& body) {
    auto node = detail_of(body, "target");
    return "node " + node + " ran on, although it was written down that it is off (" + detail_of(body, "said") +
           "): mend what said so, and try it: hactl node fence " + node;
}

std::string fence_limit_text(const cluster_event& body) {
    if (body.severity != "alarm") return "fence_limit holds no fence back any more";
    return "fence_limit is used up: lost nodes are not fenced until fence_limit_time has passed, and their packages "
           "wait. To fence one now: hactl node fence NODE";
}

void note_failed_test(fold& at, const cluster_event& body) {
    const auto node = detail_of(body, "target");
    for (const auto& device : at.state.config.cluster.stonith)
        if (device.name == detail_of(body, "device") && at.state.find_node(node) && device.covers(node))
            at.raise(failed_test_alarm(device.name, node), failed_test_text(device.name, node));
}

// A plugin may give each alarm a new name, and each stands until it is taken back. So the oldest ones are dropped.
void make_room_for_alarm(fold& at, const std::string& source) {
    constexpr std::size_t alarms_max = 16;
    if (source.empty()) return;
    std::size_t count = 0;
    auto oldest = at.state.alarms.end();
    for (auto item = at.state.alarms.lower_bound(source + " ");
         item != at.state.alarms.end() && item->first.starts_with(source + " "); ++item) {
        if (oldest == at.state.alarms.end() || item->second.since < oldest->second.since) oldest = item;
        ++count;
    }
    if (count >= alarms_max) at.state.alarms.erase(oldest);
}

void note_reader(fold& at, const cluster_event& body) {
    if (body.event == "ups_unreachable") {
        at.state.blind[body.source].insert(body.node);
    } else if (body.event.starts_with("ups_")) {
        if (auto found = at.state.blind.find(body.source); found != at.state.blind.end())
            found->second.erase(body.node);
        at.state.alarms.erase(body.source + " ups_unreachable");
    }
}

// Describes an event that the node of a package has sent in its own words.
bool about_package(story& told, const cluster_event& body) {
    if (!body.source.empty() || body.details.empty() || body.details.front().first != "package") return false;
    told.out.package = body.details.front().second;
    told.out.details = body.details;
    std::string text = "package " + told.out.package + " on " + told.node(body.node) + ": ";
    if (body.event == "package_changed") {
        text += "changed while it runs";
    } else {
        auto words = body.event;
        std::replace(words.begin(), words.end(), '_', ' ');
        text += words;
    }
    for (const auto& [name, value] : body.details)
        if (name == "said") text += ": " + value;
    told.say(body.event, body.severity, std::move(text));
    return true;
}

}  // namespace

// ---- cluster_event ------------------------------------------------------------------------------

void apply(fold& at, const cluster_event& body) {
    if (on_part(at, body)) return;
    auto subject = body.source.empty() ? body.event : body.source + " " + body.event;
    if (auto target = detail_of(body, "target"); !target.empty()) subject += " " + target;
    if (body.event == power_on_event || body.event == power_on_failed_event)
        at.state.to_power_on.erase(at.state.find_node(detail_of(body, "target")));
    note_reader(at, body);
    if (body.event == late_fence_event && body.source.empty()) at.state.alarms.erase(subject);  // its time begins anew
    if (body.event == "self_reset" && body.source.empty()) doubt_fence_after_reset(at.state, body.node);
    if (body.event == stopping_event && body.source.empty())
        note_that_it_stops(at.state, body.node, at.entry.origin_boot);
    if (body.event == machine_stopping_event && body.source.empty())
        note_that_machine_stops(at.state, body.node, at.entry.origin_boot);
    if (body.event == former_lease_event && !at.entry.origin) {
        at.state.lease_max = at.state.times().lease;
        at.state.member_timeout_max = at.state.times().member_timeout;
    }
    if (body.event == "ups_on_battery" || body.event == "ups_low_battery") {
        auto& power = at.state.power[body.source];
        if (!power.on_battery) power.since = at.entry.when;
        power.on_battery = true;
        power.low = power.low || body.event == "ups_low_battery";
        power.entry = at.index;
        at.state.alarms[subject_of(alarm_kind::on_battery, body.source)] = {
            body.source + (power.low ? ": battery low" : ": on battery"), power.since};
    } else if (body.event == "ups_on_mains") {
        at.state.power[body.source] = {false, false, at.entry.when, at.index};
        at.state.alarms.erase(subject_of(alarm_kind::on_battery, body.source));
        at.state.alarms.erase(body.source + " ups_unreachable");
    } else if (body.event == device_event && body.severity == "alarm") {
        at.raise(subject, "fencing device " + body.source + " does not work from " + detail_of(body, "target") + ": " +
                              detail_of(body, "said"));
        // Remember the fault now. Once all machines are on again, each outlet says "on" and the fault can't be seen.
        if (auto lives = detail_of(body, "lives"); !lives.empty()) distrust_device(at, body.source, lives);
    } else if (body.event == arbitrator_event && body.severity == "alarm") {
        at.raise(subject, arbitrator_text(body));
    } else if (body.event == link_event && body.severity == "alarm") {
        at.raise(subject, link_text(body));
    } else if (is_package_finding(body) && body.severity == "alarm") {
        at.raise(subject, stray_text(body));
    } else if (body.event == clock_event && body.severity == "alarm") {
        at.raise(subject, clock_text(body));
    } else if (body.event == "package_down" && body.severity == "alarm") {
        at.raise(subject, package_down_text(body));
    } else if (body.event == failed_test_event && body.source.empty()) {
        note_failed_test(at, body);
    } else if (body.event == lived_on_event) {
        auto target = at.state.find_node(detail_of(body, "target"));
        distrust_device(at, target, !detail_of(body, sure_after_reset).empty());
        correct_proof(at.state, target);
        at.raise(subject, lived_on_text(body));
    } else if (subject == subject_of(alarm_kind::fence_limit) && body.severity == "alarm") {
        at.raise(subject, fence_limit_text(body));
    } else if (body.event == power_on_failed_event) {
        at.raise(subject, power_text(body));
    } else if (subject == subject_of(alarm_kind::cut_off, at.state.node_name(body.node)) && body.severity == "alarm") {
        at.raise(subject, "node " + at.state.node_name(body.node) + " has found all its heartbeat links down: " +
                              detail_of(body, "text") + ". Look at its cables and interfaces");
    } else if (body.severity == "alarm") {
        make_room_for_alarm(at, body.source);
        auto said = detail_of(body, "said");
        at.raise(subject, subject + (said.empty() ? "" : ": " + said));
    } else {
        at.state.alarms.erase(subject);
        if (body.event == device_event) forget_failed_fences(at.state, body);
    }
}

void describe(story& told, const cluster_event& body) {
    if (about_package(told, body)) return;
    if (body.event == arbitrator_event) {
        told.node(body.node);
        return told.say(body.event, body.severity, arbitrator_text(body));
    }
    if (body.event == link_event) {
        told.node(body.node);
        return told.say(body.event, body.severity, link_text(body));
    }
    if (body.event == clock_event) return told.say(body.event, body.severity, clock_text(body));
    if (body.event == "fence_limit" && body.source.empty())
        return told.say(body.event, body.severity, fence_limit_text(body));
    if (is_package_finding(body)) {
        told.out.package = body.source;
        told.node(body.node);
        return told.say(body.event, body.severity, stray_text(body));
    }
    if (body.event == device_event && !detail_of(body, "now").empty())
        return told.say(body.event, body.severity,
                        "fencing device " + body.source + " from " + detail_of(body, "target") +
                            ": this alarm is replaced by " +
                            (detail_of(body, "now") == "for all" ? "the one for all nodes" : "those for single nodes"));
    if (body.event == device_event) {
        auto text = "fencing device " + body.source + (body.severity == "alarm" ? " does not work" : " works again") +
                    " from " + detail_of(body, "target");
        auto said = detail_of(body, "said");
        return told.say(body.event, body.severity, text + (said.empty() ? "" : ": " + said));
    }
    if (body.event == power_on_event || body.event == power_on_failed_event)
        return told.say(body.event, body.severity, power_text(body));
    if (body.event == lived_on_event) {
        told.node(body.node);
        return told.say(body.event, body.severity, lived_on_text(body));
    }
    if (body.event == failed_test_event && body.source.empty()) {
        told.out.node = detail_of(body, "target");
        return told.say(body.event, "fencing device " + detail_of(body, "device") + " has failed its test with " +
                                        told.out.node +
                                        ", and counts as no protection for it: " + detail_of(body, "said"));
    }
    if (body.event == "certified_down" && body.source.empty()) {
        told.out.node = detail_of(body, "target");
        told.out.details = body.details;
        return told.say(body.event, "node " + told.out.node + " certified down when the cluster was formed");
    }
    if (body.event == "tie_broken" && body.source.empty())
        return told.say(body.event, "the arbitrator has granted a tie to " + told.node(body.node));
    if (body.event == "node_lost" && body.source.empty()) {
        told.out.node = detail_of(body, "target");
        return told.say(body.event, "node " + told.out.node + " lost: " + told.state.node_name(body.node) +
                                        " last heard it " + detail_of(body, "seconds") +
                                        " s before it was switched off");
    }
    if (body.event == tie_fence_failed_event)
        return told.say(body.event, body.severity,
                        "half of the voters were not heard, and " + told.node(body.node) + " could not switch off " +
                            detail_of(body, "target") + ": " + detail_of(body, "said"));
    if (body.event == stopping_event && body.source.empty())
        return told.say(body.event, body.severity, "the service of node " + told.node(body.node) + " is stopping");
    if (body.event == machine_stopping_event && body.source.empty())
        return told.say(
            body.event, body.severity,
            "the machine of node " + told.node(body.node) + " is being shut down, and a halt has failed there");
    if (body.event == former_lease_event && body.source.empty())
        return told.say(body.event, body.severity,
                        "the former, longer lease has run out: no failover waits for it any more");
    if (body.event == "cut_off")
        return told.say(body.event, body.severity,
                        "node " + told.node(body.node) +
                            (body.severity == "alarm" ? " is cut off: " : " is not cut off any more: ") +
                            detail_of(body, "text"));
    if ((body.event == "log_stalled" || body.event == late_fence_event) && body.source.empty())
        return told.say(body.event, body.severity,
                        "node " + detail_of(body, "target") + ": " + detail_of(body, "said"));
    if (body.event == "failed" && body.source.starts_with("watchdog of ") && body.severity != "alarm")
        return told.say(body.event, body.severity, "the " + body.source + " works again");
    if (body.event == "daemon_failed" && body.source.empty())
        return told.say(
            body.event, body.severity,
            "the daemon of node " + told.node(body.node) + " was started again: " + detail_of(body, "said"));
    if (body.event == "store_rewritten" && body.source.empty())
        return told.say(body.event, body.severity, "node " + told.node(body.node) + ": " + detail_of(body, "said"));
    if (body.event == "self_reset")
        return told.say(body.event, body.severity,
                        "node " + told.node(body.node) + " began to reset itself at " + detail_of(body, "at") + ": " +
                            detail_of(body, "said"));
    if (body.event == "tie_fence_late")
        return told.say(body.event, body.severity,
                        told.node(body.node) + " has switched " + detail_of(body, "target") + " off by " +
                            detail_of(body, "device") + " to break a tie, which was over by then");
    if (body.event == "scripts_validated")
        return told.say(body.event, body.severity,
                        "node " + told.node(body.node) + " calls scripts with `validate` for " +
                            detail_of(body, "for") + ": " + detail_of(body, "script"));
    if (body.event == "key_offered")
        return told.say(body.event, body.severity,
                        "node " + told.node(body.node) + " was offered the key " + detail_of(body, "key") + " by " +
                            detail_of(body, "by") + ", and does not use it yet");
    if (body.event == "access_refused")
        return told.say(body.event, body.severity,
                        detail_of(body, "user") + " was not allowed " + detail_of(body, "said"));
    if (body.event == "command_given_up" && body.source.empty())
        return told.say(body.event, body.severity,
                        "a command on " + told.node(body.node) +
                            " has timed out, and can't take effect from now on. The lines above show whether it has");
    if (body.event == "key_given")
        return told.say(body.event, body.severity,
                        "node " + told.node(body.node) + " gives the cluster's key to " + detail_of(body, "to"));
    if (body.event == "key_change_begun") {
        told.out.details = body.details;
        return told.say(body.event, body.severity, "a new key was asked for, to replace " + detail_of(body, "key"));
    }
    if (body.event == "key_changed") {
        auto without = detail_of(body, "without");
        told.out.details = body.details;
        return told.say(
            body.event, body.severity,
            "the cluster has a new key, " + detail_of(body, "key") + (without.empty() ? "" : "; without " + without));
    }
    if (body.event == "package_down") {
        told.out.package = body.source;
        return told.say(body.event, body.severity, package_down_text(body));
    }
    if (body.event == "maintenance_overdue" && !body.details.empty()) {
        told.out.package = body.source;
        return told.say(body.event, body.severity,
                        "the maintenance of package " + body.source + " is overdue: " + body.details.front().second);
    }
    told.out.details = body.details;
    if ((body.event == "store_damaged" || body.event == "store_cramped") && body.source.empty())
        return told.say(body.event, body.severity,
                        (body.severity == "alarm" ? "node " : "the store of node ") + told.node(body.node) + ": " +
                            detail_of(body, "said"));
    std::string text = body.source.empty() ? body.event : body.source + ": " + body.event;
    for (const auto& [name, value] : body.details) text.append(" ").append(name).append("=").append(value);
    told.say(body.event, body.severity, body.node ? text + " (seen by " + told.node(body.node) + ")" : text);
}

// ---- notified -----------------------------------------------------------------------------------

void apply(fold& at, const notified& body) {
    for (auto& notice : at.state.notices)
        if (notice.entry == body.entry) std::erase(notice.notifiers, body.notifier);
    std::erase_if(at.state.notices, [](const auto& notice) { return notice.notifiers.empty(); });
    const auto& known = at.state.config.cluster.notifiers;
    if (std::none_of(known.begin(), known.end(), [&body](const auto& item) { return item.name == body.notifier; }))
        return;  // it was taken out during the try
    auto subject = subject_of(alarm_kind::notifier_fails, body.notifier);
    if (body.ok) {
        at.state.alarms.erase(subject);
    } else {
        at.raise(subject, "notifier " + body.notifier + " does not deliver, so nobody is told: " + body.detail);
    }
}

void describe(story& told, const notified& body) {
    told.say(body.ok ? "notified" : "notify_failed",
             "notifier " + body.notifier + (body.ok ? " delivered" : " gave up") + " entry " +
                 std::to_string(body.entry.value) + (body.detail.empty() ? "" : ": " + body.detail));
}

}  // namespace mainstay::cluster
