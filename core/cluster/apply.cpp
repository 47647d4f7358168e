#include "cluster/fence_test.hpp"
#include "cluster/fold.hpp"
#include "cluster/staying.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/mutation.hpp"
#include "cluster/configuration.hpp"
#include "cluster/plan_id.hpp"
#include "cluster/unfit_node.hpp"
#include "model/syntax/print.hpp"
#include "model/timing.hpp"

namespace mainstay::cluster {

namespace {

// What a node has told of its own links and of what it has: it will say so again when it is back.
void forget_words_of(state& current, const std::string& node) {
    std::vector<std::string> ends{link_alarm("", node), stray_alarm("", node),
                                  std::string(" ") + program_event + ' ' + node, arbitrator_alarm("", node)};
    std::erase_if(current.alarms, [&ends](const auto& item) {
        return std::any_of(ends.begin(), ends.end(), [&](const auto& end) { return item.first.ends_with(end); });
    });
}

bool is_another_up(const state& current, node_id node) {
    return std::any_of(current.nodes.begin(), current.nodes.end(), [node](const auto& item) {
        return item.first != node && item.second.status == node_status::up;
    });
}

// The device answers again from where a fence has failed, and that node is alive: nothing is left to mend.
void forget_failed_fences(state& current, const cluster_event& body) {
    for (const auto& [id, fence] : current.fences) {
        auto node = current.nodes.find(id);
        bool failed = fence.done && fence.result.outcome != fence_outcome::off_confirmed;
        if (!failed || node == current.nodes.end() || node->second.status != node_status::up) continue;
        const auto& name = node->second.name;
        if (fence.request.executor == body.node &&
            !device_fails(current, body.source, current.node_name(body.node), name))
            current.alarms.erase("fence " + name);
    }
}

}  // namespace

applied fold::run() {
    if (item_.origin) {
        auto& mark = state_.submissions[item_.origin];
        bool seen = std::pair{item_.origin_boot, item_.serial} <= std::pair{mark.boot, mark.serial} &&
                    !mutated(mutation::count_submission_twice);
        if (seen) {
            outcome_.accepted = false;
            outcome_.duplicate = true;
            return outcome_;
        }
        mark = {item_.origin_boot, item_.serial};
    }
    if (is_package_entry(item_)) state_.newest_package_entry = index_;
    std::visit([this](const auto& body) { on(body); }, item_.body);
    return outcome_;
}

void fold::refuse(std::string reason) {
    outcome_.accepted = false;
    outcome_.refusal = std::move(reason);
}
provenance fold::by(std::string reason) const { return {item_.actor, item_.when, std::move(reason)}; }

package_state* fold::package(const std::string& name) {
    auto found = state_.packages.find(name);
    if (found == state_.packages.end()) {
        refuse("there is no package " + name + " in the configuration");
        return nullptr;
    }
    outcome_.packages.push_back(name);
    return &found->second;
}

// The package if the generation is its newest one and not over yet.
package_state* fold::generation(const std::string& name, mainstay::generation number) {
    auto* found = package(name);
    if (found == nullptr) return nullptr;
    if (found->generation != number || !found->active()) {
        refuse("generation " + std::to_string(number.value) + " of " + name + " is over already");
        return nullptr;
    }
    return found;
}

void fold::over(package_state& item, proof_kind proof, std::string reason) {
    item.phase = package_phase::down;
    item.proof = proof;
    item.stop_asked_by.clear();
    item.failing = false;
    item.phase_by = by(std::move(reason));
}

// ---- nodes ---------------------------------------------------------------------------------

node_state* fold::life(node_id node, boot_id boot) {
    auto found = state_.nodes.find(node);
    if (found == state_.nodes.end() || found->second.boot != boot) {
        refuse("that life of node " + state_.node_name(node) + " is over already");
        return nullptr;
    }
    return &found->second;
}

void fold::on(const node_lost& body) {
    auto* node = life(body.node, body.boot);
    if (node == nullptr) return;
    if (node->status != node_status::up) return refuse("node " + node->name + " is not up");
    node->status = node_status::lost;
    node->status_by = by(body.reason);
    for (auto& [source, nodes] : state_.blind) nodes.erase(body.node);
    forget_words_of(state_, node->name);
    touch_packages_of(body.node);
    if (!has_left(state_, body.node)) fail_fence_test_of(state_, body.node, item_.when);
    // A failed halt was to be tried again. The node may have left before it heard of that, with the parts still up.
    for (auto& [name, item] : state_.packages)
        if (item.owner == body.node && item.phase == package_phase::halting &&
            item.phase_by.reason.starts_with("halt_"))
            item.phase = package_phase::halt_failed;
}

void fold::on(const node_back& body) {
    auto* node = life(body.node, body.boot);
    if (node == nullptr) return;
    if (node->status != node_status::lost) return refuse("node " + node->name + " is not lost");
    node->status = node_status::up;
    node->status_by = by("heard again");
    touch_packages_of(body.node);
}

void fold::on(const node_admin& body) {
    auto id = state_.find_node(body.node);
    if (!id) return refuse("there is no node " + body.node + " in the configuration");
    auto& node = state_.nodes[id];
    if (state_.is_detached(id))
        return refuse("node " + body.node + " is detached: hactl node attach " + body.node + " first");
    // What the policy has halted for want of power runs again with mains back, and what somebody has halted does not.
    bool by_policy = node.halted && node.halted_by.actor == decided_by && item_.actor != decided_by;
    bool takes_over = !body.run && by_policy;
    if (node.halted == !body.run && !takes_over)
        return refuse("node " + body.node +
                      (!body.run       ? " is halted already"
                       : state_.halted ? " is not halted by itself, the cluster is: hactl cluster run"
                                       : " is not halted"));
    if (body.run && by_policy && state_.lacks_power(id) && !forget_unread_battery(id))
        return refuse(
            "node " + body.node +
            " is on battery: it takes part again when mains is back. Where that is not so, take on_battery_after "
            "out of its event source");
    // It may be gone any moment: what would be started there now would be missed, and the node shot for it.
    bool stopping = node.status == node_status::up && node.halted_by.actor.starts_with("shutdown@");
    if (body.run && stopping)
        return refuse("the service of node " + body.node +
                      " is stopping: the node takes part again when it is started");
    // A service that ends takes what it can with it, whatever it leaves behind.
    bool goes_anyway = item_.actor.starts_with("shutdown@");
    if (!body.run && !goes_anyway)
        if (auto wrong = against_halting(id, "hactl node halt " + body.node); !wrong.empty()) return refuse(wrong);
    node.halted = !body.run;
    node.halted_by = by(body.run ? "node run" : "node halt");
    if (!body.run) end_maintenance_on(state_, id);  // SG 7.2
    // SG 5.3: node flags are enabled again when the node rejoins.
    if (body.run) {
        node.power_away = false;
        for (auto& [name, item] : state_.packages) item.node_off.erase(id);
    }
}

// Nobody can say that mains is back, so whoever has seen it is believed. False when somebody reads the source.
bool fold::forget_unread_battery(node_id node) {
    for (const auto& each : state_.config.cluster.nodes) {
        if (each.name != state_.node_name(node)) continue;
        for (const auto& source : state_.config.cluster.event_sources) {
            if (source.name != each.power_source || state_.reader_of(source)) continue;
            state_.power.erase(source.name);
            state_.alarms.erase("power " + source.name);
            return true;
        }
    }
    return false;
}

void fold::on(const cluster_admin& body) {
    if (state_.halted == !body.run)
        return refuse(body.run ? "the cluster is running already; hactl node run NODE for a node that is halted"
                               : "the cluster is halted already");
    if (!body.run && !state_.detached.empty())
        return refuse("node " + state_.node_name(state_.detached.begin()->first) +
                      " is detached, what runs there would not halt: hactl cluster attach first");
    if (!body.run)
        if (auto wrong = against_halting({}, "hactl cluster halt"); !wrong.empty()) return refuse(wrong);
    state_.halted = !body.run;
    state_.halted_by = by(body.run ? "cluster run" : "cluster halt");
    if (!body.run) {
        for (auto& [name, item] : state_.packages) drop_wish(item);
        return;
    }
    // SG 5.3: cluster start sets the flags back to what the configuration says.
    for (auto& [name, item] : state_.packages) {
        const auto* config = state_.find_package(name);
        item.switching = config != nullptr && config->auto_run;
        item.switching_by = by("cluster run");
        item.node_off.clear();
        forgive(state_, name, item);
        end_maintenance(state_, name, item);
    }
}

std::string fold::against_halting(node_id node, const std::string& command) const {
    std::set<std::string> failed;
    std::set<std::string> ways_out;
    for (const auto& [name, item] : state_.packages) {
        if (item.phase != package_phase::halt_failed || (node && item.owner != node)) continue;
        auto owner = state_.nodes.find(item.owner);
        if (owner == state_.nodes.end() || owner->second.status != node_status::up) continue;  // nobody can
        const auto& where = owner->second.name;
        failed.insert(fmt::format("package {} failed to halt on {} ({})", name, where, item.phase_by.reason));
        ways_out.insert(fmt::format("clean up there, then hactl package halt {} (or hactl node fence {})",
                                    package_of(name), where));
    }
    std::string text;
    for (const auto& each : failed) text += (text.empty() ? "" : ", ") + each;
    for (const auto& each : ways_out) text += (&each == &*ways_out.begin() ? ": " : ", ") + each;
    return text.empty() ? text : text + ", then " + command;
}

void fold::touch_packages_of(node_id node) {
    for (const auto& [name, item] : state_.packages)
        if (item.active() && item.owner == node) outcome_.packages.push_back(name);
}

// ---- proof of death --------------------------------------------------------------------------

void fold::on(const fence_request& body) {
    auto* node = life(body.node, body.boot);
    if (node == nullptr) return;
    auto& fence = state_.fences[body.node];
    fence = {body, false, {}, item_.when, {}};
    state_.fence_ids = std::max(state_.fence_ids, body.id);
    if (node->status == node_status::up) state_.off_times.request = body.id;
    state_.fence_times.push_back(item_.when);
    auto limit = state_.config.cluster.fence_limit_time.count();
    std::erase_if(state_.fence_times, [&](const auto& when) { return item_.when.us - when.us > limit; });
}

void fold::on(const fence_result& body) {
    for (auto& [target, fence] : state_.fences) {
        if (fence.request.id != body.id) continue;
        if (fence.done && !fence.request.executor) return;  // it has broken a tie meanwhile
        if (fence.done) return refuse("that fence request has its result already");
        fence.done = true;
        fence.result = body;
        fence.confirmed = item_.when;
        state_.nodes[target].fence_asked_by.clear();
        if (body.outcome != fence_outcome::off_confirmed) {
            if (body.outcome != fence_outcome::cancelled)
                raise("fence " + state_.node_name(target),
                      "fencing " + state_.node_name(target) + " " + to_string(body.outcome) + ": " + body.detail);
            return;
        }
        state_.alarms.erase("fence " + state_.node_name(target));
        state_.alarms.erase(std::string(lived_on_event) + " " + state_.node_name(target));
        auto took = between(fence.requested, fence.confirmed);
        if (took && state_.off_times.request == body.id)
            state_.off_times.longest = std::max(state_.off_times.longest, *took);
        proven_dead(state_, outcome_, target, fence.request.boot, proof_kind::fenced,
                    by("power off confirmed by " + body.device));
        return;
    }
    refuse("there is no such fence request");
}

// D5: a beat from a "dead" node blocks the takeover. What has been started already can't be undone.
void fold::on(const proof_broken& body) {
    auto* node = life(body.node, body.boot);
    if (node == nullptr) return;
    if (node->status != node_status::fenced) return refuse("node " + node->name + " is not fenced");
    bool promised = node->status_by.reason.find("certified") != std::string::npos;
    node->status = node_status::lost;
    node->status_by = by("heard although its power-off was confirmed");
    state_.to_power_on.erase(body.node);
    raise(
        "fence " + node->name,
        "node " + node->name + " is heard although " +
            (promised ? "an administrator has certified that it is off: what it runs may run twice"
                      : fenced_by(body.node) + " confirmed that it is off: mend the device before anything is fenced"));
    if (!promised) distrust_device(body.node);
    for (auto& [name, item] : state_.packages) {
        bool rests_on_it = item.phase == package_phase::down && item.proof == proof_kind::fenced &&
                           item.owner == body.node && item.owner_boot.machine <= body.boot.machine;
        if (!rests_on_it) continue;
        outcome_.packages.push_back(name);
        item.phase = package_phase::halt_failed;
        item.phase_by = by("its node is heard although its power-off was confirmed");
    }
}

void fold::distrust_device(node_id lives) {
    auto fence = state_.fences.find(lives);
    auto node = state_.nodes.find(lives);
    bool this_life = fence != state_.fences.end() && node != state_.nodes.end() &&
                     fence->second.request.boot.machine == node->second.boot.machine;
    if (!this_life) return;
    for (const auto& device : state_.config.cluster.stonith)
        if (names_device(fence->second.result, device.name)) distrust_device(device.name, state_.node_name(lives));
}

void fold::distrust_device(const std::string& device, const std::string& lives) {
    raise(wrong_device_alarm(device, lives),
          "fencing device " + device + " said that " + lives +
              " is off, and it was not: it fences nobody by itself until it has been tried. Are cables or outlets "
              "swapped? Then hactl node fence " +
              lives);
}

std::string fold::fenced_by(node_id node) const {
    auto found = state_.fences.find(node);
    return found == state_.fences.end() || found->second.result.device.empty() ? "a device"
                                                                               : found->second.result.device;
}

void fold::on(const fence_node& body) {
    auto id = state_.find_node(body.node);
    if (!id) return refuse("there is no node " + body.node + " in the configuration");
    if (fence_levels(state_.config.cluster, body.node).empty())
        return refuse("no fencing device can switch off node " + body.node);
    auto& node = state_.nodes[id];
    if (node.status == node_status::fenced) return refuse("node " + body.node + " is fenced already");
    if (!node.boot) return refuse("node " + body.node + " has never been in the cluster");
    if (!is_another_up(state_, id)) return refuse("no other node is up that could switch " + body.node + " off");
    node.fence_asked_by = item_.actor;
}

// ---- events ------------------------------------------------------------------------------------

void fold::raise(const std::string& subject, std::string text) {
    auto [found, is_new] = state_.alarms.try_emplace(subject, alarm{{}, item_.when});
    found->second.text = std::move(text);
}

std::string link_text(const cluster_event& body) {
    auto who = "heartbeat link " + body.source + " of node " + detail_of(body, "target");
    return body.severity == "alarm" ? who + " is down: nothing comes over it, other links work" : who + " works again";
}

std::string clock_text(const cluster_event& body) {
    auto head = "the clock of node " + detail_of(body, "target");
    auto ahead = detail_of(body, "ahead");
    if (body.severity != "alarm") return head + " is right again";
    bool behind = ahead.starts_with('-');
    return head + " is " + (behind ? ahead.substr(1) : ahead) + " s " + (behind ? "behind" : "ahead of") +
           " the leader's: let all nodes keep time by NTP";
}

std::string stray_text(const cluster_event& body) {
    auto head = "node " + detail_of(body, "target");
    auto said = detail_of(body, "said");
    bool well = body.severity != "alarm";
    if (body.event == program_event)
        return head + (well ? " has what package " + body.source + " needs"
                            : " could not run package " + body.source + ": " + said);
    if (well) return head + " has nothing of package " + body.source + " by itself any more";
    head += " has a part of package " + body.source + " by itself, and the package does not run there: " + said;
    if (said.starts_with("resource ")) return head + ". Stop it there, and switch off its start at boot";
    return head +
           ". Take it out of the machine's own settings (network, /etc/fstab): two that have it disturb each other, " +
           std::string(stray_blocks_start);
}

// On a lost node it may run on, and serve: nothing is known of it.
std::string package_down_text(const cluster_event& body) {
    auto lost = detail_of(body, "lost");
    if (body.severity != "alarm") return "package " + body.source + " can run again";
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

// A plugin may give each of its alarms another name, and each stands until it is taken back: the oldest go.
void fold::make_room_for_alarm(const std::string& source) {
    constexpr std::size_t alarms_max = 16;
    if (source.empty()) return;
    std::size_t count = 0;
    auto oldest = state_.alarms.end();
    for (auto item = state_.alarms.lower_bound(source + " ");
         item != state_.alarms.end() && item->first.starts_with(source + " "); ++item) {
        if (oldest == state_.alarms.end() || item->second.since < oldest->second.since) oldest = item;
        ++count;
    }
    if (count >= alarms_max) state_.alarms.erase(oldest);
}

void fold::note_reader(const cluster_event& body) {
    if (body.event == "ups_unreachable") {
        state_.blind[body.source].insert(body.node);
    } else if (body.event.starts_with("ups_")) {
        if (auto found = state_.blind.find(body.source); found != state_.blind.end()) found->second.erase(body.node);
        state_.alarms.erase(body.source + " ups_unreachable");
    }
}

void fold::on(const cluster_event& body) {
    if (on_part(body)) return;
    auto subject = body.source.empty() ? body.event : body.source + " " + body.event;
    if (auto target = detail_of(body, "target"); !target.empty()) subject += " " + target;
    if (body.event == power_on_event || body.event == power_on_failed_event)
        state_.to_power_on.erase(state_.find_node(detail_of(body, "target")));
    note_reader(body);
    if (body.event == "ups_on_battery" || body.event == "ups_low_battery") {
        auto& power = state_.power[body.source];
        if (!power.on_battery) power.since = item_.when;
        power.on_battery = true;
        power.low = power.low || body.event == "ups_low_battery";
        power.entry = index_;
        state_.alarms["power " + body.source] = {body.source + (power.low ? ": battery low" : ": on battery"),
                                                 power.since};
    } else if (body.event == "ups_on_mains") {
        state_.power[body.source] = {false, false, item_.when, index_};
        state_.alarms.erase("power " + body.source);
        state_.alarms.erase(body.source + " ups_unreachable");
    } else if (body.event == device_event && body.severity == "alarm") {
        raise(subject, "fencing device " + body.source + " does not work from " + detail_of(body, "target") + ": " +
                           detail_of(body, "said"));
        // Once all machines are on again, each outlet says "on" and nothing can be seen of it.
        if (auto lives = detail_of(body, "lives"); !lives.empty()) distrust_device(body.source, lives);
    } else if (body.event == arbitrator_event && body.severity == "alarm") {
        raise(subject, "arbitrator " + body.source + " does not answer " + detail_of(body, "target"));
    } else if (body.event == link_event && body.severity == "alarm") {
        raise(subject, link_text(body));
    } else if ((body.event == stray_event || body.event == program_event) && body.severity == "alarm") {
        raise(subject, stray_text(body));
    } else if (body.event == clock_event && body.severity == "alarm") {
        raise(subject, clock_text(body));
    } else if (body.event == "package_down" && body.severity == "alarm") {
        raise(subject, package_down_text(body));
    } else if (body.event == lived_on_event) {
        distrust_device(state_.find_node(detail_of(body, "target")));
        raise(subject, lived_on_text(body));
    } else if (body.event == power_on_failed_event) {
        raise(subject, power_text(body));
    } else if (body.severity == "alarm") {
        make_room_for_alarm(body.source);
        auto said = detail_of(body, "said");
        raise(subject, subject + (said.empty() ? "" : ": " + said));
    } else {
        state_.alarms.erase(subject);
        if (body.event == device_event) forget_failed_fences(state_, body);
    }
}

void fold::on(const power_action& body) {
    auto found = state_.nodes.find(body.node);
    if (found == state_.nodes.end()) return refuse("there is no such node");
    found->second.power_away = body.away;
}

void fold::on(const feature_level& body) { state_.feature_level = std::max(state_.feature_level, body.level); }

void fold::on(const notified& body) {
    for (auto& notice : state_.notices)
        if (notice.entry == body.entry) std::erase(notice.notifiers, body.notifier);
    std::erase_if(state_.notices, [](const auto& notice) { return notice.notifiers.empty(); });
    const auto& known = state_.config.cluster.notifiers;
    if (std::none_of(known.begin(), known.end(), [&body](const auto& item) { return item.name == body.notifier; }))
        return;  // it was taken out during the try
    auto subject = notifier_alarm(body.notifier);
    if (body.ok) {
        state_.alarms.erase(subject);
    } else {
        raise(subject, "notifier " + body.notifier + " does not deliver, so nobody is told: " + body.detail);
    }
}

void fold::on(const planned& body) {
    auto asked = decode<command_body>(body.asked);
    if (!asked) return refuse("what was planned can't be read");
    auto checked = check_plan(state_, body.plan, *asked);
    if (!checked.wrong.empty()) {
        outcome_.planned_at = checked.changed_since;
        return refuse(std::move(checked.wrong));
    }
    std::visit(
        [this](const auto& item) {
            if constexpr (!std::is_same_v<std::decay_t<decltype(item)>, planned>) on(item);
        },
        *asked);
}

namespace {

void died_with_node(package_state& item, proof_kind proof, provenance why) {
    end_wish(item);
    item.failed = true;
    item.failing = false;
    item.phase = package_phase::down;
    item.proof = proof;
    item.stop_asked_by.clear();
    item.phase_by = std::move(why);
}

}  // namespace

// "A fence proof counts for a package if its boot is not older than the one in the PackageStart."
void proven_dead(state& current, applied& outcome, node_id target, boot_id boot, proof_kind proof,
                 const provenance& why) {
    auto found = current.nodes.find(target);
    if (found == current.nodes.end()) return;
    auto& node = found->second;
    if (node.boot.machine <= boot.machine) {
        node.status = node_status::fenced;
        node.status_by = why;
        if (proof == proof_kind::fenced) node.fenced_times.push_back(why.when);
        bool cycle = current.config.cluster.fence_action == cluster_config::after_off::cycle;
        if (proof == proof_kind::fenced && cycle) current.to_power_on.insert(target);
        current.detached.erase(target);
        end_maintenance_on(current, target);
        forget_words_of(current, node.name);
    }
    for (auto& [name, item] : current.packages) {
        if (!item.active() || item.owner != target || item.owner_boot.machine > boot.machine) continue;
        outcome.packages.push_back(name);
        died_with_node(item, proof, {why.actor, why.when, "node " + node.name + ": " + why.reason});
    }
}

namespace {

// R3, R5: what broke a tie is good for the packages of the silent nodes as well.
// It stands with the others, so that status knows that the device works, and `hactl proof` when it was.
void note_tie_fence(state& current, const consensus::voter_set& body) {
    const auto& proof = *body.proof;
    if (!current.nodes.contains(proof.node)) return;
    fence_state off;
    off.request.node = proof.node;
    off.request.boot = proof.boot;
    off.request.reason = "tie-break";
    off.done = true;
    off.result.outcome = fence_outcome::off_confirmed;
    off.result.device = proof.device;
    off.result.detail = proof.detail;
    off.requested = off.confirmed = body.when;
    // An administrator has fenced the leader of two. The proof comes before the result, and shows the same time.
    auto& asked = current.fences[proof.node];
    if (asked.request.id != 0 && !asked.done && asked.request.boot == proof.boot) {
        off.request.id = asked.request.id;
        auto took = between(asked.requested, body.when);
        if (took && current.off_times.request == asked.request.id)
            current.off_times.longest = std::max(current.off_times.longest, *took);
    }
    asked = std::move(off);
}

void apply_voters(state& current, const consensus::voter_set& body, log_index index, applied& outcome) {
    if (body.proof) note_tie_fence(current, body);
    if (body.proof)
        proven_dead(current, outcome, body.proof->node, body.proof->boot, proof_kind::fenced,
                    {"tie-break", body.when, "power off confirmed by " + body.proof->device});
    if (!body.certified) return;
    current.lineages.insert(current.lineages.begin(), {body.certified->lineage, index});
    for (node_id node : body.certified->nodes) {
        auto found = current.nodes.find(node);
        if (found == current.nodes.end() || !found->second.boot) continue;
        proven_dead(current, outcome, node, found->second.boot, proof_kind::certified,
                    {body.certified->by, body.when, "certified to be off by " + body.certified->by});
    }
}

// A daemon that finds packages of its node to take over has never left.
bool runs_something(const state& current, node_id node) {
    return std::any_of(current.packages.begin(), current.packages.end(),
                       [node](const auto& item) { return item.second.active() && item.second.owner == node; });
}

// A machine that boots has power again: what its source had said before is of the time before.
void forget_power(state& current, node_id node, log_index index) {
    current.machine_boots[node] = index;
    for (const auto& source : current.config.cluster.event_sources) {
        auto known = current.power.find(source.name);
        if (known == current.power.end() || !known->second.on_battery) continue;
        const auto& all = current.config.cluster.nodes;
        bool counts = std::any_of(all.begin(), all.end(), [&](const auto& item) {
            auto id = current.find_node(item.name);
            return item.power_source == source.name && current.nodes.contains(id) &&
                   current.boot_of(id) < known->second.entry;
        });
        if (counts) continue;
        current.power.erase(known);
        current.alarms.erase("power " + source.name);
    }
}

void apply_boot(state& current, const consensus::boot_entry& body, log_index index, applied& outcome) {
    if (current.formed() && !current.nodes.contains(body.node)) {
        outcome.accepted = false;
        outcome.refusal = "a node that was taken out of the configuration";
        return;
    }
    auto& node = current.nodes[body.node];
    if (body.boot < node.boot) {
        outcome.accepted = false;
        outcome.refusal = "an older life than the one known";
        return;
    }
    bool had_left = node.status == node_status::lost && body.boot > node.boot && !runs_something(current, body.node);
    bool new_machine = body.boot.machine > node.boot.machine || mutated(mutation::reboot_of_daemon_is_proof);
    outcome.watchdog_changed =
        body.boot == node.boot && node.status == node_status::up && body.watchdog != node.watchdog;
    outcome.leads = body.boot == node.boot && !outcome.watchdog_changed;
    // The others have not reached this life yet.
    if (current.former_links && body.boot > node.boot) current.former_links->reached_by.clear();
    // It was switched off, was silent, and comes back: whoever did that works.
    auto fence = current.fences.find(body.node);
    if (new_machine && node.status == node_status::fenced && fence != current.fences.end())
        for (const auto& device : current.config.cluster.stonith)
            if (names_device(fence->second.result, device.name))
                for (const auto& about : {node.name, std::string()})
                    current.alarms.erase(wrong_device_alarm(device.name, about));
    // Nobody was left to carry out an administrator's fence. It must not strike now, long after he has asked.
    for (auto& [id, other] : current.nodes)
        if (id != body.node && other.status == node_status::up && !is_another_up(current, id))
            other.fence_asked_by.clear();
    if (new_machine) fail_fence_test_of(current, body.node, body.when);
    bool first = !node.boot;
    node.boot = body.boot;
    node.store = body.store;
    node.feature_level = body.feature_level;
    node.watchdog = body.watchdog;
    node.kernel = body.kernel;
    if (first) current.remember_times();
    node.status = node_status::up;
    node.status_by = {"cluster", body.when, new_machine ? "booted" : "daemon restarted"};
    // Halted by its own orderly shutdown: back with its daemon, as with cmrunnode at boot.
    bool orderly = node.halted && node.halted_by.actor.starts_with("shutdown@");
    if (orderly) node.halted = false;
    // SG 5.3: node flags are enabled again when the node rejoins.
    bool rejoins = new_machine || ((orderly || had_left));
    for (auto& [name, item] : current.packages)
        if (rejoins) item.node_off.erase(body.node);
    if (!new_machine) return;
    forget_power(current, body.node, index);
    // What was set and seen in the former life says nothing about this one.
    current.subnets.erase(body.node);
    for (auto& [name, values] : current.resources) values.erase(body.node);
    // SG 7.4: what was detached there is gone with the machine.
    current.detached.erase(body.node);
    end_maintenance_on(current, body.node);
    node.fence_asked_by.clear();
    // The machine has begun anew: nothing is left to be proven, and it has power.
    current.alarms.erase("fence " + node.name);
    current.alarms.erase("power_on_failed " + node.name);
    current.to_power_on.erase(body.node);
    auto span = current.config.cluster.fence_limit_time.count();
    std::erase_if(node.fenced_times, [&](const auto& when) { return body.when.us - when.us > span; });
    // "came back with a new boot id" proves something only when the machine half is new.
    for (auto& [name, item] : current.packages) {
        if (!item.active() || item.owner != body.node || item.owner_boot >= body.boot) continue;
        outcome.packages.push_back(name);
        died_with_node(item, proof_kind::rebooted,
                       {"cluster", body.when, "node " + node.name + " came back with a new boot"});
    }
}

// Each node says for itself that a fencing device or an arbitrator does not answer it. The first of them is told to
// people, and when it is over for all.
bool is_told_already(const state& current, const consensus::entry& item, const description& what) {
    bool counts = what.event == device_event || what.event == arbitrator_event;
    const auto* data = std::get_if<consensus::payload>(&item.body);
    if (!counts || data == nullptr) return false;
    auto said = decode<command>(data->data);
    const auto* event = said ? std::get_if<cluster_event>(&said->body) : nullptr;
    if (event == nullptr) return false;
    auto begin = event->source + ' ' + event->event + ' ';
    auto first = current.alarms.lower_bound(begin);
    bool stands = first != current.alarms.end() && first->first.starts_with(begin);
    if (what.severity != "alarm") return stands;
    return stands && std::next(first) != current.alarms.end() && std::next(first)->first.starts_with(begin);
}

// Which notifiers want to hear of an entry: remembered in the state, so that exactly one sender
// delivers it and a new leader knows what is still owed.
void queue_notices(state& current, log_index index, const consensus::entry& item, const applied& outcome) {
    constexpr std::size_t notices_max = 1000;
    if (current.config.cluster.notifiers.empty() || outcome.duplicate) return;
    auto what = describe(current, item, outcome);
    // A call about a call would never end.
    bool about_itself = what.event == "notified" || what.event == "notify_failed";
    if (about_itself) return;
    pending_notice notice{index, what.event, what.text, what.details, {}};
    for (const auto& notifier : current.config.cluster.notifiers) {
        auto names = [&notifier](const std::string& event) {
            return std::count(notifier.events.begin(), notifier.events.end(), event) > 0;
        };
        // A node that is switched off to break a tie was fenced like any other.
        bool fenced = what.event == "tie_broken";
        bool wanted =
            notifier.events.empty() ? what.severity == "alarm" : names(what.event) || (fenced && names("node_fenced"));
        if (wanted) notice.notifiers.push_back(notifier.name);
    }
    // Each try fails alike: one word is enough, until a fence succeeds.
    auto alarm = current.alarms.find("fence " + what.node);
    auto fence = current.fences.find(current.find_node(what.node));
    bool repeated = what.event == "fence_failed" && alarm != current.alarms.end() && fence != current.fences.end() &&
                    alarm->second.since != fence->second.confirmed;
    if (repeated || is_told_already(current, item, what)) return;
    if (notice.notifiers.empty() || current.notices.size() >= notices_max) return;
    if (!what.node.empty()) notice.details.emplace_back("node", what.node);
    if (!what.package.empty()) notice.details.emplace_back("package", what.package);
    current.notices.push_back(std::move(notice));
}

}  // namespace

applied apply(state& current, log_index index, const consensus::entry& item) {
    applied outcome;
    if (const auto* boot = std::get_if<consensus::boot_entry>(&item.body)) {
        apply_boot(current, *boot, index, outcome);
    } else if (const auto* voters = std::get_if<consensus::voter_set>(&item.body)) {
        apply_voters(current, *voters, index, outcome);
    } else if (const auto* payload = std::get_if<consensus::payload>(&item.body)) {
        auto decoded = decode<command>(payload->data);
        if (decoded && readable(decoded->body)) {
            outcome = fold(current, index, *decoded).run();
        } else {
            // D2: never skipped. The node stops here and says so; a newer version goes on.
            outcome.accepted = false;
            outcome.unknown = true;
            outcome.refusal = "entry " + std::to_string(index.value) + " is of a kind this version does not know";
            return outcome;
        }
    }
    prune_partial_starts(current);
    end_replaced_links(current, outcome);
    current.applied = index;
    queue_notices(current, index, item, outcome);
    return outcome;
}

}  // namespace mainstay::cluster
